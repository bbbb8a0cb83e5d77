/** Runs a failover drill from the preflight checks to the report. */
import { randomBytes } from "node:crypto";
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import { isGated } from "../../pacemaker/model/jointView";
import { findNode } from "../../mail/queues/queues";
import { findAddressRefusal, readAgreedView } from "./agreement";
import { startDrillClient } from "./client";
import { fenceAndAwaitReturn, injectAndRevertFault, interruptedError, type RunningDrill } from "./course";
import { findFenceRefusal } from "./fenceRefusal";
import { finishDrill } from "./finish";
import { assertNodesTakeMail } from "./intake";
import { inspectCrashReport, hasMainProcess, assertUnitIsNotWrapper, runDrillScript } from "./nodes";
import type { DrillOptions } from "./options";
import type { ClientProbe } from "./outage";
import { assertDrillIsSafe } from "./preflight";
import { isServiceFault, type DrillReport } from "./report";
import { findDrillTarget, parseCorosyncTimeouts } from "./target";
import { requiredAnswerCount, pollDrillCondition } from "./wait";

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
  const crashReport = kind === "kill" ? await inspectCrashReport(session, target) : undefined;
  const { node = target.node } = options;
  const refusal =
    findAddressRefusal(firstView, target) ??
    (kind === "fence" ? await findFenceRefusal(session, observation, node) : undefined);
  if (refusal !== undefined)
    throw new PacemakerError("conflict", `${target.id}: cannot run the drill "${kind}": ${refusal}. Nothing was done.`);
  // The trials of the fencing devices can take minutes, in which a node may have lost a vote.
  const view = kind === "fence" ? await readAgreedView(session, kind) : firstView;
  await assertDrillIsSafe(view, { ...target, node }, observation, { ...options, ...crashReport });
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
    const report = await finishDrill(session, options, drill, outcome, bounds);
    return { report, probes: client.probes, errors: outcome.errors };
  } finally {
    await client.stop();
  }
}
