/** What each step does to the machines and expects of them. A step throws if it does not hold. */
import { cutNode, healNode, startNode, stopNode, waitBooted, type Lab, type Log } from "../../lab";
import { replaceSecondDisk } from "../../lab/virtual/disks";
import type { Project } from "../../tests/cluster/harness";
import { sendMessages, startRelay, useRelay } from "./mail";
import { query, readClock, readSpoolMounts } from "./observe";
import { clusterNodes, otherNode, type StepName } from "./plan";
import { sourceOf, spoolDisk, type Fencing } from "./program";
import { deploy } from "./project";
import { readStatus } from "./status";
import { judgeLoneReplica, judgeOrder } from "./verdict";
import type { Watch } from "./watch";

export interface Scene {
  readonly lab: Lab;
  readonly project: Project;
  readonly watch: Watch;
  readonly say: Log;
}

export interface Step {
  readonly title: string;
  run(scene: Scene): Promise<void>;
}

function assertHolds(wrong: readonly string[]): void {
  if (wrong.length > 0) throw new Error(wrong.join(" "));
}

async function prepareMachines({ lab }: Scene): Promise<void> {
  const script = `test -c /dev/watchdog && test -b ${spoolDisk} && test ! -e /usr/sbin/sbd`;
  for (const node of clusterNodes) {
    await query(lab, node, ["sh", "-c", script]);
    await useRelay(lab, node);
  }
}

/** Waits until the cluster is complete, and greets. */
async function settled({ watch }: Scene, fencing: Fencing = "watchdog", hasSpool = true): Promise<void> {
  await watch.wholeCluster(fencing);
  if (hasSpool) await watch.replicasInStep();
  await watch.greeting();
}

/** Waits until the other node could take over, which it cannot yet if kept machines have just been switched on. */
async function findActiveNode({ watch }: Scene): Promise<string> {
  await watch.replicasInStep();
  return watch.greeting();
}

async function update(scene: Scene, fencing: Fencing, hasSpool: boolean, args: string[] = []): Promise<void> {
  await deploy(scene.project, sourceOf(fencing, hasSpool), args);
  await settled(scene, fencing, hasSpool);
}

async function queueMessages({ lab, say }: Scene, count: number): Promise<string[]> {
  say(`  sending ${count} messages while the relay is down`);
  const accepted = await sendMessages(lab, count);
  say(`  ${accepted.length} messages were accepted`);
  return accepted;
}

/** Starts the relay, and tells the active node to try its queue at once instead of after Postfix's five minutes. */
async function deliver({ lab, watch, say }: Scene, node: string, accepted: readonly string[]): Promise<void> {
  say("  starting the relay");
  const relay = await startRelay(lab);
  try {
    await query(lab, node, ["postqueue", "-f"]);
    const count = (): number => accepted.filter((id) => relay.arrived().includes(id)).length;
    await watch.until(
      "the messages to arrive",
      () => (count() === accepted.length ? undefined : `${count()} of ${accepted.length} have arrived`),
      5_000,
    );
    await watch.emptyQueue(node);
    const copies = relay.arrived().filter((id) => accepted.includes(id)).length - count();
    say(`  ${count()} of ${accepted.length} messages have arrived through ${node}, with ${copies} second copies`);
  } finally {
    await relay.stop();
  }
}

async function checkLoneReplica({ lab, say }: Scene, node: string, accepted: readonly string[]): Promise<void> {
  const status = await readStatus(lab, [node]);
  assertHolds(judgeLoneReplica(status, node, accepted.length));
  say(`  status finds the messages on ${node}, and notes: ${status.remarks.map(({ why }) => why).join(" | ")}`);
}

async function cutPower(scene: Scene): Promise<void> {
  const { lab, watch, say } = scene;
  const active = await findActiveNode(scene);
  const other = otherNode(active);
  const accepted = await queueMessages(scene, 100);
  say(`  switching ${active} off`);
  await stopNode(lab, active);
  await watch.greeting([other]);
  await checkLoneReplica(scene, other, accepted);
  await deliver(scene, other, accepted);
}

