/** What each step does to the machines and expects of them. A step throws if it does not hold. */
import { cutNode, healNode, startNode, stopNode, waitBooted, type Lab, type Log } from "../../lab";
import type { Project } from "../../tests/cluster/harness";
import { query, readClock, readPostfixStarts } from "./observe";
import { clusterNodes, otherNode, type StepName } from "./plan";
import { sourceOf, type Fencing } from "./program";
import { deploy } from "./project";
import { judgeOrder } from "./verdict";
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

async function checkMachines({ lab }: Scene): Promise<void> {
  const script = "test -c /dev/watchdog && test -b /dev/vdb && test ! -e /usr/sbin/sbd";
  for (const node of clusterNodes) await query(lab, node, ["sh", "-c", script]);
}

async function update({ project, watch }: Scene, fencing: Fencing): Promise<void> {
  await deploy(project, sourceOf(fencing));
  await watch.wholeCluster(fencing);
  await watch.greeting();
}

async function findActiveNode({ watch }: Scene): Promise<string> {
  await watch.wholeCluster("watchdog");
  return watch.greeting();
}

async function waitRejoined({ lab, watch, say }: Scene): Promise<void> {
  say("  waiting for the machine to boot");
  await waitBooted(lab, lab.nodes);
  await watch.wholeCluster("watchdog");
  await watch.greeting();
}

async function cutNetwork(scene: Scene): Promise<void> {
  const { lab, watch, say } = scene;
  const active = await findActiveNode(scene);
  const other = otherNode(active);
  const before = await readClock(lab, other);
  say(`  cutting the network of ${active}`);
  watch.allowOneReset(active);
  await cutNode(lab, active);
  await watch.greeting([other]);
  const [reset] = watch.resets(active);
  const after = await readClock(lab, other);
  const wrong = judgeOrder({ resetAt: reset?.at, before, after, starts: await readPostfixStarts(lab, other) });
  if (wrong.length > 0) throw new Error(wrong.join(" "));
  say(`  ${active} was reset by the ${reset!.by} before ${other} started Postfix; healing its network`);
  await healNode(lab, active);
  await waitRejoined(scene);
}

async function cutPower(scene: Scene): Promise<void> {
  const { lab, watch, say } = scene;
  const active = await findActiveNode(scene);
  say(`  switching ${active} off`);
  await stopNode(lab, active);
  await watch.greeting([otherNode(active)]);
  say(`  switching ${active} on`);
  await startNode(lab, active);
  await waitRejoined(scene);
}

export const steps: Readonly<Record<StepName, Step>> = {
  boot: {
    title: "the new machines have a watchdog and a second disk, and no sbd",
    run: checkMachines,
  },
  form: {
    title: "one update forms a cluster with a watchdog and a mail service",
    run: (scene) => update(scene, "watchdog"),
  },
  cut: { title: "the active node loses its network, and resets itself before the other takes over", run: cutNetwork },
  power: { title: "the active node loses its power, and the other takes over while it is off", run: cutPower },
  disable: { title: "an update removes the watchdog and disables fencing", run: (scene) => update(scene, "none") },
  enable: { title: "an update adds the watchdog again", run: (scene) => update(scene, "watchdog") },
};
