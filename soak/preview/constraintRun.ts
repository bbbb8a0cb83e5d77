/** One round of the preview soak on a program with constraints. */
import type { Lab } from "../../lab";
import type { Project } from "../../harness/cluster/project";
import { differencesFrom, runningInstances, setTickets, watchLogs } from "../constraints/cluster";
import { onlyDeletes } from "../constraints/evolve";
import { violations } from "../constraints/invariant";
import { readLogs } from "../constraints/log";
import { describePrograms, describeViolation } from "../constraints/report";
import { sourceOf } from "../constraints/source";
import type { ConstraintRound } from "./constraintPlan";
import { settled } from "./manualChanges";
import { predictedByInstance, happenedByInstance } from "./instances";
import { judge } from "./verdict";
import type { PreviewReport } from "./report";
import { preview, warningsIn } from "./project";

export async function runConstraintRound(lab: Lab, project: Project, round: ConstraintRound): Promise<PreviewReport> {
  const { number, operations, before, deployment } = round;
  const { program, tickets } = deployment;
  if (tickets.join() !== before.tickets.join()) {
    await setTickets(lab, tickets);
    await settled(lab);
  }
  // The preview of a destroy is that of the empty program.
  project.writeProgram(sourceOf(program));
  const logs = await watchLogs(lab);
  const runningBefore = await runningInstances(lab);
  const printed = await preview(project);
  const { code, output } = await project[round.verb]();
  await settled(lab);
  const log = await logs();
  const history = readLogs(log);
  const run = {
    old: before.program,
    next: program,
    runningBefore,
    onlyDeletes: onlyDeletes(operations),
    hasFault: false,
  };
  const failed = code !== 0;
  const broken = failed
    ? ["the update failed, although Pacemaker can place the program"]
    : await differencesFrom(lab, deployment);
  const wrong = [...violations(run, history).map(describeViolation), ...broken];
  const comparison = {
    predicted: predictedByInstance(printed),
    happened: happenedByInstance(runningBefore, await runningInstances(lab), history.actions),
    warned: warningsIn(printed),
  };
  // The preview cannot know the promotion scores that an agent sets when it starts: see docs/internals/previews.md.
  const isBlindSpot =
    !failed &&
    history.actions.some(({ task }) => task === "promote") &&
    [...before.program.constraints, ...program.constraints].some((one) =>
      one.kind === "order" ? one.firstAction === "promote" : one.kind === "colocation" && one.withRole === "Promoted",
    );
  const verdict = judge({ ...comparison, failed });
  return {
    round: { number, operations, manualChanges: [] },
    ...comparison,
    verdict: verdict === "differs" && isBlindSpot ? "blind spot" : verdict,
    wrong,
    isBroken: broken.length > 0,
    programs: describePrograms(before.program, program, tickets),
    log,
    ...(failed ? { output } : {}),
  };
}
