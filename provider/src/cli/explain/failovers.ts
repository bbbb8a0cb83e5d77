/** Reconstructs the recent failovers of each resource from the operation history in the CIB. */
import { activeNodesOf } from "../../inspect/diagnosis/causes/evidence";
import { findPreferences } from "../../inspect/diagnosis/causes/location";
import { diagnoseIdleNode } from "../../inspect/diagnosis/causes/otherNodes";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import type { PastOperation } from "../../pacemaker/model/history";
import { isCloneOrBundle } from "../../pacemaker/model/inherited";
import { resourceAndAncestors, primitivesIn } from "../../pacemaker/model/placement";
import { formatSummary } from "../../inspect/diagnosis/diagnostic";
import { listedFailuresOf, pastOperationsOf } from "../../inspect/diagnosis/operationHistory";
import { findLostNode, reactionWindowMs } from "../../inspect/diagnosis/lostNodes";
import { readHealthVerdicts } from "../../mail/diagnosis/smtp";
import { isStackAgent } from "../../pacemaker/model/stackAgents";

export interface Failover {
  /** The ID of the group or top-level primitive. */
  readonly id: string;
  readonly from: string;
  readonly to: string;
  /**
   * When the failover began, in epoch milliseconds with a resolution of one second: when the failure was detected, or
   * else when the stop began. If the old node was lost, it is when the start on the new node began.
   */
  readonly at: number;
  /**
   * The time from `at` until the start completed, in milliseconds. Known only for the latest move of a resource,
   * because each move overwrites the history of the previous one.
   */
  readonly took?: number;
  /** The cause, if it can still be determined. */
  readonly cause?: string;
}

/**
 * Returns all failovers that the history shows, the latest first. A node keeps one stop of each resource, until the
 * resource starts there again.
 */
export function findFailovers(inspection: ClusterInspection): Failover[] {
  const { placement } = inspection.evidence;
  const followsItsStack = (id: string): boolean => {
    const primitive = inspection.cib.primitives.get(id);
    return primitive !== undefined && isStackAgent(primitive);
  };
  return [...placement.objects.values()]
    .filter(
      ({ id, parent, kind }) =>
        parent === undefined && kind !== "clone" && !resourceAndAncestors(placement, id).some(isCloneOrBundle),
    )
    .filter(({ id }) => !followsItsStack(id))
    .flatMap(({ id }) => failoversOf(inspection, id))
    .sort((a, b) => b.at - a.at);
}

/** Returns the failovers of one group or top-level primitive, the oldest first. */
function failoversOf(inspection: ClusterInspection, id: string): Failover[] {
  const { evidence } = inspection;
  const members = primitivesIn(evidence.placement, id);
  const operations = pastOperationsOf(inspection, members);
  const succeeded = operations.filter(({ exitCode, isFailure }) => exitCode === 0 && !isFailure);
  // A stop after a failed start is not a move: the resource never ran on that node.
  const hasRun = ({ node, resource }: PastOperation): boolean =>
    !operations.some(
      (operation) =>
        operation.isFailure && operation.task === "start" && operation.node === node && operation.resource === resource,
    );
  const stops = succeeded.filter((operation) => operation.task === "stop" && hasRun(operation));
  // Use the first active member, because a group has moved even if one of its members is stopped.
  const [currentNode] = members.flatMap((member) => activeNodesOf(evidence, member));
  const startsAndStops = succeeded.filter((operation) => operation.task === "start" || stops.includes(operation));
  const lost =
    currentNode === undefined ? undefined : findLostNode(inspection, operations, startsAndStops, currentNode);
  // The members stop one after another, so the first stop on each node marks the departure from that node.
  const departures = [
    ...stops.filter(({ node }, index) => stops.findIndex((stop) => stop.node === node) === index),
    ...(lost ? [lost] : []),
  ].sort((a, b) => a.began - b.began);
  return departures.flatMap((departure, index): Failover[] => {
    const next = departures[index + 1];
    const to = next?.node ?? currentNode;
    if (to === undefined || to === departure.node) return [];
    if ("cause" in departure) {
      const { node: from, began, cause } = departure;
      return [{ id, from, to, at: began, cause }];
    }
    const failure = operations.findLast(
      (operation) =>
        operation.isFailure &&
        operation.node === departure.node &&
        operation.began <= departure.began + 1000 &&
        operation.began >= departure.began - reactionWindowMs,
    );
    const began = Math.min(departure.began, failure?.began ?? departure.began);
    const starts = succeeded.filter((operation) => operation.task === "start" && operation.node === to);
    const took = next
      ? undefined
      : moveDurationMs(
          began,
          stops.filter(({ node }) => node === departure.node),
          starts,
        );
    const cause = failure
      ? describeFailedOperation(inspection, failure)
      : next
        ? undefined
        : inferCauseFromState(inspection, id, departure.node, to);
    return [
      {
        id,
        from: departure.node,
        to,
        at: began,
        ...(took === undefined ? {} : { took }),
        ...(cause === undefined ? {} : { cause }),
      },
    ];
  });
}

/**
 * Returns the time in milliseconds from the beginning of a move to the end of its last start, or undefined if it is
 * unknown. A node keeps only the latest start of each member: a much later start is a restart, and a start that ends
 * before the move began means that the nodes' clocks differ.
 */
function moveDurationMs(
  began: number,
  stops: readonly PastOperation[],
  starts: readonly PastOperation[],
): number | undefined {
  let lastEnded = Math.max(began, ...stops.map(({ ended }) => ended));
  for (const start of starts) {
    if (start.began - lastEnded > reactionWindowMs) return undefined;
    lastEnded = Math.max(lastEnded, start.ended);
  }
  const end = starts.at(-1)?.ended;
  return end === undefined || end < began ? undefined : end - began;
}

/** Describes the failed operation that caused a failover, in a few words. */
function describeFailedOperation(
  inspection: ClusterInspection,
  { resource, node, task, exitCode, exitReason }: PastOperation,
): string {
  const listedFailure = listedFailuresOf(inspection, [resource]).find((failure) => failure.node === node);
  const reason = exitReason || listedFailure?.exitStatus.toLowerCase() || `exit code ${exitCode}`;
  return task === "monitor" ? `${resource}: ${reason}` : `${resource} failed to ${task}: ${reason}`;
}

/**
 * Infers the cause of a move from the current state: the old node is unavailable or banned by a health check, or a
 * constraint prefers the new node.
 */
function inferCauseFromState(inspection: ClusterInspection, id: string, from: string, to: string): string | undefined {
  const { evidence } = inspection;
  const oldNode = evidence.simulated.nodes.find(({ name }) => name === from);
  const isIdle = oldNode && (!oldNode.online || oldNode.standby || oldNode.maintenance);
  if (isIdle) return diagnoseIdleNode(evidence, from).map((diagnostic) => formatSummary(diagnostic))[0];
  const members = primitivesIn(evidence.placement, id);
  const ban = inspection.cib
    .memo(readHealthVerdicts, inspection)
    .find(({ service, node, result }) => result === "banned" && node === from && members.includes(service));
  if (ban) return `${ban.check}: ${ban.reason ?? "no answer"}`;
  const [preference] = findPreferences(evidence, [id], to);
  return preference && `${preference.id} prefers ${to}`;
}
