/** Runs the rounds of the chaos soak. */
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { execOnNode, labReset, type Lab } from "../../lab";
import { onEveryNode } from "../../harness/cluster/cluster";
import { makeProject, type Project } from "../../harness/cluster/project";
import type { Outcome } from "../../harness/cluster/pulumi";
import { makeUnit } from "../../harness/life/programs";
import { changesIn, watched, type Step } from "../../harness/life/interrupt";
import { setTickets } from "../constraints/cluster";
import { ticketNames } from "../constraints/generate";
import { settled } from "../preview/manualChanges";
import {
  clearLeftovers,
  enabledUnits,
  leftovers,
  marks,
  placement,
  verify,
  checkChangeOutput,
  checkFailureOutput,
} from "./check";
import { watchConstraints } from "./constraints";
import { faults, mayCauseFailover } from "./faults";
import { foreignConfiguration, makeForeign } from "./foreign";
import { makeResources } from "./handmade";
import { repair, faultContextOf } from "./repair";
import {
  describe,
  planRound,
  programsAfter,
  programsBefore,
  sourceFor,
  type PlannedFault,
  type PlanOptions,
  type Programs,
  type Round,
  type Verb,
} from "./plan";
import { leftProviders, recordingProviders } from "./providers";
import { allUnits, stackNames, type StackName } from "./stacks";
import { replaceAddresses, revokeKey } from "../../harness/cluster/access";
import { changeAccess } from "./access";

export interface ChaosOptions extends PlanOptions {
  readonly from: number;
  readonly rounds: number;
}

export interface RoundReport {
  readonly round: Round;
  readonly seconds: number;
  /** The target of each fault, or undefined if it had none. */
  readonly injected: (string | undefined)[];
  /** The exit codes of the CLIs under the faults. */
  readonly codes: Record<StackName, number>;
  /** The problems that the checks found. It is empty if the round passed. */
  readonly wrong: string[];
  /** The output of the CLIs, for debugging. */
  readonly outputs: string[];
}

type Projects = Record<StackName, Project>;

/** Collects cleanup callbacks through a stand-in for `TestContext.after`, and runs them in reverse order. */
export class Cleanup {
  private readonly callbacks: (() => unknown)[] = [];
  readonly context = { after: (work: () => unknown) => this.callbacks.push(work) } as unknown as TestContext;

  async run(): Promise<void> {
    for (const work of this.callbacks.splice(0).reverse()) await work();
  }
}

/** Installs the units, creates the unrelated resources, and deploys both stacks. */
async function setUp(lab: Lab, cleanup: Cleanup, programs: Programs): Promise<Projects> {
  for (const unit of allUnits()) await makeUnit(cleanup.context, lab, unit);
  cleanup.context.after(() => revokeKey(lab));
  await clearLeftovers(lab);
  await makeForeign(lab);
  await setTickets(lab, ticketNames);
  const made = await Promise.all(
    stackNames.map(async (stack) => {
      const project = await makeProject(cleanup.context, lab, {
        program: sourceFor(stack, programs),
        name: `chaos-${stack}`,
        env: recordingProviders,
      });
      const outcome = await project.up();
      if (outcome.code !== 0) throw new Error(`stack ${stack} cannot be deployed:\n${outcome.output}`);
      return [stack, project] as const;
    }),
  );
  await setTickets(lab, programs.constrained.tickets);
  await settled(lab);
  return Object.fromEntries(made) as Projects;
}

