/** The ways in which the change of a round reaches the nodes. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { failedWith, succeeded, type Project } from "../../../harness/cluster";
import { endRunning } from "../../../harness/cluster/pulumi";
import { awaitResources } from "../../../harness/intake/stack";
import { startNode, stopNode, waitMissed, waitOnline } from "../../../lab";
import { nodePaths } from "../../../lab/paths";
import type { Round } from "./plan";
import { programOf } from "./program";

export interface Scene {
  readonly project: Project;
  readonly round: Round;
  readonly nodes: Readonly<Record<Round["node"], string>>;
  /** Waits until a hop has received a message that was accepted after this call. */
  readonly mailFlows: () => Promise<void>;
  readonly say: (line: string) => void;
}

async function rollOut({ project, round }: Scene): Promise<void> {
  project.writeProgram(programOf(project.lab, round.standby, round.after));
  succeeded(await project.up());
}

async function rollBack({ project, round, nodes }: Scene): Promise<void> {
  project.writeProgram(programOf(project.lab, round.standby, round.after, nodes[round.node]));
  failedWith(await project.up(), `do not work on ${nodes[round.node]}`, "The old files were restored on every node.");
}

/** Kills the CLI with its provider. Mail must flow before the update is run again. */
async function killAndRepeat(scene: Scene): Promise<void> {
  const { project, round, nodes, say } = scene;
  const folder = join(nodePaths(project.lab.name, nodes[round.node]).root, "etc/postfix");
  const ending = round.kill.after === "staged" ? ".new" : ".old";
  project.writeProgram(programOf(project.lab, round.standby, round.after));
  // With `onStart`, the provider is a process of this run.
  const run = project.up([], { onStart: () => undefined });
  const endsWithin = (ms: number): Promise<boolean> => Promise.race([run.then(() => true), sleep(ms, false)]);
  let hasEnded = false;
  while (!hasEnded && !readdirSync(folder).some((name) => name.endsWith(ending))) hasEnded = await endsWithin(10);
  if (hasEnded || (await endsWithin(round.kill.delayMs))) {
    succeeded(await run);
    return say("  the run has ended before that moment");
  }
  endRunning();
  await run;
  await scene.mailFlows();
  succeeded(await project.pulumi(["cancel", "--yes", "--stack", "test"]));
  await rollOut(scene);
}

async function catchUp(scene: Scene): Promise<void> {
  const { lab } = scene.project;
  const { passive } = scene.nodes;
  await stopNode(lab, passive);
  try {
    await waitMissed(lab, passive);
    await rollOut(scene);
  } finally {
    await startNode(lab, passive);
    await waitOnline(lab, undefined, 180_000);
  }
  await awaitResources(lab);
  await rollOut(scene);
}

export const changeBy: Readonly<Record<Round["way"], (scene: Scene) => Promise<void>>> = {
  "a rollout": rollOut,
  "a rollback": rollBack,
  "a killed run": killAndRepeat,
  "a node that catches up": catchUp,
};
