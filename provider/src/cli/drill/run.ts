/** Runs a failover drill from the preflight checks to the report. */
import { randomBytes } from "node:crypto";
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError, errorMessage } from "../../common/errors";
import { isGated } from "../../pacemaker/model/jointView";
import { findNode } from "../../mail/queues/queues";
import { findAddressRefusal, readAgreedView } from "./agreement";
import { startDrillClient } from "./client";
import {
  fenceAndAwaitReturn,
  injectAndRevertFault,
  interruptedError,
  type RunningDrill,
  type DrillOptions,
  type FaultOutcome,
} from "./course";
import { findFenceRefusal } from "./fenceRefusal";
import {
  assertNodesTakeMail,
  isCrashReported,
  hasMainProcess,
  assertUnitIsNotWrapper,
  runDrillScript,
  collectMailReport,
  readFailoverLog,
} from "./nodes";
import { findOutages, type ClientProbe } from "./outage";
import { assertDrillIsSafe } from "./preflight";
import { isServiceFault, formatSeconds, outageDurationMs, refusedDrill, type DrillReport } from "./report";
import { findDrillTarget, parseCorosyncTimeouts, type DrillTarget } from "./target";
import { requiredAnswerCount, pollDrillCondition } from "./wait";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { computeFailoverPhases, parseFailoverLog, type FailoverLog } from "./phases";

export interface DrillResult {
  readonly report: DrillReport;
  readonly probes: readonly ClientProbe[];
  /** What has failed since the fault, such as a wait that reached its time limit. */
  readonly errors: readonly unknown[];
}

/**
 * Injects one fault on the node that runs the stack, and watches with a client until the drill ends. The fault is always
 * reverted. If the connection to the node is lost, a systemd timer on the node reverts it. From the fault on, a failure
 * is returned beside the report, so that it cannot hide what the client has seen.
 *
 * @throws PacemakerError before any change, if the stack would not survive the fault, or does not serve the client.
 */
export async function performDrill(session: ClusterReader, options: DrillOptions): Promise<DrillResult> {
  const { kind, port, greets, signal } = options;
  const firstView = await readAgreedView(session, kind);
  const { target, observation } = await findDrillTarget(session, options.group, isGated(firstView.source.status));
  const reportsCrashes = kind === "kill" ? await isCrashReported(session, target) : undefined;
  const { node = target.node } = options;
  const refusal =
    findAddressRefusal(firstView, target) ??
    (kind === "fence" ? await findFenceRefusal(session, observation, node) : undefined);
  if (refusal !== undefined) throw refusedDrill(kind, refusal, target.id);
  // The trials of the fencing devices can take minutes, in which a node may have lost a vote.
  const view = kind === "fence" ? await readAgreedView(session, kind) : firstView;
  await assertDrillIsSafe(view, { ...target, node }, observation, { ...options, reportsCrashes });
  const faultNode = await findNode(session, node);
  if (isServiceFault(kind)) await assertUnitIsNotWrapper(kind, faultNode, target);
  await assertNodesTakeMail(session, kind, target, observation);
  const bounds = {
    monitorIntervalMs: target.monitorIntervalMs,
    ...parseCorosyncTimeouts(await runDrillScript(faultNode, "read corosync's settings", "corosync-cmapctl")),
    hasMainProcess: await hasMainProcess(faultNode, target),
    reportsCrashes,
    healthCheck: target.healthCheck?.isRunning ? target.healthCheck.settings : undefined,
  };
  const drillId = `drill-${randomBytes(6).toString("hex")}`;
  const startedAt = Date.now();
  const client = startDrillClient({ ip: target.ip, port, greets, mail: options.mail }, drillId);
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
    const report = await finishDrill(session, options, drill, outcome, bounds);
    return { report, probes: client.probes, errors: outcome.errors };
  } finally {
    await client.stop();
  }
}

/** How long the end of a drill waits for one more answer. It is longer than one attempt of the client may take. */
const lastAnswerSeconds = 3;

async function finishDrill(
  session: NodeClient,
  options: DrillOptions,
  { target, client }: RunningDrill,
  { faultAt, revertedAt, servingNode, refusesMail, lastRefusal, fencing, errors }: FaultOutcome,
  bounds: DrillReport["bounds"],
): Promise<DrillReport> {
  const { kind, port, greets, seconds } = options;
  const hasFailed = errors.length > 0;
  await client.finishMail();
  const history = servingNode === undefined || hasFailed ? undefined : await readHistory(session, target, faultAt);
  const mail = options.mail && (await collectMailReport(session, target, client));
  const askedAt = Date.now();
  const isServed = await pollDrillCondition(lastAnswerSeconds, undefined, () => client.served(askedAt) > 0);
  const unservedAt = isServed ? undefined : Date.now();
  await client.stop();

  const outages = findOutages(client.probes, { faultAt, revertedAt, unservedAt });
  const servedAt = outages.failoverOutage?.to;
  const downAtEnd = isServed
    ? lastRefusal
    : `${target.ip}:${port} has not answered for the last ${formatSeconds(outageDurationMs(outages.gaps.at(-1)))} of the drill, ` +
      `and the outage goes on. "npx pulumi-pacemaker explain" says why.`;
  const refusal = refusesMail ?? lastRefusal;
  return {
    kind,
    target: target.id,
    address: target.ip,
    port,
    greets,
    from: target.node,
    to: servingNode ?? target.node,
    fault: faultAt,
    ...outages,
    bounds,
    ...(downAtEnd !== undefined && { downAtEnd }),
    ...(hasFailed && { errors: errors.map(errorMessage) }),
    ...(servingNode === undefined && !hasFailed && { noFailoverWithinMs: seconds * 1000 }),
    ...(refusal !== undefined && { refusesMail: refusal }),
    ...(fencing && { fencing }),
    phases:
      history && servedAt !== undefined && servedAt !== unservedAt
        ? computeFailoverPhases({
            fault: faultAt / 1000,
            served: servedAt / 1000,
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
    ...(mail && { mail }),
  };
}

async function readHistory(session: NodeClient, { instance }: DrillTarget, faultAt: number): Promise<FailoverLog> {
  const logs = await Promise.all(
    session.connection.hosts.map((address) => readFailoverLog(session, address, faultAt / 1000 - 1, instance)),
  );
  const history = parseFailoverLog(logs.join("\n"));
  // If the target is not Postfix, ignore Postfix starts in the log: they belong to another stack that moved too.
  return instance === undefined ? { ...history, daemons: [] } : history;
}
