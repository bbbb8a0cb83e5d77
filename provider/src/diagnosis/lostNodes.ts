/** Detects failovers from a lost node. Such a node records no stop operation, so the move has to be inferred. */
import { whyIdle } from "./causes/otherNodes";
import type { Situation } from "./inspectCluster";
import type { PastOperation } from "../model/history";
import { formatSummary } from "./diagnostic";
import { firstOperationOn } from "./operationHistory";

export interface Lost {
  readonly node: string;
  /** When the resource began to start on the new node, in epoch milliseconds. The time of the loss is not recorded. */
  readonly began: number;
  readonly cause: string;
}

/**
 * The longest delay between two events that are assumed to be related: a failure and the resulting stop, or a start and
 * the operation that it waited for.
 */
export const reaction = 60_000;

/**
 * Returns the node on which a resource ran before its current node, if that node went offline or was fenced.
 *
 * @param operations The operation history of the resource.
 * @param startsAndStops The successful starts and stops among these operations.
 * @param currentNode The node on which the resource runs now.
 */
export function lostBefore(
  inspection: Situation,
  operations: readonly PastOperation[],
  startsAndStops: readonly PastOperation[],
  currentNode: string,
): Lost | undefined {
  const { evidence, status } = inspection;
  const arrival = startsAndStops.find(
    ({ node, task }) => node === currentNode && task === "start",
  );
  if (!arrival) return undefined;
  const { began } = arrival;
  const lastElsewhere = startsAndStops.findLast(
    ({ node }) => node !== currentNode,
  );
  // The history of an offline node that was not fenced is kept, and still ends with the start.
  if (lastElsewhere?.task === "start") {
    const { node, ended } = lastElsewhere;
    const isOffline = evidence.simulated.nodes.some(
      ({ name, online }) => name === node && !online,
    );
    const [diagnostic] = whyIdle(evidence, node);
    return isOffline && diagnostic && ended <= began
      ? { node, began, cause: formatSummary(diagnostic) }
      : undefined;
  }
  // Fencing erases the history of the node, so only the timing links a fencing to this start.
  const isJustBefore = (time: number): boolean =>
    time <= began + 1000 && time >= began - reaction;
  const hasFailedHere = operations.some(
    (operation) =>
      operation.isFailure &&
      operation.task === "monitor" &&
      operation.node === currentNode &&
      isJustBefore(operation.began),
  );
  if (
    hasFailedHere ||
    (lastElsewhere && lastElsewhere.ended >= began - reaction)
  )
    return undefined;
  // Right after the whole cluster has started, the previous location of the resource is unknown.
  const wasClusterUp =
    firstOperationOn(inspection, currentNode) < began - reaction;
  if (!wasClusterUp) return undefined;
  const fenced = (status.fencings ?? [])
    .filter(
      (fencing) => fencing.node !== currentNode && isJustBefore(fencing.at),
    )
    .map((fencing) => fencing.node);
  const [node, ...others] = new Set(fenced);
  // If several nodes were fenced, it is unknown which of them ran the resource.
  return node === undefined || others.length > 0
    ? undefined
    : { node, began, cause: `${node} was fenced` };
}
