/** The active node of a hot standby without fencing loses corosync or Pacemaker, and keeps the address and ssh. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { addresses, eventually, servesHot } from "../../../harness/cluster";
import { checkLine, ours } from "../../../harness/commands/command";
import { addressNode, everywhere, otherNodes, sh, waitForResults } from "../../../harness/postfix/stack";
import { startNode, stopNode, waitOnline, type Lab } from "../../../lab";

const faults = [
  {
    title: "a node whose corosync hangs is not believed, although it is the first host",
    script: "systemctl kill --signal=STOP corosync",
    remark: "corosync hangs on",
    repaired: /^1 .*corosync hangs/,
  },
  {
    title: "an address that stays on a node whose Pacemaker was killed is critical",
    script: `mkdir -p /run/systemd/system/pacemaker.service.d
      printf '[Service]\\nRestart=no\\n' >/run/systemd/system/pacemaker.service.d/no-restart.conf
      systemctl daemon-reload; systemctl kill --signal=KILL pacemaker`,
    remark: undefined,
    // Its corosync still votes, so the cluster would survive the next failure.
    repaired: /^0 .*with a standby/,
  },
];

export async function testLostDaemons(t: TestContext, lab: Lab): Promise<void> {
  const ip = lab.floatingAddress;
  const isHealthy = async () => {
    await waitForResults(lab, everywhere(lab, "passed"));
    await eventually("Postfix on every node", () => servesHot(lab), 60);
  };
  const holderAmong = async (nodes: string[]) => {
    const held = await Promise.all(nodes.map((node) => addresses(lab, node)));
    return nodes.find((_, index) => held[index]!.includes(`${ip}/${lab.cidrNetmask}`));
  };
  for (const { title, script, remark, repaired } of faults)
    await t.test(title, async (t) => {
      await isHealthy();
      const lost = await addressNode(lab);
      const first = lab.hosts[lab.nodes.findIndex(({ name }) => name === lost)]!;
      const asked = { ...lab, hosts: [first, ...lab.hosts.filter((host) => host !== first)] };
      t.after(async () => {
        await stopNode(lab, lost);
        await startNode(lab, lost);
        await waitOnline(lab);
        await isHealthy();
      });
      await sh(lab, lost, script);
      const next = await eventually("the takeover", () => holderAmong(otherNodes(lab, lost)), 90);
      await sh(lab, next, "crm_resource --wait");

      const line = await checkLine(asked);
      t.diagnostic(line);
      const [, node, command] = /^2 .* at once\. Remove it on (\S+): "([^"]+)"/.exec(line) ?? [];
      assert.equal(node, lost, line);
      if (remark) assert.ok(line.includes(`${remark} ${lost}`), line);
      const { stdout } = await ours(asked, ["lint", "--json"]);
      const { findings } = JSON.parse(stdout) as { findings: { name: string; on?: string[] }[] };
      assert.deepEqual(findings.find(({ name }) => name === "address-elsewhere")?.on, [lost]);

      await sh(lab, lost, command!);
      assert.equal(await holderAmong([lost, next]), next);
      assert.match(await checkLine(asked), repaired);
    });
}
