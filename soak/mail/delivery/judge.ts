/** Finds each accepted message of a delivery round: with its reader, in a queue, or nowhere. */
import { setTimeout as sleep } from "node:timers/promises";
import { onEveryNode } from "../../../harness/cluster";
import { checkLine } from "../../../harness/commands/command";
import { pollUntil } from "../../../harness/intake/stack";
import type { Relay } from "../../../harness/mail/relay";
import { sh } from "../../../harness/postfix/stack";
import type { Lab } from "../../../lab";

export interface Mail {
  readonly lab: Lab;
  readonly relay: Relay;
  readonly mailbox: string;
  /** The Message-IDs. */
  readonly accepted: readonly string[];
}

/** How long mail may take if nothing is in its way. */
const deliveryMs = 120_000;
/** `explain` reports a relay that does not answer after two minutes. */
const reportMs = 200_000;
/** A report counts only after the drain has had the time to do harm: a backoff, its monitor, and an attempt. */
const exposureMs = 35_000;

const messageIdsIn = (text: string): string[] => [...text.matchAll(/^Message-ID: (\S+)$/gim)].map(([, id]) => id!);

async function notArrived({ lab, relay, mailbox, accepted }: Mail): Promise<string[]> {
  const mailboxes = await onEveryNode(lab, `[ ! -e ${mailbox} ] || cat ${mailbox}`);
  const arrived = new Set([...relay.arrived(), ...Object.values(mailboxes).flatMap(messageIdsIn)]);
  return accepted.filter((id) => !arrived.has(id));
}

/** Reads only headers, so a notice that quotes a message does not count as that message. */
async function queuedOn(lab: Lab, node: string): Promise<string[]> {
  const script =
    "cd /var/spool/postfix; find maildrop incoming active deferred hold -type f -exec postcat -h {} + || :";
  return messageIdsIn(await sh(lab, node, script));
}

/** Waits until all messages have arrived, and returns those that have not within the time. */
export async function awaitArrival(mail: Mail, timeoutMs = deliveryMs): Promise<string[]> {
  await pollUntil(Date.now() + timeoutMs, async () => (await notArrived(mail)).length === 0);
  return notArrived(mail);
}

export interface Verdict {
  /** How many messages are queued on the passive node, and reported. */
  readonly reported: number;
  /** Those that have neither arrived nor are queued there and reported. */
  readonly wrong: readonly string[];
  /** What `explain --check` has said, if it was asked. */
  readonly check?: string;
}

/** Waits until each message has arrived, or is queued on the passive node while `explain --check` reports mail there. */
export async function awaitArrivalOrReport(mail: Mail, passive: string): Promise<Verdict> {
  const deadline = Date.now() + reportMs;
  let left = await awaitArrival(mail, exposureMs);
  while (left.length > 0) {
    const check = await checkLine(mail.lab);
    const isReported = new RegExp(`^[12] .*\\b(mail|messages?)\\b[^;:]* ${passive}\\b`).test(check);
    const reported = isReported ? await queuedOn(mail.lab, passive) : [];
    left = await notArrived(mail);
    const wrong = left.filter((id) => !reported.includes(id));
    if (wrong.length === 0 || Date.now() > deadline) return { reported: left.length - wrong.length, wrong, check };
    await sleep(8000);
  }
  return { reported: 0, wrong: [] };
}
