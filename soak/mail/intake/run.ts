/** The intake rounds of the mail soak: composed configurations and their faults, judged by remote clients. */
import { labReset, type Lab } from "../../../lab";
import { makeProject, onEveryNode, succeeded } from "../../../harness/cluster";
import type { Standby } from "../../../harness/postfix/standby";
import type { SoakOptions } from "../../arguments";
import { Cleanup } from "../../chaos/run";
import { keepBase, useNameServer } from "../../../harness/intake/configure";
import { engines, installDatabase } from "../../../harness/intake/databases";
import { undoFaults } from "./faults";
import { addClientAddresses } from "../../../harness/intake/network";
import { mountSmallQueue } from "../../../harness/intake/nodes";
import { drawRound, type Round } from "./plan";
import { RoundRunner, type RoundResult } from "./round";
import { allServers, installSmallServers, stopServers } from "../../../harness/intake/servers";
import { ignoreHostLoad, makeSticky, soakProgram } from "../../../harness/intake/stack";

type Log = (line: string) => void;

/** Returns the exit code. */
export async function intakeRounds(lab: Lab, options: SoakOptions, say: Log): Promise<number> {
  if (lab.nodes.length !== 2) throw new Error("The mail soak needs a lab of two nodes.");
  const { seed, from } = options;
  const rounds = Array.from({ length: options.rounds }, (_, index) => drawRound(seed, from + index));
  let code = 0;
  for (const standby of options.standbys) {
    const cleanup = new Cleanup();
    say(`intake: ${lab.suite}, ${standby}, seed ${seed}`);
    try {
      await prepareNodes(lab, rounds);
      const project = await makeProject(cleanup.context, lab, { program: soakProgram(standby) });
      succeeded(await project.up([], { timeoutSeconds: 600 }));
      await keepBase(lab);
      const results = await runRounds(lab, standby, rounds, say);
      console.log(`${summarize(rounds, results)} (seed ${seed}, ${lab.suite}, ${standby})`);
      if (results.some(({ failures }) => failures.length > 0)) code = 1;
    } finally {
      await cleanup.run();
    }
  }
  return code;
}

/** Also removes what an earlier run has left in the lab. */
async function prepareNodes(lab: Lab, rounds: readonly Round[]): Promise<void> {
  await undoFaults(lab);
  await onEveryNode(lab, useNameServer());
  await labReset(lab);
  await stopServers(lab, allServers);
  await addClientAddresses(lab);
  await installSmallServers(lab);
  const kinds = rounds.flatMap(({ configuration }) => configuration.servers.map(({ kind }) => kind));
  for (const engine of engines) if (kinds.includes(engine)) await installDatabase(lab, engine);
  await mountSmallQueue(lab);
  await makeSticky(lab);
  await ignoreHostLoad(lab);
}

async function runRounds(lab: Lab, standby: Standby, rounds: readonly Round[], say: Log): Promise<RoundResult[]> {
  const results: RoundResult[] = [];
  for (const round of rounds) {
    const { seed, number, hasTraffic, place, configuration } = round;
    say(`round ${number}: ${hasTraffic ? "steady" : "no"} traffic, ${place}; ${configuration.features.join(", ")}`);
    const result = await new RoundRunner(lab, standby, round, say).run(results.at(-1)?.disturbed ?? []);
    results.push(result);
    if (result.miss) say(`  allowed miss: refused ${result.miss}`);
    for (const failure of result.failures) say(`  FAILED: ${failure}`);
    if (result.failures.length > 0)
      say(
        `  to repeat: npm run soak -- mail --only intake --suite ${lab.suite} --standby ${standby} --seed ${seed} --from ${number} --rounds 1`,
      );
  }
  return results;
}

function summarize(rounds: readonly Round[], results: readonly RoundResult[]): string {
  const failed = rounds.filter((_, index) => results[index]!.failures.length > 0).map(({ number }) => number);
  const misses = results.flatMap(({ miss }) => miss ?? []);
  const kinds = [...new Set(misses)].map((kind) => `${misses.filter((miss) => miss === kind).length} ${kind}`);
  return [
    `intake: ${rounds.length - failed.length} rounds passed, ${failed.length} failed${failed.length > 0 ? `: ${failed.join(", ")}` : ""}`,
    `all mail was refused in ${results.filter(({ wasRefused }) => wasRefused).length}`,
    `allowed misses without traffic: ${kinds.join(", ") || "none"}`,
    `${results.reduce((sum, { accepted }) => sum + accepted, 0)} messages were accepted`,
    `clients provoked ${results.reduce((sum, { provoked }) => sum + provoked, 0)} faults`,
  ].join("; ");
}
