/** Takes a drill from its fault through the failover to the recovery of the cluster. */
import type { ClusterReader, Observation } from "../../pacemaker/cib/cibReader";
import { cleanUpResource } from "../../pacemaker/cib/cleanUp";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { deprioritizeNode, withNodeFailover } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { scaleLimit } from "../../common/timeoutFactor";
import type { Cib } from "../../pacemaker/model/cib";
import type { DrillClient, DrillClientOptions } from "./client";
import { awaitIdleScript, endFaultScript, injectFaultScript, rejoinScript, type FaultKind } from "./fault";
import { fenceNode, readMachines } from "./fence";
import { findRefusal, runDrillScript } from "./nodes";
import { isFencingProven, isServiceFault, type FencingReport, type DrillKind } from "./report";
import type { DrillTarget } from "./target";
import { waitForDrillRecovery, waitForFailover } from "./wait";

/** A drill whose checks have passed, and whose client is being served. */
export interface RunningDrill {
  readonly drillId: string;
  readonly target: DrillTarget;
  readonly faultNode: ClusterNode;
  readonly client: DrillClient;
}

export interface FaultOutcome {
  readonly faultAt: number;
  readonly revertedAt: number;
  /** The node that served clients after the fault. Undefined if there was no failover. */
  readonly servingNode: string | undefined;
  /** Why the node that served clients after the fault did not take their mail. */
  readonly refusesMail: string | undefined;
  /** Why the node that serves clients after the recovery does not take their mail. */
  readonly lastRefusal: string | undefined;
  readonly fencing?: FencingReport | undefined;
  readonly errors: readonly unknown[];
}

/** Fences the node, and watches the failover while the machine boots, because the stack may move back afterwards. */
export async function fenceAndAwaitReturn(
  session: ClusterReader,
  options: DrillOptions,
  { target: stack, faultNode, client }: RunningDrill,
  observation: Observation,
): Promise<FaultOutcome> {
  const { node } = faultNode;
  const target = { ...stack, node };
  const machines = await readMachines(session, observation);
  if (options.signal.aborted) throw interruptedError(target);
  options.tell(`fencing ${node}, and waiting for it to boot`);
  const faultAt = Date.now();
  const watching = new AbortController();
  const fenced = fenceNode(session, observation.cib, machines, node, options);
  const failover = waitForFailover(session, target, client, faultAt, { ...options, signal: watching.signal });
  failover.catch(() => undefined);
  const errors: unknown[] = [];
  let fencing: FencingReport | undefined;
  let servingNode: string | undefined = stack.node;
  let revertedAt: number | undefined;
  let refusesMail: string | undefined;
  try {
    const bootIds = await fenced;
    if (options.signal.aborted)
      throw new PacemakerError("timeout", `${target.id}: the drill was interrupted. Check that ${node} boots.`);
    fencing = bootIds;
    if (isFencingProven(fencing)) {
      servingNode = await failover;
      revertedAt = Date.now();
      await runDrillScript(faultNode, "start the cluster", rejoinScript(target));
      await waitForDrillRecovery(session, target, client, options.seconds);
      refusesMail = await findRefusal(session, target);
      if (options.signal.aborted) throw interruptedError(target);
    }
  } catch (error) {
    errors.push(error);
  } finally {
    watching.abort();
  }
  // If the drill has not brought the node back, every outage belongs to the fault.
  revertedAt ??= Infinity;
  return { faultAt, revertedAt, servingNode, refusesMail, lastRefusal: refusesMail, fencing, errors };
}

