/** The delivery rounds of the mail soak: planned moves and faults under load, judged by the clients and by a relay. */
import { labReset, type Lab } from "../../../lab";
import { makeProject, succeeded, type Project } from "../../../harness/cluster";
import { addressNode, program } from "../../../harness/postfix/stack";
import type { Standby } from "../../../harness/postfix/standby";
import type { SoakOptions } from "../../arguments";
import { Cleanup } from "../../chaos/run";
import { makeSticky } from "../../../harness/intake/stack";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { Random } from "../../../harness/random";
import { events, type DeliveryEvent } from "../../../harness/delivery/events";
import { describeLoad, underLoad } from "../../../harness/delivery/load";
import { deliveryInputs, recipient } from "../../../harness/delivery/stack";

type Log = (line: string) => void;

/** How long after the end of an event its mail may take. */
const deliveryMs = 120_000;

/** The events are shuffled, and each occurs once before any is repeated. */
export function drawEvent(seed: number, standby: Standby, number: number): DeliveryEvent {
  const deck = new Random(seed, standby, "events", Math.floor((number - 1) / events.length)).shuffle(events);
  return deck[(number - 1) % events.length]!;
}

/** Returns the exit code. */
export async function deliveryRounds(lab: Lab, options: SoakOptions, say: Log): Promise<number> {
  let code = 0;
  for (const standby of options.standbys) {
    const cleanup = new Cleanup();
    say(`delivery: ${lab.suite}, ${standby}, seed ${options.seed}`);
    await labReset(lab);
    await makeSticky(lab);
    if (!(await runRounds(lab, standby, options, cleanup, say).finally(() => cleanup.run()))) code = 1;
  }
  return code;
}

/** Returns whether all rounds have passed. */
async function runRounds(
  lab: Lab,
  standby: Standby,
  { seed, from, rounds }: SoakOptions,
  cleanup: Cleanup,
  say: Log,
): Promise<boolean> {
  const project = await makeProject(cleanup.context, lab, { program: program(deliveryInputs(standby)) });
  succeeded(await project.up([], { timeoutSeconds: 600 }));
  const totals = { failed: 0, accepted: 0, missing: 0, errors: 0 };
  for (let number = from; number < from + rounds; number += 1) {
    const event = drawEvent(seed, standby, number);
    say(`round ${number}: ${event.name}`);
    const { accepted, missing, errors } = await runRound(
      project,
      standby,
      event,
      new Random(seed, standby, number),
      say,
    );
    totals.accepted += accepted;
    totals.missing += missing;
    totals.errors += errors;
    if (missing + errors === 0) continue;
    totals.failed += 1;
    say(
      `  FAILED. To repeat: npm run soak -- mail --only delivery --suite ${lab.suite} --standby ${standby} --seed ${seed} --from ${number} --rounds 1`,
    );
  }
  console.log(
    `delivery: ${rounds - totals.failed} rounds passed, ${totals.failed} failed; ${totals.errors} errors in planned moves; ` +
      `${totals.accepted - totals.missing} of ${totals.accepted} accepted messages arrived (seed ${seed}, ${lab.suite}, ${standby})`,
  );
  return totals.failed === 0;
}

async function runRound(
  project: Project,
  standby: Standby,
  event: DeliveryEvent,
  random: Random,
  say: Log,
): Promise<Record<"accepted" | "missing" | "errors", number>> {
  const { lab } = project;
  const node = await addressNode(lab);
  const relay = await startRelay(lab);
  try {
    let ended = Date.now();
    const summary = await underLoad(lab, { recipient, seconds: [1, 3] }, async (load) => {
      await event.run({ lab, project, standby, node, load, relay, random, say });
      ended = Date.now();
    });
    const missing = await missingAfter(relay, summary.accepted, Math.max(0, ended + deliveryMs - Date.now()));
    const arrival = missing.length > 0 ? `${missing.length} have not arrived` : "all arrived";
    say(`  ${describeLoad(summary)}; ${arrival} within ${Math.ceil((Date.now() - ended) / 1000)} s`);
    if (event.isPlanned) for (const error of summary.errors) say(`  a client saw ${error}`);
    const errors = event.isPlanned ? summary.refused + summary.broken : 0;
    return { accepted: summary.accepted.length, missing: missing.length, errors };
  } finally {
    await relay.stop();
  }
}
