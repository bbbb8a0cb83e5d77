/** Puts a node in standby if the cluster can do without it, and waits until it may be upgraded or rebooted. */
import { transact } from "../../pacemaker/transaction/transact";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { PacemakerError, errorMessage } from "../../common/errors";
import { scaleLimit } from "../../common/timeoutFactor";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { inspectCluster, type LiveInspection } from "../../inspect/diagnosis/inspectCluster";
import { setNodeAttribute } from "../../pacemaker/pcs/commands";
import { findPostfixStacks } from "../../mail/model/stacks";
import { stableNodesOf } from "../../mail/intake/intake";
import { findNode } from "../../mail/queues/queues";
import { testActiveNodes, type ServedAddress } from "./mail";
import { endStandby, isInLastingStandby, listAvailableNodes, listResourcesOn, resolveNode, statusOfNode } from "./node";
import { emptyQueue, type QueueOutcome } from "./queue";
import { findStandbyRefusal, listNeededIds, refusalError } from "./refusals";
import { stopStrayUnits } from "./units";
import { describeActivity, waitUntil, type WaitOptions } from "./wait";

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
