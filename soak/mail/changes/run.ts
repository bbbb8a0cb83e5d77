/** The mail soak's rounds of changes: settings that only work together change under numbered mail. */
import { makeProject, succeeded } from "../../../harness/cluster";
import { InProcessHost } from "../../../harness/cluster/inProcess";
import { installPackage } from "../../../harness/cluster/packages";
import { awaitResources, ignoreHostLoad } from "../../../harness/intake/stack";
import { labReset, type Lab } from "../../../lab";
import type { SoakOptions } from "../../arguments";
import { Cleanup } from "../../chaos/run";
import { describeRound, drawRounds, type Round } from "./plan";
import { programOf } from "./program";
import { runRound } from "./round";

type Log = (line: string) => void;

/** Returns the exit code. */
export async function changeRounds(lab: Lab, options: SoakOptions, say: Log): Promise<number> {
  say(`changes: ${lab.suite}, seed ${options.seed}`);
  await labReset(lab);
  await ignoreHostLoad(lab);
  await Promise.all(lab.nodes.map(({ name }) => installPackage(lab, name, "libsasl2-modules", ":")));
  const cleanup = new Cleanup();
  return runRounds(lab, options, cleanup, say).finally(() => cleanup.run());
}

async function runRounds(lab: Lab, options: SoakOptions, cleanup: Cleanup, say: Log): Promise<number> {
  const { seed, from, rounds, standbys } = options;
  const inProcess = new InProcessHost(lab, { keepsConnections: false });
  cleanup.context.after(() => inProcess.stop());
  const project = await makeProject(cleanup.context, { ...lab, inProcess }, { program: "" });
  const totals = { failed: 0, accepted: 0, missing: 0 };
  /** The standby of the last round, if that has passed, and so has left the configuration for the next one. */
  let deployed: Round["standby"] | undefined;
  for (const round of drawRounds(seed, from + rounds - 1, standbys).slice(from - 1)) {
    if (deployed !== round.standby) {
      project.writeProgram(programOf(lab, round.standby, round.before));
      succeeded(await project.up([], { timeoutSeconds: 600 }));
      await awaitResources(lab);
    }
    say(`round ${round.number}: ${describeRound(round)}`);
    const { accepted, missing, wrong } = await runRound(project, round, say);
    say(`  ${accepted - missing} of ${accepted} accepted messages arrived`);
    totals.accepted += accepted;
    totals.missing += missing;
    deployed = wrong.length === 0 ? round.standby : undefined;
    if (wrong.length === 0) continue;
    totals.failed += 1;
    for (const line of wrong) console.log(`          ${line}`);
    say(
      `  FAILED. To repeat: npm run soak -- mail --only changes --suite ${lab.suite} --standby ${round.standby} --seed ${seed} --from ${round.number} --rounds 1`,
    );
  }
  console.log(
    `changes: ${rounds - totals.failed} rounds passed, ${totals.failed} failed; ` +
      `${totals.accepted - totals.missing} of ${totals.accepted} accepted messages arrived (seed ${seed}, ${lab.suite})`,
  );
  return totals.failed === 0 ? 0 : 1;
}
