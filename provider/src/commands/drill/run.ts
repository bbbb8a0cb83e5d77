/** Runs a failover drill from the preflight checks to the report. */
import { randomBytes } from "node:crypto";
import type { ClusterReader } from "../../cluster/cibReader";
import type { ClusterNode } from "../../cluster/nodes/clusterNode";
import { findLongestOutage, type ClientProbe } from "./outage";
import { parseFailoverLog, computeFailoverPhases, type FailoverLog } from "./phases";
import { isFencingProven, isServiceFault, type DrillReport, type DrillKind } from "./report";
import { PacemakerError } from "../../common/errors";
import { scaleLimit } from "../../common/timeoutFactor";
import { deprioritizeNode, withNodeFailover, type NodeClient } from "../../cluster/nodes/nodeSet";
import type { Cib } from "../../model/cib";
import { findNode } from "../../remotePostfix/queues";
import { cleanUpResource } from "../../cluster/cleanUp";
import { startDrillClient, type DrillClient, type DrillClientOptions } from "./client";
import { awaitIdleScript, endFaultScript, injectFaultScript, rejoinScript, type FaultKind } from "./fault";
import {
  inspectCrashReport,
  hasMainProcess,
  readFailoverLog,
  assertUnitIsNotWrapper,
  runDrillScript,
  collectMailReport,
} from "./nodes";
import { assertNodesTakeMail, findRefusal } from "./intake";
import { assertDrillIsSafe } from "./preflight";
import { findDrillTarget, parseCorosyncTimeouts, type DrillTarget } from "./target";
import { waitForDrillRecovery, requiredAnswerCount, waitForFailover, pollDrillCondition } from "./wait";
import { fenceNode, readMachines } from "./fence";
import { findFenceRefusal } from "./fenceRefusal";
import type { Observation } from "../../cluster/observation";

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

/**
 * Injects one fault on the node that runs the stack, and watches with a client until any node serves the address again.
 * The fault is always reverted. If the connection to the node is lost, a systemd timer on the node reverts it.
 *
 * @throws PacemakerError (conflict) before any change, if the stack would not survive the fault.
 * @throws PacemakerError (timeout) after reverting the fault, if clients were not served again in time. For a hang
 *   without a health check, the report states this instead.
 */
export async function performDrill(
  session: ClusterReader,
  options: DrillOptions,
): Promise<{ report: DrillReport; probes: readonly ClientProbe[] }> {
  const { kind, port, greets, signal } = options;
  const { target, observation } = await findDrillTarget(session, options.group);
  const crashReport = kind === "kill" ? await inspectCrashReport(session, target) : undefined;
  const { node = target.node } = options;
  const refusal = kind === "fence" ? await findFenceRefusal(session, observation, node) : undefined;
  if (refusal !== undefined)
    throw new PacemakerError("conflict", `${target.id}: cannot run the drill "fence": ${refusal}. Nothing was done.`);
  await assertDrillIsSafe(session, { ...target, node }, observation, { ...options, ...crashReport });
  const faultNode = await findNode(session, node);
  if (isServiceFault(kind)) await assertUnitIsNotWrapper(kind, faultNode, target);
  await assertNodesTakeMail(session, kind, target, observation);
  const bounds = {
    monitorIntervalMs: target.monitorIntervalMs,
    ...parseCorosyncTimeouts((await runDrillScript(faultNode, "read corosync's settings", "corosync-cmapctl")).stdout),
    hasMainProcess: await hasMainProcess(faultNode, target),
    reportsCrashes: crashReport?.reportsCrashes,
    healthCheck: target.healthCheck?.isRunning ? target.healthCheck.settings : undefined,
  };
  const drillId = `drill-${randomBytes(6).toString("hex")}`;
  const startedAt = Date.now();
  const client = startDrillClient(
    { ip: target.ip, port, greets, ...(options.mail && { mail: options.mail }) },
    drillId,
  );
  try {
    if (!(await pollDrillCondition(10, signal, () => client.served(startedAt) >= requiredAnswerCount)))
      throw new PacemakerError(
        "connect",
        `${target.ip}:${port} does not answer from this machine: ${client.probes.length} attempts, ${client.served(0)} answers. Run the ` +
          `drill on a machine that can reach the address, and check the port (--client-port). Nothing was done.`,
      );
    if (signal.aborted) throw interruptedError(target);
    const drill: RunningDrill = { drillId, target, faultNode, client };
    const outcome =
      kind === "fence"
        ? await fenceAndAwaitReturn(session, options, drill, observation)
        : await injectAndRevertFault(session, { ...options, kind }, drill, observation.cib);
    if (signal.aborted) throw interruptedError(target);
    await client.stop();
    return { probes: client.probes, report: await buildReport(session, options, drill, outcome, bounds) };
  } finally {
    await client.stop();
  }
}

/** A drill whose checks have passed, and whose client is being served. */
interface RunningDrill {
  readonly drillId: string;
  readonly target: DrillTarget;
  readonly faultNode: ClusterNode;
  readonly client: DrillClient;
}

interface FaultOutcome {
  readonly faultAt: number;
  readonly revertedAt: number;
  /** The node that served clients after the fault. Undefined if there was no failover. */
  readonly servingNode: string | undefined;
  readonly refusesMail: DrillReport["refusesMail"];
  readonly fencing?: DrillReport["fencing"];
}

