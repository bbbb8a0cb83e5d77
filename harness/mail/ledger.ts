/** Compares the messages that were sent with the copies that were found. */
import type { Trace } from "./headers";

/**
 * The result of one submission. "unanswered": the whole message was sent, but the session broke before the reply, so
 * the server may have accepted it. "not taken": the server has not accepted it.
 */
export type AttemptOutcome = "accepted" | "unanswered" | "not taken";

/** One message; each attempt bears the same Message-ID. */
export interface SentMessage {
  readonly messageId: string;
  readonly attempts: readonly AttemptOutcome[];
}

/** Where a message was found: once for each copy. */
export interface Place extends Trace {
  readonly node: string;
  readonly where: "mailbox" | "queue";
}

export interface Verdict {
  readonly sent: number;
  readonly accepted: number;
  /** Attempts beyond the first one. */
  readonly again: number;
  readonly unanswered: number;
  /** Copies, by node. */
  readonly delivered: Readonly<Record<string, number>>;
  readonly queued: Readonly<Record<string, number>>;
  /** Messages with several copies: they were sent again, or Postfix was stopped while it delivered them. */
  readonly twice: number;
  /** Copies that were delivered without passing the filter. A queued one may still be on its way there. */
  readonly unfiltered: number;
  /** Copies without a DKIM signature. */
  readonly unsigned: number;
  /** The problems that were found. */
  readonly wrong: readonly string[];
}

/** What must have happened to every message. */
export interface Expected {
  readonly filtered?: boolean;
  readonly signed?: boolean;
}

/**
 * A message that was accepted is in exactly one place. It may be in more where a session broke after all of it had been sent, and
 * only once for each such session. Copies with the same queue id on one node count as one: Postfix delivers a message, or hands
 * it to the filter, before it deletes the queue file, and may be stopped in between.
 */
export function judge(messages: readonly SentMessage[], places: readonly Place[], expected: Expected = {}): Verdict {
  const ids = new Set(messages.map(({ messageId }) => messageId));
  const ours = places.filter(({ messageId }) => ids.has(messageId));
  const found = new Map<string, Place[]>();
  for (const place of ours) found.set(place.messageId, [...(found.get(place.messageId) ?? []), place]);
  const wrong: string[] = [];
  let twice = 0;
  for (const { messageId, attempts } of messages) {
    const copies = found.get(messageId) ?? [];
    const unanswered = count(attempts, "unanswered");
    const queueFiles = new Set(copies.map(({ node, queueId }) => `${node} ${queueId}`));
    if (!attempts.includes("accepted")) wrong.push(`${messageId} was never accepted: ${attempts.join(", ")}`);
    else if (copies.length === 0) wrong.push(`${messageId} was accepted, but was not found`);
    else if (queueFiles.size > 1 + unanswered)
      wrong.push(
        `${messageId} was found ${copies.length} times (${copies.map(({ node, where }) => `${where} of ${node}`).join(", ")}), ` +
          `and ${unanswered} of its sessions broke before the answer`,
      );
    if (copies.length > 1) twice += 1;
  }
  const unfiltered = ours.filter(({ where, isFiltered }) => where === "mailbox" && !isFiltered);
  const unsigned = ours.filter(({ isSigned }) => !isSigned);
  if (expected.filtered)
    wrong.push(...unfiltered.map(({ messageId, node }) => `${messageId} was delivered unfiltered on ${node}`));
  if (expected.signed) wrong.push(...unsigned.map(({ messageId, node }) => `${messageId} is unsigned on ${node}`));
  const attempts = messages.flatMap((message) => message.attempts);
  return {
    sent: messages.length,
    accepted: messages.filter((one) => one.attempts.includes("accepted")).length,
    again: attempts.length - messages.length,
    unanswered: count(attempts, "unanswered"),
    delivered: byNode(ours, "mailbox"),
    queued: byNode(ours, "queue"),
    unfiltered: unfiltered.length,
    unsigned: unsigned.length,
    twice,
    wrong,
  };
}

function count<Item>(items: readonly Item[], wanted: Item): number {
  return items.filter((item) => item === wanted).length;
}

function byNode(places: readonly Place[], where: Place["where"]): Record<string, number> {
  const nodes = places.filter((one) => one.where === where);
  return Object.fromEntries(
    [...new Set(nodes.map(({ node }) => node))]
      .sort()
      .map((node) => [node, nodes.filter((one) => one.node === node).length]),
  );
}
