/** The guide's program without quorum beside keepalived. Each has two machines and a service network of its own. */
import { setTimeout as sleep } from "node:timers/promises";
import { snapshotModules } from "../../harness/cluster/modules";
import { clusterProgram, noFencing, smtpAfterFencing } from "../../harness/formation/support";
import { startRelay, type Relay } from "../../harness/mail/relay";
import { relayProgram } from "../../harness/withoutQuorum/stack";
import { labDown, labUp, type Lab, type Log } from "../../lab";
import { addServiceNetwork, onServiceNetwork } from "../../lab/serviceNetwork";
import type { BenchOptions } from "../arguments";
import { settle, usedMsPerSecond } from "../cost";
import { defaultTiming, fastTiming } from "../keepalived/vrrp";
import { runInterleaved, type Benchmark, type Figures } from "../measure";
import { BenchProject } from "../project";
import { addressAlone, idleMeasure, twoNodeFigure, type TwoNodeSide } from "../twoNodesFigures";
import { faultBenchmarks } from "./rounds";
import { keepalivedSide, ourSide, type Side } from "./sides";

/** The check counts a node as idle a minute after the last change, which is its first result of the next hops. */
const untilIdleMs = 100_000;

export type Pairs = Partial<Record<TwoNodeSide, Lab>>;

/** Runs the work with two new machines for each side that is measured. */
export async function onPairs(
  { suite, sides, family, keep }: BenchOptions,
  work: (labs: Pairs) => Promise<void>,
): Promise<void> {
  const labs: Pairs = {};
  try {
    for (const side of sides) {
      await labDown(`bench-${side}`);
      const machines = await labUp({ suite, name: `bench-${side}`, nodes: 2, stage: "installed" });
      labs[side] = onServiceNetwork(await addServiceNetwork(machines), family);
    }
    await work(labs);
  } finally {
    if (!keep) for (const side of sides) await labDown(`bench-${side}`);
  }
}

const idleBenchmark = (name: TwoNodeSide | typeof addressAlone, lab: Lab): Benchmark => ({
  name: `idle (${name})`,
  run: async () => ({ [twoNodeFigure(name, idleMeasure)]: await usedMsPerSecond(lab) }),
});

/** Returns what could not be measured, and why. */
export async function measureTwoNodes(
  labs: Pairs,
  { faults, drillRounds: rounds, toleratedPauseMs, isKeepalivedFast }: BenchOptions,
  figures: Figures,
  cleanUp: (() => void)[],
  say: Log,
): Promise<string[]> {
  const failures: string[] = [];
  const measure = async (benchmarks: readonly Benchmark[]): Promise<void> =>
    void failures.push(...(await runInterleaved(benchmarks, rounds, figures, say)));
  const isIdleWanted = faults.includes("idle");
  const deploy = async (lab: Lab): Promise<Side> => {
    const onlyAnAddress = clusterProgram(lab.hosts, "", noFencing + smtpAfterFencing());
    const project = await BenchProject.make(lab, onlyAnAddress, cleanUp, {}, snapshotModules());
    if (isIdleWanted) {
      await project.run("up");
      await settle(lab);
      await measure([idleBenchmark(addressAlone, lab)]);
      await project.run("destroy");
    }
    project.change(relayProgram(toleratedPauseMs ? { timing: { toleratedPauseMs, nodes: 2, links: 1 } } : {}), {});
    await project.run("up");
    const side = ourSide(lab);
    await side.awaitWhole();
    return side;
  };

  const relays: Relay[] = [];
  try {
    for (const lab of Object.values(labs)) relays.push(await startRelay(lab));
    const theirs =
      labs.keepalived && (await keepalivedSide(labs.keepalived, isKeepalivedFast ? fastTiming : defaultTiming));
    const sides = [labs.ours && (await deploy(labs.ours)), theirs].filter((side) => side !== undefined);
    if (isIdleWanted) {
      await sleep(untilIdleMs);
      await Promise.all(sides.map(({ name, lab }) => measure([idleBenchmark(name, lab)])));
    }
    await measure(faultBenchmarks(sides, faults, rounds));
  } finally {
    for (const relay of relays) await relay.stop();
  }
  return failures;
}
