/** The two waits of a drill: for the failover, and for the cluster to become stable after the fault is reverted. */
import { setTimeout as sleep } from "node:timers/promises";
import { isServiceFault, type DrillKind } from "./report";
import { PacemakerError } from "../../common/errors";
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import { observeScheduledActions } from "../../pacemaker/cib/schedulerReader";
import type { DrillClient } from "./client";
import type { DrillTarget } from "./target";
import { poll } from "../../common/poll";
import { observeAnySide } from "../../inspect/diagnosis/observeAnySide";

/** How many of the client's connection attempts must succeed before the drill takes its next step. */
export const requiredAnswerCount = 25;

/** With `gracePeriod`, an attempt in a short outage does not fail: its request is repeated after this time. */
const repeatedRequestMs = 1000;

interface WaitOptions {
  readonly kind: DrillKind;
  readonly seconds: number;
  readonly signal: AbortSignal;
}

/** Polls until the condition holds or the signal aborts, and returns true in both cases. Returns false on timeout. */
export async function pollDrillCondition(
  seconds: number,
  signal: AbortSignal | undefined,
  condition: () => boolean | Promise<boolean>,
): Promise<boolean> {
  for await (const round of poll({ intervalMs: 200, signal })) {
    if ((await condition()) || signal?.aborted) break;
    if (round.isPast(seconds)) return false;
  }
  return true;
}

/** Returns the cluster status, or undefined if the query fails, as it can on a node that is leaving or joining. */
async function tryReadStatus(session: ClusterReader, { hasGate }: DrillTarget): Promise<ClusterStatus | undefined> {
  try {
    return (await observeAnySide(session, hasGate)).status;
  } catch {
    return undefined;
  }
}

/**
 * Waits until the fault has taken effect and clients are served again. Returns the node that serves them, or undefined
 * if a hang without a running health check lasted until the time limit.
 *
 * @throws PacemakerError (timeout) in all other cases in which the time limit is reached.
 */
export async function waitForFailover(
  session: ClusterReader,
  target: DrillTarget,
  client: DrillClient,
  faultAt: number,
  { kind, seconds, signal }: WaitOptions,
): Promise<string | undefined> {
  const failureTimes = (): number[] =>
    client.probes
      .filter(({ ok, began, ended }) => began >= faultAt && (!ok || ended - began >= repeatedRequestMs))
      .map(({ ended }) => ended);
  const isServed = (): boolean => client.served(failureTimes().at(-1) ?? faultAt) >= requiredAnswerCount;
  let servingNode = target.node;
  const isInTime = await pollDrillCondition(seconds, signal, async () => {
    // Pacemaker reports a killed or hung service as Started until it detects the fault, so wait for a client failure
    // first.
    if (isServiceFault(kind) && failureTimes().length === 0) return false;
    // Read the status only after the client is served. An earlier status could still name the old node.
    if (!isServed()) return false;
    const node = findActiveNode(target, await tryReadStatus(session, target));
    if (node === undefined) return false;
    if (!isServiceFault(kind) && node === target.node) return false;
    servingNode = node;
    return isServed();
  });
  if (isInTime) return servingNode;
  if (isServiceFault(kind) && failureTimes().length === 0)
    throw new PacemakerError(
      "timeout",
      `${target.id}: ${target.service} was ${kind === "kill" ? "killed" : "made to hang"}, but clients of ${target.ip} were served without interruption for ${seconds} s: another ` +
        `service answers on that port. Specify the port of ${target.service} with --client-port.`,
    );
  if (kind === "hang" && !target.healthCheck?.isRunning) return undefined;
  throw new PacemakerError(
    "timeout",
    `${target.id}: no other node served ${target.ip} within ${seconds} s of the fault. The fault was reverted; see "pcs status" ` +
      `and "journalctl -t pacemaker-controld" on the nodes for the reason.`,
  );
}

/** Returns the node on which all of the target's members are started, or undefined if there is no such node. */
function findActiveNode({ members }: DrillTarget, status: ClusterStatus | undefined): string | undefined {
  const nodes = new Set(
    members.map((id) => {
      const resource = status?.resources.get(id);
      return resource?.role === "Started" ? resource.nodes[0] : undefined;
    }),
  );
  return nodes.size === 1 ? [...nodes][0] : undefined;
}

/**
 * Waits, after the fault is reverted, until all nodes are online, the target is started with no actions scheduled, and
 * the client is served.
 *
 * @throws PacemakerError (timeout) if that takes longer than `seconds`.
 */
export async function waitForDrillRecovery(
  session: ClusterReader,
  target: DrillTarget,
  client: DrillClient,
  seconds: number,
): Promise<void> {
  // In hot standby the service is not among `members`. Wait for it and its health check too, because the next failover
  // needs both on the old node.
  const watchedIds = [...target.members, target.service, target.healthCheck?.id];
  const isInTime = await pollDrillCondition(seconds, undefined, async () => {
    const since = Date.now();
    const status = await tryReadStatus(session, target);
    if (!status) return false;
    const areNodesOnline = status.nodes.every(({ online, pending, standby }) => online && !pending && !standby);
    const areMembersStarted = target.members.every((id) => {
      const resource = status.resources.get(id);
      return resource?.role === "Started" && resource.pending === undefined;
    });
    if (!areNodesOnline || !areMembersStarted) return false;
    // The scheduler may be about to move the target back to its original node.
    const transition = await observeScheduledActions(session, status).catch(() => undefined);
    const hasScheduledActions = transition?.actions.some(
      ({ resource, blocked }) => watchedIds.includes(resource) && !blocked,
    );
    if (!transition || hasScheduledActions) return false;
    await sleep(1000);
    return client.served(since) >= requiredAnswerCount;
  });
  if (!isInTime)
    throw new PacemakerError(
      "timeout",
      `${target.id}: the fault was reverted, but the cluster did not settle within ${seconds} s. See "pcs status"; ` +
        `${target.node} must be online and not in standby.`,
    );
}
