/** What the tests of `healthCheck` share. */
import assert from "node:assert/strict";
import type { Lab } from "../../../lab";
import { eventually, hotUnits, onEveryNode, onNode, whereAre } from "../harness";

export const shortest = { interval: "1s", timeout: "1s", failures: 2 };

export const program = (inputs: object) =>
  `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, ...${JSON.stringify(inputs)} });`;

export const sh = (lab: Lab, node: string, script: string) => onNode(lab, node, "/bin/sh", "-c", script);

export const addressNode = (lab: Lab) => eventually("the address on one node", () => whereAre(lab, ["smtp_ip"]));

export const signalPostfix = (lab: Lab, node: string, signal: string) =>
  sh(lab, node, `systemctl kill --signal=${signal} ${hotUnits[lab.suite]}`);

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

export const everywhere = (lab: Lab, value: string) => Object.fromEntries(lab.nodes.map(({ name }) => [name, value]));

/** The lines that the check has logged on a node since its boot. */
export async function checkLog(lab: Lab, node: string): Promise<string[]> {
  const text = await sh(lab, node, "journalctl -q -b -o cat -t smtp_check");
  return text.split("\n").filter(Boolean);
}

/** Makes the check fail while clients are served, because only the check connects from the loopback address. */
export const blockCheck = `nft 'add table inet block; add chain inet block in { type filter hook input priority 0; }; add rule inet block in ip saddr 127.0.0.1 tcp dport 25 drop'`;
export const unblockCheck = "nft delete table inet block 2>/dev/null || :";

export const installedFiles = (lab: Lab) =>
  onEveryNode(
    lab,
    "find /usr/lib/ocf /etc/systemd/system /run/resource-agents -path '*pulumi-pacemaker*' -o -name 'smtp_check*' -o -name 'postfix*.d'",
  );
