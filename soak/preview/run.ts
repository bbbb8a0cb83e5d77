/** Compares the preview of random changes with what Pacemaker then does. */
import { labReset, type Lab } from "../../lab";
import type { Project } from "../../harness/cluster/project";
import { choices, happenedSince, momentOf } from "../../harness/life/happened";
import { makeUnit } from "../../harness/life/programs";
import { makeResources } from "../chaos/handmade";
import { Cleanup } from "../chaos/run";
import { allUnits, initial, programFor } from "../chaos/stacks";
import { setTickets } from "../constraints/cluster";
import { ticketNames } from "../constraints/generate";
import { sourceOf } from "../constraints/source";
import { constraintRounds, hasConstraints } from "./constraintPlan";
import { runConstraintRound } from "./constraintRun";
import { applyManualChanges, settled, undoManualChanges } from "./manualChanges";
import { judge } from "./verdict";
import { describe, planRound, type PreviewRound } from "./plan";
import { deploy, preview, warningsIn } from "./project";
import type { PreviewReport } from "./report";

export interface PreviewOptions {
  readonly seed: number;
  readonly from: number;
  readonly rounds: number;
}

interface PlannedRound {
  readonly number: number;
  readonly description: string;
  /** Brings an empty cluster to the state before the round. */
  setUp(cleanup: Cleanup): Promise<Project>;
  run(project: Project): Promise<PreviewReport>;
}

function withConstraints(lab: Lab, seed: number, last: number): PlannedRound[] {
  return constraintRounds(seed, last, lab.nodes.length).map((round) => ({
    number: round.number,
    description: round.operations.join(", "),
    async setUp(cleanup) {
      const { program, tickets } = round.before;
      // The round's own change is under test, so nothing is held back while its starting point is made.
      await setTickets(lab, ticketNames);
      const project = await deploy(lab, cleanup, sourceOf(program));
      await setTickets(lab, tickets);
      await settled(lab);
      return project;
    },
    run: (project) => runConstraintRound(lab, project, round),
  }));
}

function withOperator(lab: Lab, seed: number, last: number): PlannedRound[] {
  const rounds: PlannedRound[] = [];
  let state = initial("a");
  for (let number = 1; number <= last; number += 1) {
    if (hasConstraints(number)) continue;
    const source = programFor(state);
    const round = planRound(seed, number, state, lab.nodes.length);
    ({ state } = round);
    rounds.push({
      number,
      description: describe(round),
      async setUp(cleanup) {
        for (const unit of allUnits()) await makeUnit(cleanup.context, lab, unit);
        return deploy(lab, cleanup, source);
      },
      run: (project) => run(lab, project, round),
    });
  }
  return rounds;
}

async function run(lab: Lab, project: Project, round: PreviewRound): Promise<PreviewReport> {
  await makeResources(lab, round.handmade);
  await applyManualChanges(lab, round.manualChanges);
  project.writeProgram(programFor(round.state));
  const before = await momentOf(lab);
  const printed = await preview(project);
  const touched = await happenedSince(lab, before);
  if (touched.length > 0) throw new Error(`the preview changed the cluster: ${touched.join("; ")}`);
  const { code, output } = await project.up();
  await settled(lab);
  const happened = await happenedSince(lab, before);
  const warned = warningsIn(printed);
  const prediction = choices(printed);
  const failed = code !== 0;
  await undoManualChanges(lab, round.manualChanges);
  const verdict = judge({ predicted: prediction, happened, warned, failed });
  return {
    round,
    predicted: prediction,
    happened,
    warned,
    verdict,
    wrong: [],
    isBroken: failed || verdict === "differs",
    ...(failed ? { output } : {}),
  };
}

function abortedRound(number: number, error: Error): PreviewReport {
  return {
    round: { number, operations: [], manualChanges: [] },
    verdict: "differs",
    predicted: [],
    happened: [],
    warned: [],
    wrong: [`the round was aborted: ${error.stack ?? error.message}`],
    isBroken: true,
  };
}

/**
 * Plays the rounds with constraints, and then the others, so that each kind of program is set up once.
 */
export async function previews(
  lab: Lab,
  { seed, from, rounds }: PreviewOptions,
  say: (line: string) => void,
  report: (report: PreviewReport) => void,
): Promise<void> {
  const cleanup = new Cleanup();
  const reset = async (): Promise<void> => {
    await labReset(lab);
    await cleanup.run();
  };
  try {
    for (const plan of [withConstraints, withOperator]) {
      let project: Project | undefined;
      for (const round of plan(lab, seed, from + rounds - 1)) {
        if (round.number < from) continue;
        say(`round ${round.number}: ${round.description}`);
        if (!project) await reset();
        let done: PreviewReport;
        try {
          project ??= await round.setUp(cleanup);
          done = await round.run(project);
        } catch (error) {
          done = abortedRound(round.number, error as Error);
        }
        report(done);
        if (done.isBroken) project = undefined;
      }
    }
  } finally {
    await reset();
  }
}
