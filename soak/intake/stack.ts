/** Declares the stack of the mail soak, and restores it after a round. */
import type { Lab } from "../../lab";
import { eventually, isControllerIdle } from "../../tests/cluster/harness";
import { addressNode, everywhere, sh, waitForResults } from "../../tests/cluster/postfix/stack";
import type { Standby } from "../arguments";
import { ports, postgreyDefaults } from "./nodes";
import { everyNodeUnit } from "./plan";

/** The policy server is behind permit_mynetworks, where a session from the node itself never meets it. */
export const greylisting = {
  mynetworks: "127.0.0.0/8 [::1]/128",
  smtpd_recipient_restrictions: `permit_mynetworks, check_policy_service inet:127.0.0.1:${ports.postgrey}`,
};

export function soakProgram(standby: Standby, ...postgreyOptions: string[]): string {
  const files = {
    files: { "/etc/default/postgrey": { content: postgreyDefaults(...postgreyOptions), mode: "0644" } },
    activate: ["/usr/bin/systemctl", "try-restart", "postgrey"],
  };
  const main = {
    ...greylisting,
    smtpd_helo_restrictions: `permit_mynetworks, check_helo_access tcp:127.0.0.1:${ports.table}`,
    smtpd_milters: `inet:127.0.0.1:${ports.rspamd}`,
    smtpd_sasl_auth_enable: true,
    smtpd_sasl_type: "dovecot",
    smtpd_sasl_path: `inet:127.0.0.1:${ports.dovecot}`,
    smtpd_tls_security_level: "may",
  };
  const stack = {
    standby,
    healthCheck: { acceptsMail: true },
    requires: Object.keys(ports).map((unit) =>
      unit === everyNodeUnit && standby === "cold" ? { unit, everyNode: true } : unit,
    ),
    postfix: { main },
  };
  return `const files = new pacemaker.SynchronizedFiles("postgrey", { connection, ...${JSON.stringify(files)} });
new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, ...${JSON.stringify(stack)} }, { dependsOn: files });`;
}

export const onCluster = (lab: Lab, script: string): Promise<string> => sh(lab, lab.nodes[0]!.name, script);

export const makeSticky = (lab: Lab): Promise<string> =>
  onCluster(lab, "crm_attribute --type rsc_defaults --name resource-stickiness --update 100");

export const awaitIdle = (lab: Lab): Promise<true> =>
  eventually("the cluster to finish its actions", async () => (await isControllerIdle(lab)) || undefined, 180);

/** Ends standby, failures and bans as an operator would, and waits until the check has passed again. */
export async function restore(lab: Lab, standby: Standby): Promise<void> {
  const forEachNode = (command: string): string => lab.nodes.map(({ name }) => `${command} --node ${name}`).join("\n");
  await onCluster(lab, forEachNode("crm_attribute --name standby --delete"));
  await awaitIdle(lab);
  await onCluster(lab, `crm_resource --cleanup\n${forEachNode("attrd_updater --name smtp_check --delete")}`);
  await awaitIdle(lab);
  const passed = standby === "hot" ? everywhere(lab, "passed") : { [await addressNode(lab)]: "passed" };
  await waitForResults(lab, passed, 180);
  await awaitIdle(lab);
}
