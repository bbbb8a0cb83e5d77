/** The network rounds of the mail soak: a part of the service network fails for some time, and is repaired. */
import assert from "node:assert/strict";
import { makeProject, onEveryNode, succeeded } from "../../../harness/cluster";
import { underLoad } from "../../../harness/delivery/load";
import { recipient } from "../../../harness/delivery/stack";
import { hungPostfix } from "../../../harness/intake/conditions";
import { ignoreHostLoad, restore } from "../../../harness/intake/stack";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { dualStackProgram } from "../../../harness/network/stack";
import type { Standby } from "../../../harness/postfix/standby";
import { Random } from "../../../harness/random";
import { labReset, type Lab, type Log } from "../../../lab";
import { addServiceNetwork, defaultRouting } from "../../../lab/serviceNetwork";
import type { SoakOptions } from "../../arguments";
import { Cleanup } from "../../chaos/run";
import { Clients } from "./judge";
import { awaitWell, runRound } from "./round";
import { applyRouting } from "./routing";

/** Returns the exit code. */
export async function networkRounds(plainLab: Lab, options: SoakOptions, say: Log): Promise<number> {
  let failed = 0;
  for (const standby of options.standbys) {
    const cleanup = new Cleanup();
    say(`network: ${plainLab.suite}, ${standby}, seed ${options.seed}`);
    await labReset(plainLab);
    await ignoreHostLoad(plainLab);
    const lab = await addServiceNetwork(plainLab);
    failed += await runRounds(lab, standby, options, cleanup, say).finally(() => cleanup.run());
  }
  return failed > 0 ? 1 : 0;
}

/** Returns how many rounds have failed. */
async function runRounds(
  lab: Lab,
  standby: Standby,
  { seed, from, rounds }: SoakOptions,
  cleanup: Cleanup,
  say: Log,
): Promise<number> {
  const project = await makeProject(cleanup.context, lab, { program: dualStackProgram(standby) });
  succeeded(await project.up([], { timeoutSeconds: 600 }));
  const clients = new Clients(lab);
  const relay = await startRelay(lab);
  cleanup.context.after(() => Promise.all([clients.stop(), relay.stop()]));
  await awaitWell(lab, clients, Date.now());
  let failed = 0;
  for (let number = from; number < from + rounds; number += 1) {
    const random = new Random(seed, standby, "network", number);
    say(`round ${number}`);
    try {
      await runRound({ lab, standby, clients, random, say });
      const { accepted, errors } = await underLoad(lab, { recipient, seconds: [0.5, 0.5] }, () => Promise.resolve());
      assert.deepEqual([...errors, ...(await missingAfter(relay, accepted, 60_000))], []);
    } catch (error) {
      failed += 1;
      say(`  FAILED: ${(error as Error).message}`);
      say(
        `  To repeat: npm run soak -- mail --only network --suite ${lab.suite} --standby ${standby} --seed ${seed} --from ${number} --rounds 1`,
      );
      await applyRouting(lab, defaultRouting);
      await onEveryNode(lab, hungPostfix.undo);
      await restore(lab, standby);
    }
  }
  // A reset of the lab would leave a route on eth0.
  await applyRouting(lab, defaultRouting);
  console.log(`network: ${rounds - failed} rounds passed, ${failed} failed (seed ${seed}, ${lab.suite}, ${standby})`);
  return failed;
}
