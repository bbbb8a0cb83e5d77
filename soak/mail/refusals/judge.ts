/** Compares what the clients have handed in with what the next hops have received. */
import { groupEntries } from "../../../provider/src/common/groups";
import type { Attempt } from "../changes/clients";

/** The local part of the recipient that the hops refuse. */
export const refusedUser = "nobody-here";

export interface Received {
  /** The Message-IDs of the messages that a hop has accepted, and of those that a notice has returned. */
  readonly arrived: readonly string[];
  readonly returned: readonly string[];
  /** The source address of each session. */
  readonly sources: readonly string[];
}

export interface Verdict {
  readonly accepted: number;
  readonly delivered: number;
  /** The messages that were returned because of their recipient. */
  readonly returned: number;
  /** A line for each kind of failure. */
  readonly wrong: readonly string[];
}

/** @param ownAddresses the nodes' fixed addresses */
export function judge(attempts: readonly Attempt[], received: Received, ownAddresses: readonly string[]): Verdict {
  const [arrived, returned] = [new Set(received.arrived), new Set(received.returned)];
  const fateOf = ({ messageId, recipient }: Attempt): string => {
    const isRefused = recipient.startsWith(`${refusedUser}@`);
    if (returned.has(messageId)) return isRefused ? "returned" : "returned, although its recipient is valid";
    if (isRefused) return "not returned, although its recipient is refused";
    return arrived.has(messageId) ? "delivered" : "neither delivered nor returned";
  };
  const accepted = attempts.filter(({ isAccepted }) => isAccepted);
  const fates = groupEntries(accepted.map((one): [string, string] => [fateOf(one), one.messageId]));
  const failures = [...fates].filter(([fate]) => fate !== "delivered" && fate !== "returned");
  const strangers = new Set(received.sources.filter((source) => !ownAddresses.includes(source)));
  return {
    accepted: accepted.length,
    delivered: fates.get("delivered")?.length ?? 0,
    returned: fates.get("returned")?.length ?? 0,
    wrong: [
      ...(accepted.length === 0 ? ["no message was accepted"] : []),
      ...failures.map(([fate, ids]) => `${fate}: ${ids.length}, such as ${ids[0]!}`),
      ...[...strangers].map((source) => `a session came from ${source}, which is no node's own address`),
    ],
  };
}
