/** The measurements, side by side in one go: npm run bench. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { labDown, labDownAtOnce, labNames, labObstacles, labUp, obstaclesMessage, type Lab } from "../lab";
import { parseArguments, usage, type BenchOptions, type Part } from "./arguments";
import { endRunning } from "../harness/cluster/pulumi";
import { measureClusters } from "./clusters";
import { costBenchmarks } from "./cost";
import { dailyLabName, measureDaily } from "./daily/measure";
import { measureOutages, shortTimeoutsBenchmark } from "./failover";
import { formationBenchmarks } from "./formation";
import { measureIntake } from "./intake";
import { measureKeepalived } from "./keepalived/measure";
import { describeMachine, thisMachine } from "../harness/figures/machine";
import { runInterleaved, load, type Figures } from "./measure";
import { measureIdleMove, measureMoves } from "./moves";
import { placementBenchmarks } from "./placement";
import { changeBenchmarks, previewBenchmarks } from "./preview";
import { publish } from "./publish";
import { measureReplication } from "./replication";
import { tables } from "./report";
import { measureRequires } from "./requires";
import { readResults } from "./results";
import { mostCompared, scaleBenchmarks, standingBenchmark } from "./scale";
import { sizeBenchmarks } from "./size/measure";
import { smtpBenchmarks } from "./smtp";
import { measureTwoNodes, onPairs } from "./twoNodes/measure";
import { measureWriters } from "./writers";
import { measureFencing } from "./fencing";

const started = Date.now();

function say(line: string): void {
  const seconds = ((Date.now() - started) / 1000).toFixed(0).padStart(5);
  console.error(`${seconds} s  ${line}`);
}

interface Bench {
  readonly options: BenchOptions;
  readonly lab: Lab;
  readonly figures: Figures;
  readonly cleanUp: (() => void)[];
  /** Writes the figures that are known by now, with the part marked as incomplete. */
  readonly save: () => Promise<void>;
}

/** These parts bring up their own labs, or need none. */
const separateParts = [
  "clusters",
  "formation",
  "two-nodes",
  "keepalived",
  "hang",
  "replication",
  "fencing",
  "size",
  "daily",
] as const;
type SharedPart = Exclude<Part, (typeof separateParts)[number]>;
const isShared = (part: Part): part is SharedPart => !separateParts.some((separate) => separate === part);

/** What is measured on the lab of three nodes. Each returns what could not be measured, and why. */
const work: Record<SharedPart, (bench: Bench) => Promise<string[]>> = {
  smtp: async ({ options, lab, figures, cleanUp }) =>
    runInterleaved(await smtpBenchmarks(lab, cleanUp, say), options.rounds, figures, say),
  cost: async ({ options, lab, figures, cleanUp }) =>
    runInterleaved(await costBenchmarks(lab, cleanUp), options.rounds, figures, say),
  placement: async ({ options, lab, figures, cleanUp }) =>
    runInterleaved(await placementBenchmarks(lab, cleanUp), options.rounds, figures, say),
  scale: async ({ options, lab, figures, cleanUp }) => {
    const { sizes, rounds } = options;
    const compared = sizes.filter((size) => size <= mostCompared);
    const failures = await runInterleaved(await scaleBenchmarks(lab, compared, cleanUp), rounds, figures, say);
    for (const size of sizes.filter((one) => one > mostCompared))
      failures.push(...(await runInterleaved([await standingBenchmark(lab, size, cleanUp)], rounds, figures, say)));
    return failures;
  },
  preview: async ({ options: { sizes, rounds }, lab, figures, cleanUp }) => {
    const benchmarks = await previewBenchmarks(lab, Math.max(...sizes), cleanUp);
    return runInterleaved(benchmarks, rounds, figures, say);
  },
  "preview-changes": async ({ options, lab, figures, cleanUp }) => {
    const benchmarks = await changeBenchmarks(lab, Math.max(...options.sizes), cleanUp);
    return runInterleaved(benchmarks, options.rounds, figures, say);
  },
  failover: async ({ options, lab, figures, cleanUp }) =>
    runInterleaved([await shortTimeoutsBenchmark(lab, cleanUp)], options.rounds, figures, say),
  drill: ({ options, ...bench }) =>
    measureOutages({ ...bench, rounds: options.drillRounds, chartFile: join(options.out, "failover.svg"), say }),
  requires: ({ options, ...bench }) => measureRequires({ ...bench, rounds: options.rounds, say }),
  intake: ({ options, ...bench }) => measureIntake({ ...bench, rounds: options.drillRounds, say }),
  moves: ({ options, ...bench }) => measureMoves({ ...bench, rounds: options.drillRounds, say }),
  "idle-move": ({ options, ...bench }) => measureIdleMove({ ...bench, rounds: options.rounds, say }),
  writers: ({ options, lab, figures }) => measureWriters(lab, options.writerRounds, figures, say),
};