/** Runs the rounds. After a failed round, the next one begins on an empty cluster. */
export async function chaos(
  lab: Lab,
  options: ChaosOptions,
  say: (line: string) => void,
  report: (report: RoundReport) => void,
): Promise<void> {
  let programs = programsBefore(options.from, options);
  let deployed: { projects: Projects; cleanup: Cleanup } | undefined;
  const end = async (): Promise<void> => {
    const { cleanup } = deployed ?? {};
    deployed = undefined;
    if (!cleanup) return;
    await labReset(lab);
    await cleanup.run();
  };
  try {
    for (let index = 0; index < options.rounds; index += 1) {
      const round = planRound(options.from + index, programs, options);
      if (!deployed) {
        await labReset(lab);
        const cleanup = new Cleanup();
        deployed = { cleanup, projects: {} as Projects };
        deployed.projects = await setUp(lab, cleanup, programs);
      }
      say(`round ${round.number}: ${describe(round)}`);
      const done = await runRound(lab, deployed.projects, round, say).catch((error: Error): RoundReport => ({
        round,
        seconds: 0,
        injected: [],
        codes: { a: -1, b: -1 },
        wrong: [`the round was aborted: ${error.stack ?? error.message}`],
        outputs: [],
      }));
      report(done);
      if (done.wrong.length > 0) await end();
      programs = programsAfter(round);
    }
  } finally {
    await end();
  }
}

/**
 * A fault can last until the command ends. The command then waits for a start and for a stop as long as the provider
 * allows, 300 s each, before it fails. It gets another 120 s for its other work, and then counts as hanging.
 */
const secondsUnderFaults = 2 * 300 + 120;

/** Runs the command of the Pulumi CLI that a round calls `verb`. */
const run = (project: Project, verb: Verb, onStart: (pid: number) => void): Promise<Outcome> => {
  const settings = { onStart, timeoutSeconds: secondsUnderFaults };
  if (verb === "refreshed up") return project.up(["--refresh"], settings);
  return project[verb]([], settings);
};

/**
 * Runs the `up` after the faults. After an interrupted or failed delete, Pulumi's state may have resources that are
 * gone or stopped. A plain `up` does not read unchanged resources, so this refreshes if the output asks for it.
 *
 * @param before the output of the command that ran under the faults
 */
async function upAgain(project: Project, before: string): Promise<Outcome> {
  if (/"pulumi up --refresh" to start the resources that are still declared/.test(before))
    return project.up(["--refresh"]);
  const outcome = await project.up();
  return /, interrupted while deleting/.test(outcome.output) ? project.up(["--refresh"]) : outcome;
}

async function runRound(lab: Lab, projects: Projects, round: Round, say: (line: string) => void): Promise<RoundReport> {
  const started = Date.now();
  const after = programsAfter(round);
  const wrong = await changeAccess(lab, Object.values(projects), round.number);
  const outputs: string[] = [];
  await makeByHand(lab, round);
  for (const stack of stackNames) projects[stack].writeProgram(sourceFor(stack, after));
  const foreign = await foreignConfiguration(lab);
  const constraints = await watchConstraints(lab, round);

  const { outcomes, injected } = await underFaults(lab, projects, round, say);
  const killed = (stack: StackName): boolean =>
    round.faults.some(
      (fault, index) =>
        injected[index] !== undefined && fault.stack === stack && ["kill CLI", "kill provider"].includes(fault.kind),
    );
  for (const stack of stackNames) {
    outputs.push(formatOutcome(`${stack} under faults`, outcomes[stack]));
    wrong.push(...checkFailureOutput(outcomes[stack], killed(stack)));
  }
  await repair(lab, round.faults);
  // A node that has booted has lost its second address.
  await replaceAddresses(lab, round.number);
  await constraints.repaired(
    round.faults.some(({ kind }, index) => injected[index] !== undefined && mayCauseFailover(kind)),
  );
  // A CLI that was killed leaves its lock.
  for (const stack of stackNames)
    if (killed(stack)) await projects[stack].pulumi(["cancel", "--yes", "--stack", "test"]);

  const both = (before: (stack: StackName) => string): Promise<[StackName, Outcome][]> =>
    Promise.all(
      stackNames.map(async (stack): Promise<[StackName, Outcome]> => [
        stack,
        await upAgain(projects[stack], before(stack)),
      ]),
    );
  say("  faults repaired; running up again");
  for (const [stack, outcome] of await both((one) => outcomes[one].output)) {
    outputs.push(formatOutcome(`${stack}, the next up`, outcome));
    if (outcome.code !== 0) wrong.push(`${stack}: the next up fails`);
    wrong.push(...checkFailureOutput(outcome, false));
  }
  for (const [stack, outcome] of await both(() => "")) {
    outputs.push(formatOutcome(`${stack}, the second up`, outcome));
    wrong.push(...checkChangeOutput(outcome).map((line) => `${stack}: ${line}`));
  }
  wrong.push(
    ...(await placement(lab, after)),
    ...(await constraints.finish()),
    ...(await enabledUnits(lab, after)),
    ...(await verify(lab)),
    ...(await marks(lab)),
    ...(await leftovers(lab)),
  );
  const now = await foreignConfiguration(lab);
  if (now !== foreign) wrong.push(`the unrelated configuration has changed:\n${differenceOf(foreign, now)}`);
  for (const stack of stackNames)
    for (const line of await leftProviders(projects[stack])) wrong.push(`${stack}: ${line}`);
  const seconds = (Date.now() - started) / 1000;
  const codes = { a: outcomes.a.code, b: outcomes.b.code };
  return { round, seconds, injected, codes, wrong, outputs };
}

