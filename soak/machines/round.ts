/** Runs one round of the soak on virtual machines. */
import { setTimeout as sleep } from "node:timers/promises";
import { stopNode } from "../../lab";
import { succeeded, type Project } from "../../harness/cluster";
import { faults } from "./faults";
import { deliver, sendMessages, startTraffic } from "../../harness/machines/mail";
import { otherNode, waitRedundant, waitSettled } from "../../harness/machines/observe";
import type { Fault } from "./plan";
import { PrimaryWatch } from "./primaries";
import { acceptLoss, update } from "../../harness/machines/project";
import type { Observed } from "./verdict";

/** @throws if the cluster does not recover. */
export async function runRound(project: Project, planned: readonly Fault[]): Promise<Observed & { accepted: number }> {
  const { lab } = project;
  const active = await waitRedundant(lab);
  const nodes = { active, passive: otherNode(active) };
  const accepted = await sendMessages(lab, 3);
  const watch = new PrimaryWatch(lab, active);
  const traffic = startTraffic(lab);
  const cutPower = (node: string): Promise<void> => stopNode(lab, node).then(() => watch.notePowerCut(node));
  try {
    const undos = [];
    for (const { kind, on, seconds } of planned) {
      undos.push(await faults[kind]({ lab, project, cutPower }, nodes[on]));
      await sleep(seconds * 1000);
    }
    await Promise.all(undos.map((undo) => undo()));
    // Only a blank disk needs the user. From everything else, the cluster has to recover by itself.
    const wasRefused = planned.some(({ kind }) => kind === "blank disk") && (await fillBlankDisk(project));
    const primary = await waitRedundant(lab);
    accepted.push(...(await traffic.stop()), ...(await sendMessages(lab, 1)));
    const lost = await deliver(lab, primary, accepted);
    const resets = { active: watch.resets(nodes.active).length, passive: watch.resets(nodes.passive).length };
    return { accepted: accepted.length, lost, wasRefused, primary, resets, roleChanges: watch.stop() };
  } finally {
    watch.stop();
    await traffic.stop();
  }
}

/** Returns whether `up` first asked to accept a loss. */
async function fillBlankDisk(project: Project): Promise<boolean> {
  await waitSettled(project.lab);
  const first = await update(project, ["--refresh"]);
  if (first.code === 0) return false;
  await acceptLoss(project.lab, first);
  succeeded(await update(project, ["--refresh"]));
  return true;
}