/** Writes after each part what is known by then: a run that is ended early has not been for nothing. */
async function measure(options: BenchOptions, cleanUp: (() => void)[]): Promise<void> {
  const { suite, rounds, clusters } = options;
  mkdirSync(options.out, { recursive: true });
  const figures = readResults(options.out);
  let machine = thisMachine(undefined, {});
  const part = async (
    name: Part,
    measuring: (save: () => Promise<void>) => Promise<string[]>,
    times = rounds,
  ): Promise<void> => {
    say(`${name}: begins`);
    figures.begin(name);
    const before = load();
    const write = (failures: string[]): Promise<void> => {
      figures.end({ date: new Date().toISOString(), rounds: times, load: [before, load()], machine, failures });
      return publish(options.out, figures);
    };
    const save = (): Promise<void> => write(["the run was ended early"]);
    const failures = await measuring(save).catch((error: Error) => {
      say(`${name} was not finished: ${error.message}`);
      return [error.message];
    });
    await write(failures);
  };
  if (options.only.includes("size")) await part("size", () => runInterleaved(sizeBenchmarks(), rounds, figures, say));
  if (options.only.includes("two-nodes"))
    await onPairs(options, async (labs) => {
      machine = thisMachine(suite, (labs.ours ?? labs.keepalived)!.versions);
      await part("two-nodes", () => measureTwoNodes(labs, options, figures, cleanUp, say), options.drillRounds);
    });
  if (options.only.every((wanted) => wanted === "size" || wanted === "two-nodes")) return print(figures);
  const name = `bench-${suite}`;
  // Where only clusters are measured, it tells the versions.
  const lab = await labUp({ suite, name, nodes: 3 }, say);
  try {
    machine = thisMachine(suite, lab.versions);
    for (const wanted of options.only.filter(isShared))
      await part(wanted, (save) => work[wanted]({ options, lab, figures, cleanUp, save }), roundsOf(wanted, options));
  } finally {
    if (!options.keep) await labDown(name);
  }
  // With the other lab down: ten nodes are as many as a small machine takes.
  if (options.only.includes("clusters"))
    await part("clusters", () => measureClusters(suite, clusters, rounds, figures, cleanUp, say));
  if (options.only.includes("formation"))
    await part("formation", () => runInterleaved(formationBenchmarks(suite, cleanUp), rounds, figures, say));
  for (const wanted of ["keepalived", "hang"] as const)
    if (options.only.includes(wanted))
      await part(wanted, () => measureKeepalived(wanted, options, figures, cleanUp, say));
  if (options.only.includes("replication"))
    await part("replication", () => measureReplication(options, figures, say), options.drillRounds);
  if (options.only.includes("fencing"))
    await part("fencing", () => measureFencing(options, figures, say), options.drillRounds);
  print(figures);
}

function roundsOf(part: Part, options: BenchOptions): number {
  if (part === "writers") return options.writerRounds;
  return ["drill", "intake", "moves"].includes(part) ? options.drillRounds : options.rounds;
}

function needsLab({ only }: BenchOptions): boolean {
  return only.some((part) => part !== "size");
}

function print(figures: Figures): void {
  console.log(`${tables(figures)}\n`);
  for (const [part, run] of figures.parts) {
    const { date, rounds, load, machine, failures } = run;
    console.log(
      `${part}: ${date}, ${rounds} rounds, load ${load.join(" before, ")} after; ${describeMachine(machine)}`,
    );
    for (const failure of failures) console.log(`  not measured: ${failure}`);
  }
}

/** Ctrl-C and the like leave nothing behind: the labs that this run brings up are the only ones with these names. */
function takeDownOnSignals(options: BenchOptions, cleanUp: readonly (() => void)[]): void {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    // The harness would end the process at once.
    process.removeAllListeners(signal);
    process.once(signal, () => {
      endRunning();
      say(`${signal}: taking down what is up`);
      const ours = labNames().filter(
        (name) => name === dailyLabName || /^bench-(bookworm|trixie|machines|virtual|ours|keepalived|c\d+)$/.test(name),
      );
      for (const name of options.keep ? [] : ours) labDownAtOnce(name, signal);
      for (const clean of cleanUp) clean();
      process.exit(130);
    });
  }
}

async function main(): Promise<number> {
  const options = parseArguments(process.argv.slice(2));
  if (options.help) {
    console.log(usage);
    return 0;
  }
  if (options.report) {
    const figures = readResults(options.out);
    if (figures.parts.size === 0) throw new Error(`${options.out} has no results to report.`);
    await publish(options.out, figures);
    print(figures);
    return 0;
  }
  const obstacles = needsLab(options) ? labObstacles() : [];
  if (obstacles.length > 0) {
    console.error(obstaclesMessage(obstacles));
    return 2;
  }
  const cleanUp: (() => void)[] = [];
  if (needsLab(options)) takeDownOnSignals(options, cleanUp);
  try {
    const stored = options.only.filter((part) => part !== "daily");
    if (stored.length > 0) await measure({ ...options, only: stored }, cleanUp);
    return !options.only.includes("daily") || (await measureDaily(options, cleanUp, say)) ? 0 : 1;
  } finally {
    for (const clean of cleanUp.reverse()) clean();
  }
}

main().then(
  (code) => (process.exitCode = code),
  (error: Error) => {
    console.error(error.message);
    process.exitCode = 1;
  },
);
