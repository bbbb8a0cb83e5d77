/** What the cold program costs, beside a stack that has only an address. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fastTakeover } from "../examples/from-scratch/fastTakeover";
import { onEveryNode } from "../harness/cluster";
import { coldInputs } from "../harness/delivery/stack";
import { awaitIdle } from "../harness/intake/stack";
import { program } from "../harness/postfix/stack";
import { labReset, type Lab } from "../lab";
import { unifiedCgroup } from "../lab/cgroups";
import { costFigure, costMeasures, costPrograms } from "./costFigures";
import type { Benchmark } from "./measure";
import { BenchProject } from "./project";

/** The ssh sessions and the first monitors end within this time. */
const settleSeconds = 10;
/** This is a multiple of the interval of each monitor. */
const idleSeconds = 30;

const inputs = {
  "only an address": {},
  "the cold program": coldInputs,
  "with the fast values": { ...coldInputs, ...fastTakeover.stack },
};

export async function settle(lab: Lab): Promise<void> {
  await awaitIdle(lab);
  await sleep(settleSeconds * 1000);
}

export async function idleMsPerSecond(lab: Lab): Promise<number> {
  await settle(lab);
  return usedMsPerSecond(lab);
}

/** Returns the mean of the nodes. */
export async function usedMsPerSecond(lab: Lab): Promise<number> {
  const usedMs = (): number =>
    Number(/usage_usec (\d+)/.exec(readFileSync(join(unifiedCgroup(lab.name), "cpu.stat"), "utf8"))![1]) / 1000;
  const before = usedMs();
  await sleep(idleSeconds * 1000);
  return (usedMs() - before) / idleSeconds / lab.nodes.length;
}

export async function costBenchmarks(lab: Lab, cleanUp: (() => void)[]): Promise<Benchmark[]> {
  const project = await BenchProject.make(lab, "", cleanUp);
  return costPrograms.map((name) => ({
    name,
    async run() {
      await labReset(lab);
      await onEveryNode(lab, "rm -rf /usr/lib/ocf/*/pulumi-pacemaker");
      project.forget();
      project.change(program(inputs[name]), {});
      const { outcome } = await project.run("up");
      const values = [await idleMsPerSecond(lab), outcome.seconds, (await project.stateBytes()) / 1000];
      return Object.fromEntries(costMeasures.map((measure, index) => [costFigure(name, measure), values[index]!]));
    },
  }));
}