/** Fences the node, and watches the failover while the machine boots, because the stack may move back afterwards. */
async function fenceAndAwaitReturn(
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
  try {
    const fencing = await fenced;
    if (options.signal.aborted)
      throw new PacemakerError("timeout", `${target.id}: the drill was interrupted. Check that ${node} boots.`);
    if (!isFencingProven(fencing))
      return { faultAt, revertedAt: Date.now(), servingNode: stack.node, refusesMail: undefined, fencing };
    const servingNode = await failover;
    const revertedAt = Date.now();
    await runDrillScript(faultNode, "start the cluster", rejoinScript(target));
    await waitForDrillRecovery(session, target, client, options.seconds);
    return { faultAt, revertedAt, servingNode, refusesMail: await findRefusal(session, target), fencing };
  } finally {
    watching.abort();
  }
}

/** Injects the fault, and waits for the failover. Even if that fails, it reverts the fault and waits for the recovery. */
async function injectAndRevertFault(
  session: ClusterReader,
  options: DrillOptions & { readonly kind: FaultKind },
  { drillId, target, faultNode, client }: RunningDrill,
  cib: Cib,
): Promise<FaultOutcome> {
  const { kind, seconds, tell } = options;
  tell(`${kind} on ${target.node}, where ${target.id} runs`);
  const { group } = cib.primitives.get(target.service ?? "") ?? {};
  const faultTarget = { ...target, isMember: group !== undefined, timeoutFactor: session.connection.timeoutFactor };
  let faultAt = Date.now();
  let drillError: unknown;
  let servingNode: string | undefined;
  let refusesMail: string | undefined;
  try {
    const injection = await runDrillScript(
      faultNode,
      `inject the fault "${kind}"`,
      injectFaultScript(kind, faultTarget, drillId, 2 * seconds + scaleLimit(session.connection, 30)),
    );
    // The script prints the exact time of the fault. Use it if it is plausible by the local clock.
    const reportedFaultAt = Number(injection.stdout.trim().split("\n")[0]) * 1000;
    if (reportedFaultAt >= faultAt && reportedFaultAt <= Date.now()) faultAt = reportedFaultAt;
    // The faulty node may be leaving the cluster, so send further queries to another node.
    if (session.nodes.clusterNode?.node === target.node) deprioritizeNode(session, session.nodes.clusterNode);
    servingNode = await waitForFailover(session, target, client, faultAt, options);
    if (servingNode !== undefined && !options.signal.aborted) refusesMail = await findRefusal(session, target);
  } catch (error) {
    drillError = error;
  }
  const revertedAt = Date.now();
  tell("reverting the fault");
  const revertFault = () => runDrillScript(faultNode, "revert the fault", endFaultScript(kind, faultTarget, drillId));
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
  if (drillError) throw drillError;
  return { faultAt, revertedAt, servingNode, refusesMail };
}

/** Cleans up the failure of a killed service, once the cluster has stopped what was left of it. */
async function cleanUpWhenIdle(session: ClusterReader, service: string, node: string): Promise<void> {
  await withNodeFailover(session, (clusterNode) =>
    runDrillScript(clusterNode, "wait for the cluster", awaitIdleScript(clusterNode.host)),
  );
  await cleanUpResource(session, service, node);
}

/** Builds the report from the probes of the stopped client and the logs of the nodes. */
async function buildReport(
  session: NodeClient,
  options: DrillOptions,
  { target, client }: RunningDrill,
  { faultAt, revertedAt, servingNode, refusesMail, fencing }: FaultOutcome,
  bounds: DrillReport["bounds"],
): Promise<DrillReport> {
  const { kind, port, seconds } = options;
  // Without a failover, the outage lasted until after the fault was reverted, so the later probes count too.
  const noFailover = servingNode === undefined;
  const outage = findLongestOutage(
    client.probes.filter(({ began: at }) => noFailover || at <= revertedAt),
    faultAt,
  );
  const recoveryFrom = Math.max(revertedAt, (outage?.to ?? 0) + 1);
  const logs = await Promise.all(
    session.connection.hosts.map((address) => readFailoverLog(session, address, faultAt / 1000 - 1, target.instance)),
  );
  const loggedHistory = parseFailoverLog(logs.join("\n"));
  // If the target is not Postfix, ignore Postfix starts in the log: they belong to another stack that moved too.
  const history: FailoverLog = target.instance === undefined ? { ...loggedHistory, daemons: [] } : loggedHistory;
  return {
    kind,
    target: target.id,
    address: target.ip,
    port,
    from: target.node,
    to: servingNode ?? target.node,
    fault: faultAt,
    outage,
    bounds,
    ...(noFailover && { noFailoverWithinMs: seconds * 1000 }),
    ...(refusesMail !== undefined && { refusesMail }),
    ...(fencing && { fencing }),
    onReturn: findLongestOutage(client.probes, recoveryFrom),
    phases:
      outage && !noFailover
        ? computeFailoverPhases({
            fault: faultAt / 1000,
            served: outage.to / 1000,
            history,
            address: target.addressId,
            service: target.service,
            members: target.members,
          })
        : [],
    probes: client.probes.length,
    failedProbes: client.probes.filter(({ ok }) => !ok).length,
    sessionsReset: client.resets(),
    connectionsRefused: client.refusals(),
    longestWaitMs: client.longestWaitMs(),
    ...(options.mail && { mail: await collectMailReport(session, target, client) }),
  };
}

function interruptedError({ id }: DrillTarget): PacemakerError {
  return new PacemakerError("timeout", `${id}: the drill was interrupted. Its changes were reverted.`);
}
