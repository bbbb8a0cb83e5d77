/** The delivery rounds of the mail soak: planned moves and faults under load, judged by the clients and by a relay. */
import { labReset, type Lab } from "../../../lab";
import { makeProject, succeeded, type Project } from "../../../harness/cluster";
import { addressNode, handIn, otherNodes, program } from "../../../harness/postfix/stack";
import type { Standby } from "../../../harness/postfix/standby";
import type { SoakOptions } from "../../arguments";
import { Cleanup } from "../../chaos/run";
import { ignoreHostLoad, makeSticky } from "../../../harness/intake/stack";
import { Random } from "../../../harness/random";
import { events, type DeliveryEvent, type Scene } from "../../../harness/delivery/events";
import { describeLoad, underLoad } from "../../../harness/delivery/load";
import { deliveryInputs, recipient } from "../../../harness/delivery/stack";
import { startSendingPostfix } from "../../../harness/delivery/sendingPostfix";
import {
  afterEvent,
  afterRound,
  beforeEvent,
  describeDifferences,
  drawDifferences,
  isObstacle,
  lateRecipients,
  mailboxOf,
  repair,
} from "./differences";
import { awaitArrival, awaitArrivalOrReport, type Verdict } from "./judge";
import { startSelectiveRelay } from "../../../harness/mail/selectiveRelay";

type Log = (line: string) => void;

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
    await ignoreHostLoad(lab);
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
  const totals = { failed: 0, accepted: 0, reported: 0, missing: 0, errors: 0 };
  for (let number = from; number < from + rounds; number += 1) {
    const event = drawEvent(seed, standby, number);
    say(`round ${number}: ${event.name}`);
    const { accepted, reported, missing, errors } = await runRound(
      project,
      standby,
      event,
      new Random(seed, standby, number),
      say,
    );
    totals.accepted += accepted;
    totals.reported += reported;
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
      `${totals.accepted - totals.missing} of ${totals.accepted} accepted messages arrived, ` +
      `${totals.reported} after they were queued and reported (seed ${seed}, ${lab.suite}, ${standby})`,
  );
  return totals.failed === 0;
}

async function runRound(
  project: Project,
  standby: Standby,
  event: DeliveryEvent,
  random: Random,
  say: Log,
): Promise<Record<"accepted" | "reported" | "missing" | "errors", number>> {
  const { lab } = project;
  const began = Date.now();
  const differences = drawDifferences(random, standby);
  say(`  ${describeDifferences(differences)}`);
  const relay = startSelectiveRelay(lab);
  try {
    await beforeEvent(lab, relay, differences);
    const node = await addressNode(lab);
    const { accepted, errors } = await sendThrough(event, { lab, project, standby, node, relay, random, say });
    const passive = otherNodes(lab, await addressNode(lab))[0]!;
    await afterEvent(lab, relay, differences, passive);
    const mail = { lab, relay, mailbox: mailboxOf(differences), accepted };
    const { reported, wrong, check }: Verdict = isObstacle(differences)
      ? await awaitArrivalOrReport(mail, passive)
      : { reported: 0, wrong: await awaitArrival(mail) };
    if (check) say(`  ${reported} are queued on ${passive} and reported: ${check}`);
    await repair(lab, relay, differences);
    const missing = wrong.length > 0 ? wrong : await awaitArrival(mail);
    const fault = wrong.length > 0 ? "are lost, hidden or left waiting" : "have not arrived after the repair";
    await afterRound(lab, differences);
    const arrival = missing.length > 0 ? `${missing.length} ${fault}, such as ${missing[0]!}` : "all arrived";
    say(`  ${arrival}; the round took ${Math.ceil((Date.now() - began) / 1000)} s`);
    return { accepted: accepted.length, reported, missing: missing.length, errors };
  } finally {
    await relay.stop();
  }
}

/** Runs the event while all senders are at work. Only the errors in a planned event count. */
async function sendThrough(
  event: DeliveryEvent,
  scene: Omit<Scene, "load">,
): Promise<{ accepted: string[]; errors: number }> {
  const { lab, node, say } = scene;
  // With these, the passive node has mail also after an event that moves nothing.
  const handedIn = await Promise.all(lateRecipients.map((one) => handIn(lab, otherNodes(lab, node)[0]!, one)));
  const sender = startSendingPostfix(lab, { recipients: [...lateRecipients, recipient], connections: 5, backlog: 15 });
  try {
    const summary = await underLoad(lab, { recipient, seconds: [1, 3] }, async (load) => {
      await sender.reuses();
      await event.run({ ...scene, load });
    });
    if (event.isPlanned) await sender.finish();
    const { accepted, failures } = sender.outcome();
    say(
      `  clients: ${describeLoad(summary)}; Postfix: ${accepted.length} sent, ${failures.length} deferred or bounced`,
    );
    if (event.isPlanned) for (const error of new Set([...summary.errors, ...failures])) say(`  a sender saw ${error}`);
    return {
      accepted: [...handedIn, ...summary.accepted, ...accepted],
      errors: event.isPlanned ? summary.refused + summary.broken + failures.length : 0,
    };
  } finally {
    await sender.stop();
  }
}
