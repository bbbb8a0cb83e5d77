/**
 * The manual's steps for examples/replicated-mail, under numbered mail. Each test begins and ends with a healthy cluster.
 * Some messages stay in the queue through all of them.
 */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { eventually, failedWith, oneSuite, succeeded } from "../../harness/cluster";
import { testLabName } from "../../harness/cluster/labs";
import { Prober } from "../../harness/cluster/prober";
import { oursIn } from "../../harness/commands/command";
import { blockOf, onAdminHost } from "../../harness/commands/manual";
import { trustHostKey } from "../../harness/examples/life";
import { replicatedMailProject } from "../../harness/machines/example";
import { sendMessages, startTraffic, useRelay } from "../../harness/machines/mail";
import { clusterNodes, deviceNode, otherNode, query, waitOn, waitRedundant } from "../../harness/machines/observe";
import { openMachines, update } from "../../harness/machines/project";
import { missingAfter, startRelay } from "../../harness/mail/relay";
import { rejoin } from "../../harness/production/cluster";
import { forNode, runOn } from "../../harness/production/guide";
import { labDown, rebuildMachine, replaceSecondDisk, resetsOf, startNode, stopNode } from "../../lab";
import { waitUntil } from "../../lab/wait";
import { cutCorosync, cutReplication } from "../machines/faults";

const suite = oneSuite("bookworm");
const updateBlock = (index: number) => blockOf("docs/relay/maintenance.md", "Monthly updates", index);
const replaceBlock = (index: number) =>
  blockOf("examples/replicated-mail/README.md", "Replace a disk or a machine", index);

function longestGapMs({ answers }: Prober): number {
  const times = answers.flatMap(({ ok, endedMs }) => (ok ? endedMs : [])).sort((a, b) => a - b);
  return Math.max(...times.map((time, index) => (times[index + 1] ?? time) - time));
}

