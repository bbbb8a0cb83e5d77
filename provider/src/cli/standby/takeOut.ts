/** Puts a node in standby if the cluster can do without it, delivers its queue, and waits until it may be rebooted. */
import { transact } from "../../pacemaker/transaction/transact";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { PacemakerError, errorMessage } from "../../common/errors";
import { scaleLimit } from "../../common/timeoutFactor";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { inspectCluster, type LiveInspection } from "../../inspect/diagnosis/inspectCluster";
import { setNodeAttribute } from "../../pacemaker/pcs/commands";
import { findPostfixStacks } from "../../mail/model/stacks";
import { stableNodesOf } from "../../mail/intake/intake";
import { findNode, readQueue } from "../../mail/queues/queues";
import { testActiveNodes, type ServedAddress } from "./mail";
import { endStandby, isInLastingStandby, listAvailableNodes, listResourcesOn, resolveNode, statusOfNode } from "./node";
import { findStandbyRefusal, listNeededIds, refusalError } from "./refusals";
import { stopStrayUnits } from "./units";
import { describeActivity, waitUntil, type WaitOptions } from "./wait";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { describeDrainLimits } from "../../mail/queues/model/drainLimits";
import { countQueuedMessages, describeQueue, toQueueCounts, type Queue } from "../../mail/queues/model/queues";
import { drainQueue } from "../../mail/queues/drain";
import { withInterruptSignal } from "../interrupt";

export interface StandbyResult {
  readonly node: string;
  /** False if the node was in standby already. */
  readonly changed: boolean;
  readonly mail: readonly ServedAddress[];
  /** The units that ran on the node without Pacemaker. */
  readonly stoppedUnits: readonly string[];
  readonly queues: readonly QueueOutcome[];
}

/** How often the checks begin again because another node has come or gone meanwhile. */
const maxAttempts = 5;

/** How long a cluster that has nothing left to do may fail to serve. The health check moves an address within this time. */
const idleSeconds = 30;

/** @throws PacemakerError (conflict) before any change, if the cluster cannot do without the node. */
export async function takeOut(session: ClusterWriter, word: string, options: WaitOptions): Promise<StandbyResult> {
  const { node, changed, needed } = await beginStandby(session, word, options);
  const { inspection, mail } = await waitForMove(session, node, needed, options).catch(async (error: unknown) => {
    if (!(error instanceof PacemakerError)) throw error;
    const outcome = changed ? await undoStandby(session, node) : `${node} stays in standby`;
    throw new PacemakerError(error.kind, `${error.message}\n${outcome}. "npx pulumi-pacemaker explain" shows more.`);
  });
  const isOnline = statusOfNode(inspection.status, node)?.online;
  const clusterNode = await findNode(session, node).catch((error: unknown) => {
    // A node that is off runs nothing, and a remote node need not be among the hosts.
    if (isOnline && !statusOfNode(inspection.status, node)?.isRemote) throw error;
  });
  const stoppedUnits = clusterNode ? await stopStrayUnits(clusterNode, inspection) : [];
  const queues: QueueOutcome[] = [];
  for (const instance of new Set(findPostfixStacks(inspection.cib).map((stack) => stack.instance)))
    queues.push(await emptyQueue(session, node, instance, options));
  return { node, changed, mail, stoppedUnits, queues };
}

/**
 * The standby is written only while the available nodes are still those that were checked. The transaction compares and
 * swaps the settings of all nodes, so of two commands at once, one sees the standby of the other and checks again.
 */
async function beginStandby(
  session: ClusterWriter,
  word: string,
  { tell }: WaitOptions,
): Promise<{ node: string; changed: boolean; needed: string[] }> {
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const inspection = await inspectCluster(session);
    const node = await resolveNode(session, inspection.status, word);
    tell(`Checking whether the cluster can do without ${node}.`);
    const reason = await findStandbyRefusal(session, inspection, node);
    if (reason !== undefined) throw refusalError(`put ${node} in standby`, reason);
    const checked = listAvailableNodes(inspection).join();
    let isStale = false;
    const before = await transact(session, `put ${node} in standby`, (observation) => {
      isStale = false;
      if (isInLastingStandby(observation.cib, node)) return [];
      isStale = listAvailableNodes(observation).join() !== checked || observation.status.maintenance;
      return isStale ? [] : [setNodeAttribute(node, "standby", "on")];
    });
    if (!isStale) return { node, changed: !isInLastingStandby(before.cib, node), needed: listNeededIds(inspection) };
  }
  throw refusalError(`put ${word} in standby`, `other nodes came or went during each of ${maxAttempts} checks`);
}

