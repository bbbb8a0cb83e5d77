/** The mail soak: random faults and harmless conditions, checked by a remote client. */
import { labReset, type Lab } from "../../lab";
import { makeProject, succeeded } from "../../tests/cluster/harness";
import type { SoakOptions, Standby } from "../arguments";
import { Cleanup } from "../chaos/run";
import { emptyMailboxes, takeCensus } from "../mail/census";
import { judge } from "../mail/ledger";
import { postfixResources } from "../mail/run";
import { startSender } from "../mail/sender";
import { configureDovecot, installPostgrey, installRspamd, installTable, mountSmallQueue } from "./nodes";
import { drawRound } from "./plan";
import { RoundRunner } from "./round";
import { makeSticky, restore, soakProgram } from "./stack";

type Log = (line: string) => void;

/** Returns the exit code. */
export async function intakeRounds(lab: Lab, options: SoakOptions, say: Log): Promise<number> {
  if (lab.nodes.length !== 2) throw new Error("The mail soak needs a lab of two nodes.");
  let code = 0;
  for (const standby of options.standbys) {
    const cleanup = new Cleanup();
    say(`${lab.suite}, ${standby}, seed ${options.seed}`);
    for (const prepare of [
      labReset,
      installPostgrey,
      installRspamd,
      configureDovecot,
      installTable,
      mountSmallQueue,
      emptyMailboxes,
      makeSticky,
    ])
      await prepare(lab);
    if (!(await runRounds(lab, standby, options, cleanup, say).finally(() => cleanup.run()))) code = 1;
  }
  return code;
}

/** Returns whether all checks have passed. */
async function runRounds(
  lab: Lab,
  standby: Standby,
  { seed, from, rounds }: SoakOptions,
  cleanup: Cleanup,
  say: Log,
): Promise<boolean> {
  const project = await makeProject(cleanup.context, lab, { program: soakProgram(standby) });
  succeeded(await project.up([], { timeoutSeconds: 600 }));
  await restore(lab, standby);
  const sender = startSender(lab, `${standby}-${Date.now().toString(36)}`, undefined, 2000);
  cleanup.context.after(() => sender.finish());
  const runners: RoundRunner[] = [];
  for (let number = from; number < from + rounds; number += 1) {
    const round = drawRound(seed, standby, number);
    say(`round ${number}: ${round.condition.name} (${round.place} node)`);
    const current = new RoundRunner(project, standby, round, say);
    runners.push(current);
    await current.run();
    for (const line of current.wrong) say(`  FAILED: ${line}`);
    if (current.wrong.length > 0)
      say(
        `  to repeat: npm run soak -- mail --only intake --suite ${lab.suite} --standby ${standby} --seed ${seed} --from ${number} --rounds 1`,
      );
  }
  const messages = [...(await sender.finish()), ...runners.flatMap(({ accepted }) => accepted)];
  const verdict = judge(messages, await takeCensus(lab, postfixResources[standby]));
  for (const line of verdict.wrong) console.log(line);
  const failed = runners.filter(({ wrong }) => wrong.length > 0).length;
  const comparisons = runners.reduce((sum, round) => sum + round.comparisons, 0);
  console.log(
    `${rounds - failed} rounds passed, ${failed} failed, with ${comparisons} comparisons; ${verdict.accepted} messages were ` +
      `accepted, ${verdict.wrong.length} are lost or wrong (seed ${seed}, ${lab.suite}, ${standby})`,
  );
  return failed === 0 && verdict.wrong.length === 0;
}
