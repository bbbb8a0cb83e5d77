/** What a dead node costs a stack with a replicated spool, with the default timeouts and with those of the example. */
import { labDown, resetsOf, startNode, stopNode, type Lab, type Log } from "../lab";
import { deliver, sendMessages } from "../harness/machines/mail";
import { clusterNodes, otherNode, waitRedundant } from "../harness/machines/observe";
import { shortTimeouts, sourceOf } from "../harness/machines/program";
import { deploy, openMachines } from "../harness/machines/project";
import type { BenchOptions } from "./arguments";
import { runInterleaved, type Figures } from "./measure";
import { deadNodes, replicationFigure, type DeadNode } from "./replicationFigures";

const name = "bench-virtual";

/** Returns what could not be measured, and why. The running cluster changes from one timing to the other. */
export async function measureReplication(
  { suite, drillRounds, keep }: BenchOptions,
  figures: Figures,
  say: Log,
): Promise<string[]> {
  try {
    const project = await openMachines({ name, suite }, say);
    const began = Date.now();
    const failures: string[] = [];
    for (const timing of ["default", "example"] as const) {
      await deploy(project, sourceOf({ device: timing === "example" ? shortTimeouts : {} }));
      const benchmarks = deadNodes.map((node) => ({
        name: replicationFigure(timing, node),
        run: async () => ({ [replicationFigure(timing, node)]: await outageSeconds(project.lab, node) }),
      }));
      failures.push(...(await runInterleaved(benchmarks, drillRounds, figures, say)));
    }
    const reset = clusterNodes.filter((node) => resetsOf(project.lab, node).some((at) => at > began));
    return [...failures, ...reset.map((node) => `${node} was reset`)];
  } finally {
    if (!keep) await labDown(name);
  }
}

async function outageSeconds(lab: Lab, dead: DeadNode): Promise<number> {
  const active = await waitRedundant(lab);
  const node = dead === "active" ? active : otherNode(active);
  const accepted = await sendMessages(lab, 1);
  const began = performance.now();
  await stopNode(lab, node);
  accepted.push(...(await sendMessages(lab, 1)));
  const seconds = (performance.now() - began) / 1000;
  await startNode(lab, node);
  const lost = await deliver(lab, otherNode(node), accepted);
  if (lost.length > 0) throw new Error(`${lost.length} accepted messages are lost`);
  await waitRedundant(lab);
  return seconds;
}