function waitForMove(
  session: ClusterWriter,
  node: string,
  needed: readonly string[],
  options: WaitOptions,
): Promise<{ inspection: LiveInspection; mail: ServedAddress[] }> {
  let busyAt = Date.now();
  const stalled = (obstacle: string): { obstacle: string } => {
    if (Date.now() - busyAt < scaleLimit(session.connection, idleSeconds) * 1000) return { obstacle };
    throw new PacemakerError("cluster", `the other nodes have not taken over from ${node}: ${obstacle}.`);
  };
  return waitUntil(session, `the other nodes to take over from ${node}`, options, async () => {
    const inspection = await inspectCluster(session);
    const { cib, status } = inspection;
    const remaining = listResourcesOn(status, node);
    const activity = await describeActivity(session, status, [...new Set([...needed, ...remaining])]);
    if (activity !== undefined) {
      busyAt = Date.now();
      return { obstacle: activity };
    }
    if (!isInLastingStandby(cib, node)) return stalled(`somebody has ended the standby of ${node}`);
    if (remaining.length > 0) return stalled(`${node} still runs ${joinWithAnd(remaining)}`);
    const stopped = needed.filter((id) => cib.primitives.has(id) && stableNodesOf(status, id).length === 0);
    if (stopped.length > 0) return stalled(`no node runs ${joinWithAnd(stopped)}`);
    const { served, faults } = await testActiveNodes(session, inspection);
    return faults.length > 0 ? stalled(faults.join("; ")) : { result: { inspection, mail: served } };
  });
}

function undoStandby(session: ClusterWriter, node: string): Promise<string> {
  return endStandby(session, node).then(
    () => `The standby of ${node} was ended again, so that it can serve`,
    (error: unknown) => `${node} may still be in standby, because that could not be undone: ${errorMessage(error)}`,
  );
}

export interface QueueOutcome {
  readonly instance: string;
  readonly delivered: number;
  /** The messages that were returned to their senders. */
  readonly bounced: number;
  /** The mail that stays on the node. It is missing if the queue could not be read. */
  readonly left?: Queue | undefined;
  /** Why mail stays, or why the queue could not be read. */
  readonly reasons: readonly string[];
}

/** A failure is part of the outcome, because the mail is safe on the node's disk. */
async function emptyQueue(
  session: NodeClient,
  node: string,
  instance: string,
  { seconds, tell }: WaitOptions,
): Promise<QueueOutcome> {
  const untouched = { instance, delivered: 0, bounced: 0 };
  let left: Queue | undefined;
  try {
    left = toQueueCounts(await readQueue(session, await findNode(session, node), instance));
    if (countQueuedMessages(left) === left.hold) return { ...untouched, left, reasons: [] };
    const tellQueue = (queue: Queue): void => {
      if (countQueuedMessages(queue) > 0) tell(`Delivering the queue of ${node}: ${describeQueue(queue)}`);
    };
    tellQueue(left);
    const { delivered, bounced, after, reasons, limits, endedBy } = await withInterruptSignal(
      (text) => tell(text.trim()),
      (signal) => drainQueue(session, node, { instance, seconds, signal, tell: tellQueue }),
    );
    if (endedBy === "person") throw new InterruptedDrain("cluster", `the delivery of the queue was interrupted.`);
    const hindrances = [
      ...(endedBy ? ["the delivery ended before each message was tried"] : []),
      ...(limits.length > 0 ? [describeDrainLimits(limits)] : []),
      ...reasons,
    ];
    return { instance, delivered, bounced, left: after, reasons: countQueuedMessages(after) > 0 ? hindrances : [] };
  } catch (error) {
    if (!(error instanceof PacemakerError) || error instanceof InterruptedDrain) throw error;
    return { ...untouched, left, reasons: [error.message] };
  }
}

/** After Ctrl-C, the command must fail, so that a script does not go on to the upgrade. */
class InterruptedDrain extends PacemakerError {}