/** Injects the fault, and waits for the failover. Even if that fails, it reverts the fault and waits for the recovery. */
export async function injectAndRevertFault(
  session: ClusterReader,
  options: DrillOptions & { readonly kind: FaultKind },
  drill: RunningDrill,
  cib: Cib,
): Promise<FaultOutcome> {
  const { drillId, target, faultNode, client } = drill;
  const { kind, seconds, tell } = options;
  tell(`${kind} on ${target.node}, where ${target.id} runs`);
  const { group } = cib.primitives.get(target.service ?? "") ?? {};
  const faultTarget = { ...target, isMember: group !== undefined, timeoutFactor: session.connection.timeoutFactor };
  let faultAt = Date.now();
  const errors: unknown[] = [];
  let servingNode: string | undefined;
  let refusesMail: string | undefined;
  try {
    const injection = await runDrillScript(
      faultNode,
      `inject the fault "${kind}"`,
      injectFaultScript(kind, faultTarget, drillId, 2 * seconds + scaleLimit(session.connection, 30)),
    );
    // The script prints the exact time of the fault. Use it if it is plausible by the local clock.
    const reportedFaultAt = Number(injection.trim().split("\n")[0]) * 1000;
    if (reportedFaultAt >= faultAt && reportedFaultAt <= Date.now()) faultAt = reportedFaultAt;
    // The faulty node may be leaving the cluster, so send further queries to another node.
    if (session.nodes.clusterNode?.node === target.node) deprioritizeNode(session, session.nodes.clusterNode);
    servingNode = await waitForFailover(session, target, client, faultAt, options);
    if (servingNode !== undefined && !options.signal.aborted) refusesMail = await findRefusal(session, target);
  } catch (error) {
    errors.push(error);
  }
  const revertedAt = Date.now();
  tell("reverting the fault");
  let lastRefusal: string | undefined;
  try {
    await revertAndAwaitRecovery(session, options, drill, endFaultScript(kind, faultTarget, drillId));
    if (options.signal.aborted) throw interruptedError(target);
    // The stack may have moved back to a node that greets clients, but does not take their mail.
    lastRefusal = await findRefusal(session, target);
  } catch (error) {
    errors.push(error);
  }
  return { faultAt, revertedAt, servingNode, refusesMail, lastRefusal, errors };
}

async function revertAndAwaitRecovery(
  session: ClusterReader,
  { kind, seconds }: DrillOptions,
  { target, faultNode, client }: RunningDrill,
  revertScript: string,
): Promise<void> {
  const revertFault = () => runDrillScript(faultNode, "revert the fault", revertScript);
  const killedService = kind === "kill" ? target.service : undefined;
  // Reverting a kill only means cleaning up the failure. Any node can do that, even if the target node is
  // unreachable.
  if (killedService === undefined) await revertFault();
  else await cleanUpWhenIdle(session, killedService, target.node).catch(() => undefined);
  try {
    await waitForDrillRecovery(session, target, client, seconds);
  } finally {
    // If the wait for the failover ended early, Pacemaker or the health check may only now have recorded the failure.
    if (killedService !== undefined) await cleanUpResource(session, killedService, target.node);
    if (isServiceFault(kind)) await revertFault();
  }
}

/** Cleans up the failure of a killed service, once the cluster has stopped what was left of it. */
async function cleanUpWhenIdle(session: ClusterReader, service: string, node: string): Promise<void> {
  await withNodeFailover(session, (clusterNode) =>
    runDrillScript(clusterNode, "wait for the cluster", awaitIdleScript(clusterNode.host)),
  );
  await cleanUpResource(session, service, node);
}

export function interruptedError({ id }: DrillTarget): PacemakerError {
  return new PacemakerError("timeout", `${id}: the drill was interrupted. Its changes were reverted.`);
}

export interface DrillOptions {
  readonly kind: DrillKind;
  /** The id of the group or address resource. May be omitted if the cluster has only one. */
  readonly group?: string | undefined;
  /** The node that a `fence` drill fences. Default: the one that runs the stack. */
  readonly node?: string | undefined;
  readonly port: number;
  /** Whether the client waits for a greeting ("220"). */
  readonly greets: boolean;
  /**
   * The time limit in seconds. It applies once to the failover and once to the recovery after the fault is reverted.
   */
  readonly seconds: number;
  /**
   * Whether a `hang` drill may run although no health check would detect the hang. Clients then get no answer for
   * `seconds`.
   */
  readonly allowsUncheckedHang?: boolean;
  readonly mail?: DrillClientOptions["mail"];
  /** Receives progress messages. */
  readonly tell: (text: string) => void;
  readonly signal: AbortSignal;
}
