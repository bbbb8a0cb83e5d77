/** Detects failovers from a lost node. Such a node records no stop operation, so the move has to be inferred. */
import { diagnoseIdleNode } from "./causes/otherNodes";
import type { ClusterInspection } from "./inspectCluster";
import type { PastOperation } from "../../pacemaker/model/history";
import { formatSummary } from "./diagnostic";
import { oldestOperationTime } from "./operationHistory";

export interface LostNode {
  readonly node: string;
  /** When the resource began to start on the new node, in epoch milliseconds. The time of the loss is not recorded. */
  readonly began: number;
  readonly cause: string;
}

/**
 * The longest delay between two events that are assumed to be related: a failure and the resulting stop, or a start and
 * the operation that it waited for.
 */
export const reactionWindowMs = 60_000;

/**
 * Returns the node on which a resource ran before its current node, if that node went offline or was fenced.
 *
 * @param operations The operation history of the resource.
 * @param startsAndStops The successful starts and stops among these operations.
 * @param currentNode The node on which the resource runs now.
 */
export function findLostNode(
  inspection: ClusterInspection,
  operations: readonly PastOperation[],
  startsAndStops: readonly PastOperation[],
  currentNode: string,
): LostNode | undefined {
  const { evidence, status } = inspection;
  const arrival = startsAndStops.find(({ node, task }) => node === currentNode && task === "start");
  if (!arrival) return undefined;
  const { began } = arrival;
  const lastElsewhere = startsAndStops.findLast(({ node }) => node !== currentNode);
  // The history of an offline node that was not fenced is kept, and still ends with the start.
  if (lastElsewhere?.task === "start") {
    const { node, ended } = lastElsewhere;
    const isOffline = evidence.simulated.nodes.some(({ name, online }) => name === node && !online);
    const [diagnostic] = diagnoseIdleNode(evidence, node);
    return isOffline && diagnostic && ended <= began ? { node, began, cause: formatSummary(diagnostic) } : undefined;
  }
  // Fencing erases the history of the node, so only the timing links a fencing to this start.
  const isJustBefore = (time: number): boolean => time <= began + 1000 && time >= began - reactionWindowMs;
  const hasFailedHere = operations.some(
    (operation) =>
      operation.isFailure &&
      operation.task === "monitor" &&
      operation.node === currentNode &&
      isJustBefore(operation.began),
  );
  if (hasFailedHere || (lastElsewhere && lastElsewhere.ended >= began - reactionWindowMs)) return undefined;
  // Right after the whole cluster has started, the previous location of the resource is unknown.
  const wasClusterUp = oldestOperationTime(inspection, currentNode) < began - reactionWindowMs;
  if (!wasClusterUp) return undefined;
  const fenced = (status.fencings ?? [])
    .filter((fencing) => fencing.node !== currentNode && isJustBefore(fencing.at))
    .map((fencing) => fencing.node);
  const [node, ...others] = new Set(fenced);
  // If several nodes were fenced, it is unknown which of them ran the resource.
  return node === undefined || others.length > 0 ? undefined : { node, began, cause: `${node} was fenced` };
}
