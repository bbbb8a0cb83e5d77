/** What the tests of Postfix share. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Lab, Suite } from "../../lab";
import { eventually, freshLab, hotUnits, onEveryNode, onNode, whereAre, withOnly } from "../cluster";
import { ours } from "../commands/command";

const readPem = (name: string) => readFileSync(join(__dirname, "../certificates", `mail.${name}.pem`), "utf8");

/** A key and a certificate for mail.example.org, made for tests. */
export const tls = { key: readPem("key"), cert: readPem("cert") };

export const fastestCheck = { interval: "1s", timeout: "1s", failures: 2 };

/** The program of a stack that has only the features that `inputs` names. */
export const program = (inputs: object) =>
  `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, ...${JSON.stringify(withOnly(inputs))} });`;

export const sh = (lab: Lab, node: string, script: string) => onNode(lab, node, "/bin/sh", "-ec", script);

export const addressNode = (lab: Lab) => eventually("the address on one node", () => whereAre(lab, ["smtp_ip"]));

/** Waits until the address runs on another node, and returns that node. */
export const addressLeaves = (lab: Lab, node: string) =>
  eventually(
    `the address to leave ${node}`,
    async () => {
      const now = await whereAre(lab, ["smtp_ip"]);
      return now === node ? undefined : now;
    },
    90,
  );

export const otherNodes = (lab: Lab, node: string) => lab.nodes.map(({ name }) => name).filter((name) => name !== node);

export const hangPostfix = (lab: Lab, node: string) =>
  sh(lab, node, `systemctl kill --signal=STOP ${hotUnits[lab.suite]}`);

/** By node: how often a master has reloaded since the boot. A lab's reset keeps the journal. */
export async function reloadCounts(lab: Lab, instance = "postfix"): Promise<Record<string, number>> {
  const count = `journalctl --sync; journalctl -b -t ${instance}/master | grep -c 'reload -- version' || :`;
  return Object.fromEntries(Object.entries(await onEveryNode(lab, count)).map(([node, text]) => [node, Number(text)]));
}

/** The pid of each node's master, which changes with every restart. */
export const masters = (lab: Lab) => onEveryNode(lab, "pgrep -x master || :");

/** What the check has published, by node. */
export async function results(lab: Lab): Promise<Record<string, string>> {
  const text = await sh(lab, "node-01", "attrd_updater --name smtp_check --query --all || :");
  const found = [...text.matchAll(/host="([^"]+)" value="([^"]+)"/g)];
  return Object.fromEntries(found.map(([, node, value]) => [node!, value!]));
}

export const waitForResults = (lab: Lab, expected: Record<string, string>, seconds = 90) =>
  eventually(
    `the results ${JSON.stringify(expected)}`,
    async () => {
      assert.deepEqual(await results(lab), expected);
      return true;
    },
    seconds,
  );

export const everywhere = <Value>(lab: Lab, value: Value) =>
  Object.fromEntries(lab.nodes.map(({ name }) => [name, value]));

/** The lines that the check has logged on a node since its boot. */
export async function checkLog(lab: Lab, node: string): Promise<string[]> {
  const text = await sh(lab, node, "journalctl -q -b -o cat -t smtp_check");
  return text.split("\n").filter(Boolean);
}

/** Waits until the check has given up on a node twice more. A move after the first time would have begun by then. */
export async function checkGivesUp(lab: Lab, node: string): Promise<void> {
  const count = async () => (await checkLog(lab, node)).filter((line) => line.includes("stays on this node")).length;
  const goal = (await count()) + 2;
  await eventually(`two more failed checks on ${node}`, async () => (await count()) >= goal || undefined, 90);
}

/** Makes the check fail while clients are served, because only the check connects from the loopback address. */
export const blockCheck = `nft 'add table inet block; add chain inet block in { type filter hook input priority 0; }; add rule inet block in ip saddr 127.0.0.1 tcp dport 25 drop'`;
export const unblockCheck = "nft delete table inet block 2>/dev/null || :";

export const installedFiles = (lab: Lab) =>
  onEveryNode(
    lab,
    `find /usr/lib/ocf /run/resource-agents -path '*pulumi-pacemaker*' -o -name 'smtp_*'
    find /etc/systemd/system -path '/etc/systemd/system/postfix*.d*'`,
  );

/** By node: the nftables tables of this package, or those that are named after one resource. */
export const ourTables = (lab: Lab, resource = "") =>
  onEveryNode(lab, `nft list tables | grep pulumi-pacemaker-${resource} || :`);

/** Hands a message in on a node, as cron does. Returns its Message-ID. */
export async function handIn(lab: Lab, node: string, recipient: string): Promise<string> {
  const messageId = `<${randomUUID()}@lab.example>`;
  await sh(lab, node, `printf 'Message-ID: ${messageId}\\n\\nA test message.\\n' | sendmail -f '<>' ${recipient}`);
  return messageId;
}

/** Like `freshLab`, and also removes the files of our agents, which the lab's reset leaves. */
export async function freshLabForChecks(t: TestContext, suite: Suite): Promise<Lab> {
  const lab = await freshLab(t, suite);
  const removeFiles = () =>
    onEveryNode(
      lab,
      "systemctl stop 'pulumi-pacemaker-*_agents.service'; rm -rf /usr/lib/ocf/*/pulumi-pacemaker /run/resource-agents/smtp_* /etc/systemd/system/postfix*.d",
    );
  await removeFiles();
  t.after(removeFiles);
  return lab;
}

export interface DrillReport {
  from: string;
  to: string;
  outageMs: number;
  sessionsReset: number;
  connectionsRefused: number;
  longestWaitMs: number;
  phases: Record<string, number>;
  mail?: Record<"sent" | "accepted" | "refused" | "unanswered" | "delivered", number> & {
    queued: Record<string, number>;
  };
  bounds: Record<string, number | boolean>;
}

/** What drills have left on the nodes: a timer, a firewall table, a standby, stopped processes. */
export async function drillLeftovers(lab: Lab): Promise<string> {
  const left = await onEveryNode(
    lab,
    `systemctl list-units --all --plain --no-legend 'pulumi-pacemaker-drill*'
    nft list tables | grep pulumi_pacemaker_drill || :
    crm_attribute --node "$(uname -n)" --name standby --lifetime reboot --query --quiet 2>/dev/null || :
    ps -eo stat=,comm= | grep '^T' || :`,
  );
  return Object.values(left).join("").trim();
}

/** Runs a drill that must succeed and leave nothing behind. */
export async function drill(lab: Lab, ...args: string[]): Promise<DrillReport> {
  const { code, stdout, stderr } = await ours(lab, ["drill", "--json", ...args]);
  assert.equal(code, 0, stderr);
  assert.equal(await drillLeftovers(lab), "");
  return JSON.parse(stdout) as DrillReport;
}
