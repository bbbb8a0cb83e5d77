/** Compares what the senders have seen with what the next hops have received. */
import { groupEntries } from "../../../provider/src/common/groups";
import type { Attempt } from "./clients";
import type { Arrival } from "./hops";
import type { Pair } from "./pairs";

export interface Verdict {
  readonly accepted: number;
  /** The accepted messages that no hop has received. */
  readonly missing: number;
  /** A line for each kind of failure. */
  readonly wrong: readonly string[];
}

export function notArrived(attempts: readonly Attempt[], arrivals: readonly Arrival[]): Attempt[] {
  const arrived = new Set(arrivals.map(({ messageId }) => messageId));
  return attempts.filter(({ isAccepted, messageId }) => isAccepted && !arrived.has(messageId));
}

/** An alias is resolved when a message is queued, and its route when it is sent, so each may be of either side. */
function isRight({ envelope, sides }: Pair, { hop, recipient }: Arrival): boolean {
  return (
    sides.some((side) => side.hop.name === hop) &&
    sides.some(({ deliversTo = envelope.recipient }) => deliversTo === recipient)
  );
}

/** @param changed the pairs whose envelopes were sent */
export function judge(changed: readonly Pair[], attempts: readonly Attempt[], arrivals: readonly Arrival[]): Verdict {
  const pairOf = new Map(
    attempts.map(({ messageId, sender, recipient }) => [
      messageId,
      changed.find(({ envelope }) => envelope.sender === sender && envelope.recipient === recipient)!,
    ]),
  );
  const missing = notArrived(attempts, arrivals);
  const failures = groupEntries([
    ...attempts.flatMap(({ error, messageId }): [string, string][] =>
      error ? [[`a client saw ${error}`, messageId]] : [],
    ),
    ...missing.map(({ recipient, messageId }): [string, string] => [
      `accepted for ${recipient}, and has not arrived`,
      messageId,
    ]),
    ...arrivals.flatMap((arrival): [string, string][] => {
      const { hop, sender, recipient, messageId } = arrival;
      const pair = pairOf.get(messageId);
      if (sender === "") return [[`a bounce notice for ${recipient}`, messageId]];
      return pair && !isRight(pair, arrival) ? [[`misrouted to ${recipient} at the hop of ${hop}`, messageId]] : [];
    }),
  ]);
  return {
    accepted: attempts.filter(({ isAccepted }) => isAccepted).length,
    missing: missing.length,
    wrong: [...failures].map(([failure, ids]) => `${failure}: ${ids.length}, such as ${ids[0]!}`),
  };
}
