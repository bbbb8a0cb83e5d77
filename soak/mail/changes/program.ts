/** Builds the program that has one side of every pair. */
import { coldInputs } from "../../../harness/delivery/stack";
import { program } from "../../../harness/postfix/stack";
import type { Standby } from "../../../harness/postfix/standby";
import type { Lab } from "../../../lab";
import { clientAddress } from "../../../lab/plan";
import { groupEntries } from "../../../provider/src/common/groups";
import type { Hop } from "./hops";
import { pairs, table, type Side } from "./pairs";

/** It answers a connection, so the trial of the staged files passes. The running Postfix then fails its test. */
export const brokenMilter: Hop = { name: "a broken milter", port: 2599, hangsUp: true };

const common: Omit<Side, "hop"> = {
  main: {
    mynetworks: "127.0.0.0/8 [::1]/128",
    // Deferred mail is tried again and again while the files change.
    queue_run_delay: "1s",
    minimal_backoff_time: "1s",
    maximal_backoff_time: "2s",
    // As on a busy relay, daemons end and start all the time.
    max_use: "10",
    // A cached connection would hide a wrong password or name.
    smtp_connection_cache_on_demand: "no",
    relay_domains: table("domains"),
    relay_recipient_maps: table("recipients"),
    transport_maps: table("transport"),
    sender_dependent_relayhost_maps: table("sender_relays"),
    virtual_alias_maps: `${table("virtual")}, ${table("teams")}`,
    virtual_alias_domains: table("virtual"),
    virtual_mailbox_maps: table("mailboxes"),
    virtual_mailbox_domains: "unused.test",
    smtpd_recipient_restrictions: `check_recipient_access ${table("access")}`,
    smtp_sasl_auth_enable: "yes",
    smtp_sasl_security_options: "noanonymous",
    smtp_sasl_password_maps: table("passwords"),
    smtp_tls_security_level: "none",
    smtp_tls_policy_maps: table("tls_policy"),
  },
  // No client uses this service, so a change that breaks it is rolled back and harms no mail by itself.
  master: { "127.0.0.1:2587/inet": "n - y - - smtpd -o smtpd_milters=$spare_milter -o milter_default_action=reject" },
  maps: { mailboxes: "nobody@unused.test OK" },
};

/** Joins what the sides add to each entry. An entry that only another side has is null, which removes it. */
function merge(sides: readonly Side[], part: "main" | "master" | "maps", separator: string): [string, string | null][] {
  const entriesOf = (list: readonly Omit<Side, "hop">[]): [string, string][] =>
    [common, ...list].flatMap((side) => Object.entries(side[part] ?? {}));
  const values = groupEntries(entriesOf(sides));
  const names = new Set(entriesOf(pairs.flatMap((pair) => pair.sides)).map(([name]) => name));
  return [...names].map((name) => [name, values.get(name)?.join(separator) ?? null]);
}

/** @param brokenNode the node on which the rollout of this program fails */
export function programOf(lab: Lab, standby: Standby, sides: readonly Side[], brokenNode?: string): string {
  const milter = `inet:${clientAddress}:${brokenMilter.port}`;
  const perNode = Object.fromEntries(lab.nodes.map(({ name }) => [name, name === brokenNode ? milter : ""]));
  return program({
    standby,
    ...coldInputs,
    postfix: {
      main: { ...Object.fromEntries(merge(sides, "main", ", ")), spare_milter: { perNode } },
      master: Object.fromEntries(merge(sides, "master", " ")),
      maps: Object.fromEntries(merge(sides, "maps", "\n").map(([name, lines]) => [name, { content: `${lines}\n` }])),
    },
  });
}
