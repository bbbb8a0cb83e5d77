/** The mail soak's rounds of refusals: next hops that refuse a node, a login or a recipient, and blips of a link. */
import { makeProject, succeeded } from "../../../harness/cluster";
import { InProcessHost } from "../../../harness/cluster/inProcess";
import { installPackage } from "../../../harness/cluster/packages";
import { awaitResources, ignoreHostLoad } from "../../../harness/intake/stack";
import { labReset, type Lab } from "../../../lab";
import { addServiceNetwork } from "../../../lab/serviceNetwork";
import type { SoakOptions } from "../../arguments";
import { Cleanup } from "../../chaos/run";
import { programOf, startHops } from "./hops";
import { startNetworkd } from "./networkd";
import { describeRound, drawRound, type Round } from "./plan";
import { runRound } from "./round";

type Log = (line: string) => void;

/** Returns the exit code. */
export async function refusalRounds(lab: Lab, options: SoakOptions, say: Log): Promise<number> {
  say(`refusals: ${lab.suite}, seed ${options.seed}`);
  await labReset(lab);
  await ignoreHostLoad(lab);
  await Promise.all(lab.nodes.map(({ name }) => installPackage(lab, name, "libsasl2-modules", ":")));
  const cleanup = new Cleanup();
  return runRounds(await addServiceNetwork(lab), options, cleanup, say).finally(() => cleanup.run());
}

async function runRounds(lab: Lab, options: SoakOptions, cleanup: Cleanup, say: Log): Promise<number> {
  const { seed, from, rounds, standbys } = options;
  cleanup.context.after(await startNetworkd(lab));
  const hops = startHops(lab);
  cleanup.context.after(() => hops.stop());
  await hops.apply([]);
  const inProcess = new InProcessHost(lab, { keepsConnections: false });
  cleanup.context.after(() => inProcess.stop());
  const project = await makeProject(cleanup.context, { ...lab, inProcess }, { program: "" });
  const totals = { failed: 0, accepted: 0, delivered: 0, returned: 0 };
  const summary = ({ accepted, delivered, returned }: Omit<typeof totals, "failed">): string =>
    `of ${accepted} accepted messages, ${delivered} were delivered and ${returned} returned for their recipient`;
  let deployed: Round["standby"] | undefined;
  for (let number = from; number < from + rounds; number += 1) {
    const round = drawRound(seed, number, standbys);
    if (deployed !== round.standby) {
      project.writeProgram(programOf(round.standby));
      succeeded(await project.up([], { timeoutSeconds: 600 }));
      await awaitResources(lab);
      deployed = round.standby;
    }
    say(`round ${number}: ${describeRound(round)}`);
    const verdict = await runRound(lab, hops, round);
    say(`  ${summary(verdict)}; the hops refused a node or a login ${verdict.refusals} times`);
    for (const count of ["accepted", "delivered", "returned"] as const) totals[count] += verdict[count];
    if (verdict.wrong.length === 0) continue;
    totals.failed += 1;
    for (const line of verdict.wrong) console.log(`          ${line}`);
    say(
      `  FAILED. To repeat: npm run soak -- mail --only refusals --suite ${lab.suite} --standby ${round.standby} --seed ${seed} --from ${number} --rounds 1`,
    );
  }
  console.log(
    `refusals: ${rounds - totals.failed} rounds passed, ${totals.failed} failed; ${summary(totals)} (seed ${seed}, ${lab.suite})`,
  );
  return totals.failed === 0 ? 0 : 1;
}