test(`the routine of examples/replicated-mail (${suite})`, async (t) => {
  const name = testLabName("routine");
  await labDown(name);
  t.after(() => labDown(name));
  const { lab } = await openMachines({ name, suite }, console.log);
  const project = await replicatedMailProject(t, lab);
  cpSync(lab.privateKeyPath, join(project.env.HOME!, ".ssh/id_ed25519"));
  succeeded(await update(project));
  const first = await waitRedundant(lab);
  const held = await sendMessages(lab, 10);
  await waitOn(lab, first, "the held mail", 'postsuper -h ALL && ! postqueue -j | grep -v \'"queue_name": "hold"\'');
  const relay = await startRelay(lab);
  t.after(() => relay.stop());

  const check = async () => (await oursIn(project, ["explain", "--check"])).stdout;
  async function awaitOk(): Promise<string> {
    const active = await waitRedundant(lab);
    await eventually("the check to pass", () => onAdminHost(project, "npx pulumi-pacemaker explain --check"), 120);
    return active;
  }
  async function arrived(active: string, messages: readonly string[]): Promise<void> {
    await query(lab, active, "postqueue -f");
    assert.deepEqual(await missingAfter(relay, messages, 120_000), []);
  }
  async function moveTo(node: string): Promise<void> {
    const resource = "crm_resource --resource smtp-stack";
    if ((await waitRedundant(lab)) === node) return;
    await query(lab, node, `${resource} --move --node ${node}; crm_resource --wait; ${resource} --clear`);
    assert.equal(await waitRedundant(lab), node);
  }

  /** @param act returns the nodes that it has had reset */
  const step = (title: string, act: (active: string, passive: string) => Promise<string[] | void>) =>
    t.test(title, async (subtest) => {
      const active = await waitRedundant(lab);
      const began = Date.now();
      const traffic = startTraffic(lab, 1000);
      subtest.after(() => traffic.stop());
      const asked = (await act(active, otherNode(active))) ?? [];
      const now = await awaitOk();
      const accepted = await traffic.stop();
      assert.ok(accepted.length > 0);
      await arrived(now, accepted);
      const reset = clusterNodes.flatMap((node) => resetsOf(lab, node).flatMap((at) => (at > began ? node : [])));
      assert.deepEqual(reset, asked);
      subtest.diagnostic(`${accepted.length} messages were accepted, and have arrived`);
    });

  /** An orderly reboot also ends the machine's process, which the lab would count as a reset. */
  async function reboot(node: string, meanwhile = () => {}): Promise<void> {
    await query(lab, node, "sync");
    await stopNode(lab, node);
    meanwhile();
    await startNode(lab, node);
    await waitOn(lab, node, "the boot", "systemctl is-system-running --wait | grep -qE 'running|degraded'");
  }

  async function drill(...args: string[]): Promise<void> {
    const prober = Prober.overlapping(lab, 250);
    try {
      await prober.answered();
      const { code, stdout, stderr } = await oursIn(project, ["drill", "--json", ...args]);
      assert.equal(code, 0, stdout + stderr);
      await prober.answered();
      const { outageMs, onReturnMs } = JSON.parse(stdout) as { outageMs: number; onReturnMs: number };
      const [reported, seen] = [Math.max(outageMs, onReturnMs), longestGapMs(prober)];
      console.log(`drill ${args.join(" ")}: it reports ${reported} ms, and another client saw ${seen} ms`);
      assert.ok(Math.abs(reported - seen) <= 2000, stdout);
    } finally {
      await prober.stop();
    }
  }

  await step("the monthly update leaves each node its third vote", async (active, passive) => {
    for (const node of [passive, active]) {
      await awaitOk();
      await onAdminHost(project, forNode(lab, node, updateBlock(0)));
      assert.match(await query(lab, node, "crm_standby --query"), /value=on/);
      // The lab has no newer package. This runs the same scripts as an upgrade does.
      await runOn(lab, node, "dpkg-reconfigure corosync-qdevice; ! systemctl is-active corosync-qdevice");
      await onAdminHost(project, forNode(lab, node, updateBlock(1)));
      assert.match(await query(lab, node, "corosync-quorumtool -s"), /^Total votes: *3/m);
    }
    await awaitOk();
    await runOn(lab, deviceNode, "apt-get update && apt-get upgrade --yes; dpkg-reconfigure corosync-qnetd");
    await reboot(deviceNode);
  });

  await step("a drill is refused while the survivor lacks the third vote, and up restores that", async () => {
    await moveTo("node-02");
    await query(lab, "node-02", "systemctl stop corosync-qdevice");
    assert.match(await check(), /^\S* ?WARNING.*no vote to node-02/);
    const { code, stderr } = await oursIn(project, ["drill", "--kind", "fence", "--node", "node-01"]);
    assert.notEqual(code, 0);
    assert.match(stderr, /node-02.*quorum|quorum.*node-02/s);
    assert.match(succeeded(await update(project, ["--refresh"])).output, /node-02: it lacks the vote/);
  });

  await step("a drill of a standby reports the outage that a client sees", () => drill("--kind", "standby"));

  await step("so does a drill that fences the active node", async (active) => {
    await drill("--kind", "fence", "--node", active);
    return [active];
  });

  await step("the only current node survives a split, although its id is the higher one", async () => {
    await moveTo("node-02");
    const began = Date.now();
    const healReplication = await cutReplication(lab);
    await waitOn(lab, "node-02", "the end of the pause", "grep -q 'ds:UpToDate/Outdated' /proc/drbd");
    await sendMessages(lab, 1);
    console.log(`a message was accepted ${Math.round((Date.now() - began) / 1000)} s after the replication was cut`);
    assert.match(await check(), /WARNING.*one disk/);
    const healCorosync = await cutCorosync(lab);
    const look = async () => (resetsOf(lab, "node-01").some((at) => at > began) ? undefined : "it runs");
    await waitUntil("the reset of node-01", look, { timeoutMs: 120_000 });
    await waitOn(lab, "node-02", "the fencing", "crm_mon -1 | grep -q 'OFFLINE.*node-01'");
    await sendMessages(lab, 1);
    await Promise.all([healReplication(), healCorosync()]);
    await rejoin(lab, "node-01");
    return ["node-01"];
  });

  await step("a new disk", async (active) => {
    await query(lab, active, "pcs cluster stop");
    await reboot(active, () => replaceSecondDisk(name, active));
    await rejoin(lab, active);
    await onAdminHost(project, replaceBlock(0));
  });

  await step("a new quorum host is reported, and is trusted only once it is declared", async () => {
    trustHostKey(project, lab.hosts[2]!, await rebuildMachine(lab, deviceNode));
    assert.match(await check(), /WARNING.*no vote.*pulumi up --refresh/);
    failedWith(await update(project, ["--refresh"]), "host key of the quorum device has changed", "quorumDevice: {");
    await onAdminHost(project, replaceBlock(2));
  });

  await step("a new node", async (active) => {
    await query(lab, active, "pcs cluster stop");
    const key = await rebuildMachine(lab, active);
    await useRelay(lab, active);
    const { address } = lab.nodes.find((node) => node.name === active)!;
    trustHostKey(project, address, key);
    await onAdminHost(project, replaceBlock(1).replace("192.0.2.12", address));
    await awaitOk();
    await moveTo(active);
  });

  await t.test("the mail from before the first step is delivered", async () => {
    const active = await waitRedundant(lab);
    assert.deepEqual(await missingAfter(relay, held, 1), held);
    await query(lab, active, "postsuper -H ALL");
    await arrived(active, held);
  });
});
