/** The node that was lost while something ran there: it records no stop. */
import { whyIdle } from "./causes/otherNodes";
import type { Situation } from "./inspectCluster";
import type { PastOperation } from "../model/history";
import { formatSummary } from "./diagnostic";
import { firstOperationOn } from "./operationHistory";

export interface Lost {
  readonly node: string;
  /** When the first of it began to start elsewhere, in milliseconds since the epoch: of the loss itself, nobody notes the time. */
  readonly began: number;
  readonly cause: string;
}

/** How long after a failure was seen the stop that comes of it may begin, in milliseconds; and a start after what it waited for. */
export const reaction = 60_000;

/**
 * Where it ran before it was started where it is now, if that node was lost.
 *
 * @param own what is remembered of it
 * @param moved its starts and stops that were done, of these
 * @param here where it is now
 */
export function lostBefore(
  situation: Situation,
  own: readonly PastOperation[],
  moved: readonly PastOperation[],
  here: string,
): Lost | undefined {
  const { evidence, status } = situation;
  const arrival = moved.find(
    ({ node, task }) => node === here && task === "start",
  );
  if (!arrival) return undefined;
  const { began } = arrival;
  const last = moved.findLast(({ node }) => node !== here);
  // A node that is offline, and was not fenced, is remembered as it was.
  if (last?.task === "start") {
    const { node, ended } = last;
    const isOffline = evidence.simulated.nodes.some(
      ({ name, online }) => name === node && !online,
    );
    const [diagnostic] = whyIdle(evidence, node);
    return isOffline && diagnostic && ended <= began
      ? { node, began, cause: formatSummary(diagnostic) }
      : undefined;
  }
  // With a fencing, all that the node remembers is forgotten: only the times tell.
  const isJustBefore = (time: number): boolean =>
    time <= began + 1000 && time >= began - reaction;
  const hasFailedHere = own.some(
    (one) =>
      one.isFailure &&
      one.task === "monitor" &&
      one.node === here &&
      isJustBefore(one.began),
  );
  if (hasFailedHere || (last && last.ended >= began - reaction))
    return undefined;
  // Right after the start of the whole cluster, nobody knows where it ran.
  const wasUp = firstOperationOn(situation, here) < began - reaction;
  if (!wasUp) return undefined;
  const fenced = (status.fencings ?? [])
    .filter((one) => one.node !== here && isJustBefore(one.at))
    .map((one) => one.node);
  const [node, ...others] = new Set(fenced);
  // Of several, nobody knows on which it ran.
  return node === undefined || others.length > 0
    ? undefined
    : { node, began, cause: `${node} was fenced` };
}
