/** The checks of a chaos round on the resources with constraints. */
import type { Lab } from "../../lab";
import { differencesFrom, runningInstances, setTickets, watchLogs } from "../constraints/cluster";
import { onlyDeletes } from "../constraints/evolve";
import { violations, type Run } from "../constraints/invariant";
import { readLogs } from "../constraints/log";
import { emptyProgram } from "../constraints/program";
import { describePrograms, describeViolation } from "../constraints/report";
import { settled } from "../preview/manualChanges";
import { settles } from "./check";
import type { Round } from "./plan";

export interface ConstraintChecks {
  /** To be called when the faults are repaired, before the next `up`. */
  repaired(hasFault: boolean): Promise<void>;
  /** To be called at the end of the round. Returns the problems. */
  finish(): Promise<string[]>;
}

/** Sets the tickets of the round, and begins to watch Pacemaker's logs. */
export async function watchConstraints(lab: Lab, round: Round): Promise<ConstraintChecks> {
  const { before, deployment, operations } = round.constrained;
  const { program, tickets } = deployment;
  if (tickets.join() !== before.tickets.join()) {
    await setTickets(lab, tickets);
    await settled(lab);
  }
  const isDestroy = round.stacks.a.verb === "destroy";
  let logs = await watchLogs(lab);
  let run: Run = {
    old: before.program,
    next: isDestroy ? emptyProgram() : program,
    runningBefore: await runningInstances(lab),
    onlyDeletes: onlyDeletes(operations),
    hasFault: false,
  };
  const wrong: string[] = [];
  const judge = async (): Promise<void> => {
    const found = violations(run, readLogs(await logs()));
    wrong.push(...found.map(describeViolation));
  };
  return {
    async repaired(hasFault) {
      run = { ...run, hasFault };
      // The next up completes an interrupted update, so the two are one run. After a destroy it is a run of its own.
      if (isDestroy) {
        await judge();
        logs = await watchLogs(lab);
        run = { ...run, next: program, onlyDeletes: false };
      }
    },
    async finish() {
      const differences = await settles(() => differencesFrom(lab, deployment), 30);
      await judge();
      wrong.push(...differences);
      if (wrong.length === 0) return [];
      const next = isDestroy ? emptyProgram() : program;
      return [...wrong, describePrograms(before.program, next, tickets)];
    },
  };
}
