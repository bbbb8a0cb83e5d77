/** What `npm run bench:compare` can measure with two versions of the package, and how it reports the result. */
import { parseArgs } from "node:util";
import { labDown, labReset, labUp, type Lab, type LabOptions } from "../lab";
import { startRelay } from "../harness/mail/relay";
import { formerReadmeProgram, readmeProgram, releasedInputs } from "../harness/mailRelay/firstPrograms";
import { smtpStack } from "../harness/cluster/stack";
import { coldInputs } from "../harness/delivery/stack";
import { program as stackProgram } from "../harness/postfix/stack";
import type { Standby } from "../harness/postfix/standby";
import { checkNames, prepareChecks } from "./check";
import { LabStack } from "./failover";
import { measureOutage, prepareForIntake } from "./intake";
import { intakeFaults, intakeFigure, intakeStandbys } from "./intakeFigures";
import { shown, type Benchmark, type Figures } from "./measure";
import { measurePlainFault, plainFaults } from "./moves";
import { BenchProject } from "./project";
import { program } from "./scale";
import { onServiceNetwork } from "../lab/serviceNetwork";
import { idle, measureCold, coldMeasures } from "./coldStack";

const versions = ["before", "now"] as const;
type Version = (typeof versions)[number];

/** The node_modules of each version. */
type Modules = Readonly<Record<Version, string>>;

export interface Comparison {
  /** The figures that are measured with each version. */
  readonly names: readonly string[];
  /** Default: seconds. */
  readonly unitOf?: (name: string) => string;
  /** Default: a cluster of three nodes. */
  readonly machines?: LabOptions;
  /** Returns the benchmarks of one round. */
  readonly prepare: (lab: Lab, modules: Modules, cleanUp: (() => void)[]) => Promise<Benchmark[]>;
}

const figureOf = (name: string, version: Version): string => `${name}, ${version}`;

interface Job {
  readonly name: string;
  readonly verb: "up" | "preview";
  readonly text: string;
}

/** In both versions, a job follows the same other job: the reset after an `up` leaves more load than after a preview. */
async function prepareJobs(
  jobs: readonly Job[],
  lab: Lab,
  modules: Modules,
  cleanUp: (() => void)[],
): Promise<Benchmark[]> {
  const benchmarks: Benchmark[] = [];
  for (const version of versions)
    for (const job of jobs) {
      const name = figureOf(job.name, version);
      const project = await BenchProject.make(lab, job.text, cleanUp, {}, modules[version]);
      const run = async (): Promise<Record<string, number>> => {
        await labReset(lab);
        project.forget();
        return { [name]: (await project.run(job.verb)).outcome.seconds };
      };
      benchmarks.push({ name, run });
    }
  return benchmarks;
}

const speedComparison = (...jobs: Job[]): Comparison => ({
  names: jobs.map(({ name }) => name),
  prepare: (lab, modules, cleanUp) => prepareJobs(jobs, lab, modules, cleanUp),
});

const firstUp = "first up of the README's program";
const bareMachines = { suite: "bookworm", stage: "bare", nodes: 2 } as const;

/** Each version deploys its own README's program, on new machines. */
function prepareFirstUp({ name }: Lab, modules: Modules, cleanUp: (() => void)[]): Promise<Benchmark[]> {
  const programs = { before: formerReadmeProgram(releasedInputs), now: readmeProgram() };
  const benchmarks = versions.map((version): Benchmark => ({
    name: figureOf(firstUp, version),
    async run() {
      await labDown(name);
      const lab = await labUp({ ...bareMachines, name });
      const project = await BenchProject.make(lab, programs[version], cleanUp, {}, modules[version]);
      const smarthost = await startRelay(lab);
      const { outcome } = await project.run("up").finally(() => smarthost.stop());
      return { [figureOf(firstUp, version)]: outcome.seconds };
    },
  }));
  return Promise.resolve(benchmarks);
}

/** Each version asks about a stack with its own state and agents: the commit creates it, and the working tree upgrades it. */
async function prepareCheck(lab: Lab, modules: Modules, cleanUp: (() => void)[]): Promise<Benchmark[]> {
  const { deploy, measure } = await prepareChecks(lab, cleanUp);
  return versions.map((version) => ({
    name: figureOf("the checks", version),
    async run() {
      await deploy(modules[version], version === "before");
      const figures: Record<string, number> = {};
      for (const check of checkNames) figures[figureOf(check, version)] = await measure(check);
      return figures;
    },
  }));
}

/**
 * For each kind of standby, the commit creates a stack and the working tree upgrades it, which takes less time than a
 * second create. The commit never gets a state that the working tree has written.
 */