async function switchOn({ lab, say }: Scene): Promise<void> {
  say("  waiting for the machine to boot");
  for (const node of clusterNodes) await startNode(lab, node);
  await waitBooted(lab, lab.nodes);
}

async function bringBack(scene: Scene): Promise<void> {
  await switchOn(scene);
  await settled(scene);
}

async function cutNetwork(scene: Scene): Promise<void> {
  const { lab, watch, say } = scene;
  const active = await findActiveNode(scene);
  const other = otherNode(active);
  const accepted = await queueMessages(scene, 10);
  const before = await readClock(lab, other);
  say(`  cutting the network of ${active}`);
  watch.allowOneReset(active);
  await cutNode(lab, active);
  await watch.greeting([other]);
  const [reset] = watch.resets(active);
  const after = await readClock(lab, other);
  assertHolds(judgeOrder({ resetAt: reset?.at, before, after, mounts: await readSpoolMounts(lab, other) }));
  say(`  ${active} was reset by the ${reset!.by} before ${other} mounted the spool`);
  await deliver(scene, other, accepted);
  say(`  healing the network of ${active}`);
  await healNode(lab, active);
  await bringBack(scene);
}

async function replaceDisk(scene: Scene): Promise<void> {
  const { lab, watch, say } = scene;
  const active = await findActiveNode(scene);
  const passive = otherNode(active);
  say(`  switching ${passive} off, and giving it a blank disk`);
  await stopNode(lab, passive);
  replaceSecondDisk(lab.name, passive);
  const accepted = await queueMessages(scene, 10);
  await checkLoneReplica(scene, active, accepted);
  await switchOn(scene);
  await watch.wholeCluster("watchdog");
  await update(scene, "watchdog", true, ["--refresh"]);
  say(`  putting ${active} in standby`);
  await query(lab, active, ["crm_standby", "--update", "on"]);
  await watch.greeting([passive]);
  await deliver(scene, passive, accepted);
  await query(lab, active, ["crm_standby", "--delete"]);
  await settled(scene);
}

async function readFileSystemIds({ lab }: Scene): Promise<string> {
  // DRBD writes past the cache of the disk.
  const probe = `blkid --probe --match-types ext4 --match-tag UUID --output value ${spoolDisk}`;
  const argv = ["sh", "-c", `blockdev --flushbufs ${spoolDisk} && ${probe}`];
  return (await Promise.all(clusterNodes.map((node) => query(lab, node, argv)))).join("");
}

/** Runs an update, which must leave the file system on both disks. */
async function updateKeepingDisks(scene: Scene, hasSpool: boolean): Promise<void> {
  const before = await readFileSystemIds(scene);
  await update(scene, "watchdog", hasSpool);
  if ((await readFileSystemIds(scene)) !== before) throw new Error("The disks have another file system than before.");
}

export const steps: Readonly<Record<StepName, Step>> = {
  boot: { title: "the new machines have a watchdog and a second disk, and no sbd", run: prepareMachines },
  form: {
    title: "one update forms a cluster with a watchdog, and a mail service with a replicated spool",
    run: (scene) => update(scene, "watchdog", true),
  },
  power: { title: "the active node loses its power and stays off, and the other delivers its mail", run: cutPower },
  return: { title: "the node comes back, and its replica catches up", run: bringBack },
  cut: {
    title: "the active node loses its network, and resets itself before the other mounts the spool",
    run: cutNetwork,
  },
  replace: { title: "the passive node loses its disk, and an update gives it its copy back", run: replaceDisk },
  unspool: {
    title: "an update removes the spool, and erases nothing",
    run: (scene) => updateKeepingDisks(scene, false),
  },
  disable: {
    title: "an update removes the watchdog and disables fencing",
    run: (scene) => update(scene, "none", false),
  },
  enable: {
    title: "an update adds the watchdog again, and another one adds the spool on its old replicas",
    async run(scene) {
      await update(scene, "watchdog", false);
      await updateKeepingDisks(scene, true);
    },
  },
};