/** Creates the resources that the round adopts, and enables unused units as an installation would. */
async function makeByHand(lab: Lab, round: Round): Promise<void> {
  const node = lab.nodes[0]!.name;
  await makeResources(
    lab,
    stackNames.flatMap((stack) => round.stacks[stack].handmade),
  );
  if (!round.unitsAsInstalled) return;
  // These are the units that no cluster resource uses.
  const text = await execOnNode(lab, node, ["cibadmin", "--query"]);
  const free = allUnits().filter((unit) => !text.stdout.includes(`type="${unit}"`));
  await onEveryNode(lab, `systemctl enable --now --quiet ${free.join(" ")}`);
}

async function underFaults(
  lab: Lab,
  projects: Projects,
  round: Round,
  say: (line: string) => void,
): Promise<{ outcomes: Record<StackName, Outcome>; injected: (string | undefined)[] }> {
  const pids: Record<StackName, number> = { a: 0, b: 0 };
  const injected: (string | undefined)[] = round.faults.map(() => undefined);
  const begun = round.faults.map(() => false);
  const working: Promise<unknown>[] = [];
  let isOver = false;

  const inject = async (fault: PlannedFault, index: number): Promise<void> => {
    if (isOver || begun[index]) return;
    begun[index] = true;
    const context = faultContextOf(lab, fault, pids[fault.stack]);
    injected[index] = await faults[fault.kind].inject(context);
    say(`  ${fault.kind}: ${injected[index] ?? "no target"}`);
    if (fault.seconds === undefined) return;
    await sleep(fault.seconds * 1000);
    await faults[fault.kind].repair?.(context);
  };
  const begin = (fault: PlannedFault, index: number): void => {
    working.push(inject(fault, index).catch((error: Error) => say(`  ${fault.kind} failed: ${error.message}`)));
  };
  const timers = round.faults.map((fault, index) => {
    const { moment } = fault;
    return "seconds" in moment ? setTimeout(() => begin(fault, index), moment.seconds * 1000) : undefined;
  });
  const onStep = (step: Step): void => {
    for (const [index, fault] of round.faults.entries())
      if ("step" in fault.moment && fault.moment.step === step) begin(fault, index);
  };
  const outcomes = await watched(lab, await changesIn(lab), onStep, async () => {
    const all = await Promise.all(
      stackNames.map(
        async (stack) =>
          [stack, await run(projects[stack], round.stacks[stack].verb, (pid) => (pids[stack] = pid))] as const,
      ),
    );
    return Object.fromEntries(all) as Record<StackName, Outcome>;
  });
  isOver = true;
  for (const timer of timers) clearTimeout(timer);
  await Promise.all(working);
  return { outcomes, injected };
}

function formatOutcome(what: string, { code, seconds, output }: Outcome): string {
  return `--- ${what}: code ${code}, ${seconds.toFixed(1)} s\n${output}`;
}

/** Returns the removed and the added lines. */
function differenceOf(before: string, now: string): string {
  const [old, current] = [before.split("\n"), now.split("\n")];
  return [
    ...old.filter((line) => !current.includes(line)).map((line) => `- ${line}`),
    ...current.filter((line) => !old.includes(line)).map((line) => `+ ${line}`),
  ].join("\n");
}