function outageComparison<Fault extends string>(
  faults: readonly Fault[],
  nameOf: (standby: Standby, fault: Fault) => string,
  measure: (lab: Lab, stack: LabStack, standby: Standby, fault: Fault) => Promise<number>,
  { prepareLab, hasServiceNetwork }: { prepareLab?: (lab: Lab) => Promise<void>; hasServiceNetwork?: boolean } = {},
): Comparison {
  const prepare: Comparison["prepare"] = async (machines, modules, cleanUp) => {
    const lab = hasServiceNetwork ? onServiceNetwork(machines) : machines;
    await prepareLab?.(lab);
    const stack = new LabStack(lab, await BenchProject.make(lab, "", cleanUp, {}, modules.before), hasServiceNetwork);
    return intakeStandbys.flatMap((standby) =>
      versions.flatMap((version): Benchmark[] => [
        {
          name: figureOf(`the change to ${standby} standby`, version),
          async run() {
            if (version === "before" && stack.isDeployed) await stack.destroy();
            stack.useModules(modules[version]);
            return {};
          },
        },
        ...faults.map((fault) => {
          const name = figureOf(nameOf(standby, fault), version);
          return { name, run: async () => ({ [name]: await measure(lab, stack, standby, fault) }) };
        }),
      ]),
    );
  };
  return { names: intakeStandbys.flatMap((standby) => faults.map((fault) => nameOf(standby, fault))), prepare };
}

export const comparisons = {
  speed: speedComparison(
    { name: "up of an SmtpStack", verb: "up", text: smtpStack.program },
    { name: "preview of 300", verb: "preview", text: program(300) },
  ),
  creates: speedComparison(
    { name: "up of the cold program", verb: "up", text: stackProgram(coldInputs) },
    { name: "up of 100 addresses", verb: "up", text: program(100) },
  ),
  first: { names: [firstUp], machines: bareMachines, prepare: prepareFirstUp },
  check: { names: checkNames, machines: { nodes: 2 }, prepare: prepareCheck },
  intake: outageComparison(intakeFaults, intakeFigure, measureOutage, { prepareLab: prepareForIntake }),
  moves: outageComparison(Object.keys(plainFaults), (standby, fault) => `${standby}, ${fault}`, measurePlainFault),
  readme: {
    ...outageComparison(coldMeasures, (standby, measure) => `${standby}, ${measure}`, measureCold, {
      hasServiceNetwork: true,
    }),
    unitOf: (name) => (name.endsWith(idle) ? "ms a second" : "s"),
  },
} satisfies Record<string, Comparison>;

export interface CompareOptions {
  readonly commit: string;
  readonly rounds: number;
  readonly part: keyof typeof comparisons;
}

export const compareUsage = `Usage: npm run bench:compare -- COMMIT [ROUNDS] [--only PART]

Measures COMMIT and the working tree in turns on one lab, in 5 rounds by default.

  --only speed    an up of an SmtpStack, and a preview of 300 addresses (default)
  --only creates  an up of the cold program, and one of 100 addresses
  --only first    the first up of the README's program on two bare machines, against that program of release 0.7.0
  --only check    status and explain --check on the healthy cold program, with a table of 5,000 entries as text
  --only moves    the outages of a planned move, a kill and a hang, cold and hot (slow)
  --only readme   the same for the whole cold program, with a pulled cable, a dead port and its idle cost (slow)
  --only intake   the six outages of the part "intake" of npm run bench (slow)`;

/** Returns undefined if the arguments are not valid. */
export function parseCompareArguments(args: string[]): CompareOptions | undefined {
  const { values, positionals } = parseArgs({ args, strict: false, options: { only: { type: "string" } } });
  const { only = "speed", ...unknown } = values;
  const [commit, roundsText = "5", ...excess] = positionals;
  const rounds = Number(roundsText);
  const part = (Object.keys(comparisons) as CompareOptions["part"][]).find((name) => name === only);
  const hasExcess = excess.length > 0 || Object.keys(unknown).length > 0;
  if (commit === undefined || !part || !Number.isInteger(rounds) || rounds < 1 || hasExcess) return undefined;
  return { commit, rounds, part };
}

/** Returns a line for each figure that both versions have in every round. */
export function formatComparison({ commit, rounds, part }: CompareOptions, figures: Figures): string[] {
  const { names, unitOf }: Comparison = comparisons[part];
  return names.flatMap((name) => {
    const unit = unitOf?.(name) ?? "s";
    const [before, now] = [figureOf(name, "before"), figureOf(name, "now")];
    if ([before, now].some((figure) => figures.values.get(figure)?.length !== rounds)) return [];
    return (
      `${name}: ${shown(figures.median(before)!)} ${unit} at ${commit}, ${shown(figures.median(now)!)} ${unit} now, ` +
      `median of the ${rounds} rounds' ratios ${shown(figures.ratio([now], [before])!)}`
    );
  });
}
