/** Stops resources through Pacemaker, waits for them, and explains why a resource does not stop. */
import { setTimeout as sleep } from "node:timers/promises";
import { observe, observeRecent, type Observation, type ClusterReader } from "../../pacemaker/cib/cibReader";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { PacemakerError } from "../../common/errors";
import { withLaterGroupMembers, type Cib } from "../../pacemaker/model/cib";
import { waitTimeoutSeconds } from "../waits/timeout";
import { findOperatorHold, diagnoseNotStopped, type OperatorHold } from "../../inspect/diagnosis/explain";
import { findDisablingResource, waitForStart } from "../waits/start";
import { explainFreezingTickets } from "../../inspect/diagnosis/causes/dependencies";
import { findFailedUnitStops } from "../../inspect/diagnosis/causes/failedStop";
import { resourceAndAncestors, parsePlacement } from "../../pacemaker/model/placement";
import { isLeftRunning } from "../../pacemaker/marks/serving";
import {
  hasStagedMark,
  holdStoppedCommands,
  releaseHeldStoppedCommands,
  idsWaitingOnlyFor,
} from "../../pacemaker/marks/staged";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { transact } from "../../pacemaker/transaction/transact";
import { waitFor } from "../waits/wait";
import type { ClusterSession } from "../session/clusterSession";

/** The base timeout for a stop. It must exceed the stop timeout of 100 s that pcs gives a systemd resource. */
export const stopTimeoutSeconds = 180;

/**
 * Holds resources stopped and waits until none of them runs. Pacemaker determines the order of the stops. A resource
 * that is unmanaged for its takeover gets the mark, and goes on running.
 *
 * @param subject names the operation in messages, usually by a resource id
 * @param selectResources returns the ids to stop for a given CIB. It throws if the CIB does not allow the stop.
 * @param starter the object that will start them again. For the default, see `holdStoppedCommands`.
 * @throws PacemakerError if a resource does not stop. The resource stays in the CIB.
 */
export async function stopResources(
  session: ClusterWriter,
  subject: string,
  selectResources: (cib: Cib) => readonly string[],
  starter?: string,
): Promise<void> {
  const withoutServing = (cib: Cib, ids: readonly string[]): readonly string[] =>
    ids.filter((id) => !isLeftRunning(cib, id));
  const { cib } = await transact(session, `stop ${subject}`, (observation) => {
    const stopping = selectResources(observation.cib);
    assertStoppable(observation, subject, withoutServing(observation.cib, stopping));
    return stopping.flatMap((id) => holdStoppedCommands(observation.cib, id, starter));
  });
  let stopping = withoutServing(cib, selectResources(cib));
  while (stopping.length > 0)
    try {
      return await waitUntilStopped(session, cib, stopping);
    } catch (error) {
      const remaining = await filterStillStopping(session, stopping);
      if (remaining.length === stopping.length) {
        const stoppedByUs = stopping.filter((id) => holdStoppedCommands(cib, id).length > 0);
        await cancelStopIfUnmanaged(session, subject, stoppedByUs);
        throw error;
      }
      stopping = remaining;
    }
}

/**
 * Returns the resources that are still meant to stop. Another change in this run may have moved and started some of
 * them.
 */
async function filterStillStopping(session: ClusterReader, stopping: readonly string[]): Promise<readonly string[]> {
  const observation = await observe(session).catch(() => undefined);
  return stopping.filter((id) => {
    const primitive = observation?.cib.primitives.get(id);
    return !primitive || findDisablingResource(observation!.cib, id) !== undefined || hasStagedMark(primitive);
  });
}

/**
 * Runs work that stops resources. If it throws a PacemakerError, the resources that are left stopped are added to the
 * message. Pulumi's state still has them as they were, so a plain `pulumi up` would not notice that they are stopped.
 *
 * @param resources the resources that the work stops
 */
export async function withStoppedResourcesInError<Result>(
  session: ClusterReader,
  resources: readonly string[],
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof PacemakerError)) throw error;
    const observation = await observe(session).catch(() => undefined);
    const stopped = resources.filter((id) => {
      const primitive = observation?.cib.primitives.get(id);
      return !observation || (primitive !== undefined && hasStagedMark(primitive));
    });
    if (stopped.length === 0) throw error;
    throw new PacemakerError(
      error.kind,
      `${error.message}\nThese resources ${observation ? "were" : "may have been"} stopped for this change and left stopped: ` +
        `${stopped.join(", ")}. Run the same command again to continue, or run "pulumi up --refresh" to start the resources that are still declared.`,
      error.host,
    );
  }
}

/**
 * Throws if any of the running resources is unmanaged or in maintenance. Pacemaker would not stop it now, but would
 * stop it unexpectedly when the operator ends that state.
 */
export function assertStoppable({ status, cib }: Observation, subject: string, stopping: readonly string[]): void {
  const running = stopping.filter((id) => (status.resources.get(id)?.nodes ?? []).length > 0);
  const operatorHold = running.length > 0 && findOperatorHold(status, cib, running);
  if (operatorHold) throw cannotStopError(subject, running, operatorHold);
}

/** Returns the error for resources that cannot be stopped because they are unmanaged or in maintenance. */
export function cannotStopError(
  subject: string,
  running: readonly string[],
  operatorHold: OperatorHold,
): PacemakerError {
  return new PacemakerError(
    "conflict",
    `${subject}: ${running.join(", ")} cannot be stopped, because ${operatorHold.why}. Nothing was changed. ` +
      `Run "${operatorHold.remedy}" to let Pacemaker manage it, then run this again.`,
  );
}

/**
 * Withdraws our stop request if an operator has made the resources unmanaged in the meantime. They would otherwise stop
 * much later, when they are managed again. A resource whose stop failed keeps its mark, because the remedy is to stop
 * it by hand.
 */
async function cancelStopIfUnmanaged(
  session: ClusterWriter,
  subject: string,
  stopping: readonly string[],
): Promise<void> {
  await transact(session, `start ${subject} again`, ({ cib, status }) =>
    findOperatorHold(status, cib, stopping)
      ? releaseHeldStoppedCommands(
          stopping.filter((id) => {
            const primitive = cib.primitives.get(id);
            return primitive && hasStagedMark(primitive);
          }),
        )
      : [],
  ).catch(() => undefined);
}

/** Waits until none of the resources runs. Throws if one is blocked or the timeout expires. */
export async function waitUntilStopped(session: ClusterReader, cib: Cib, stopping: readonly string[]): Promise<void> {
  await waitFor(session, {
    description: `${stopping.join(" and ")} to stop`,
    resources: stopping,
    timeoutSeconds: waitTimeoutSeconds(session.connection, cib, stopping, stopTimeoutSeconds, ["stop"]),
    // Check every resource on each poll, so that a blocked one throws at once. It would keep earlier members from ever
    // stopping.
    reached: (status) => stopping.map((id) => hasStopped(status, cib, id)).every(Boolean) || undefined,
    explain: (status) => diagnoseNotStopped(status, cib, stopping),
  });
}

/**
 * Whether a resource is inactive on all nodes.
 *
 * @throws PacemakerError (cluster) if the resource is blocked, because it will never stop.
 */
export function hasStopped(status: ClusterStatus, cib: Cib, id: string): boolean {
  const resourceStatus = status.resources.get(id);
  if (!resourceStatus) return true;
  if (resourceStatus.blocked && !resourceStatus.failed)
    throw new PacemakerError(
      "cluster",
      `${id} is blocked on ${resourceStatus.nodes.join(", ")}, so Pacemaker does not stop it. ` +
        `${explainBlocked(cib, id, resourceStatus.nodes.length)}, and run this again.`,
    );
  if (resourceStatus.blocked)
    throw new PacemakerError(
      "cluster",
      `${id} could not be stopped and is blocked on ${resourceStatus.nodes.join(", ")}; it is left in the configuration.\n` +
        `${describeFailures(status, id)}${adviseOnFailedStop(status, id)}, and run this again.`,
    );
  return !resourceStatus.active && resourceStatus.nodes.length === 0;
}

function adviseOnFailedStop(status: ClusterStatus, id: string): string {
  const steps = findFailedUnitStops(status, id).map(({ node, command }) => `"${command}" on ${node}`);
  return steps.length > 0
    ? `Kill its unit, which loses its unsaved data: run ${steps.join(" and ")}`
    : `Stop it there by hand, then run "pcs resource cleanup ${id}"`;
}

/** Explains why a resource is blocked although it has not failed, and gives the remedy. */
function explainBlocked(cib: Cib, id: string, activeNodeCount: number): string {
  if (activeNodeCount > 1)
    return (
      `It is active on more than one node (multiple-active=block): stop it by hand on all but one, then run ` +
      `"pcs resource refresh ${id}"`
    );
  const placement = parsePlacement(cib.text);
  const tickets = explainFreezingTickets(
    { placement, now: Date.now() },
    resourceAndAncestors(placement, id).map((resource) => resource.id),
  );
  return tickets.length > 0
    ? tickets.join("; ")
    : `Another resource must stop or a node must be fenced first, and that is not happening: check "pcs status --full" and ` +
        `"crm_simulate --live-check --show-scores", fix the blocked action that they show`;
}

/** Formats the failed operations of a resource as a list, with one line for each. */
export function describeFailures(status: ClusterStatus, id: string): string {
  return status.failures
    .filter((failure) => failure.resource === id)
    .map(
      ({ task, node, exitStatus, exitReason }) =>
        `- ${id} failed to ${task} on ${node}: ${exitStatus}${exitReason === "" ? "" : ` ("${exitReason}")`}\n`,
    )
    .join("");
}

// Orders the stops of resources that are deleted in parallel. Pulumi deletes an order constraint first, and then its
// resources concurrently. By then the CIB no longer says, for example, that an address must stay up until its service
// has stopped.

/** How long to wait for the other delete calls that Pulumi has started at the same time. */
const concurrentDeleteWindowMs = 200;

/**
 * Waits for the deletes of all resources that must stop before this one. It has no timeout, because each of those
 * deletes has its own and reports its own progress.
 *
 * @throws PacemakerError (conflict) if one of those deletes failed, because its resource may still run and need this
 *   one.
 */
export async function waitForDependentDeletes(session: ClusterSession, id: string): Promise<void> {
  const { deleteOrder } = session.journal;
  if (!deleteOrder.mayHaveToWait(id)) return;
  await sleep(concurrentDeleteWindowMs);
  const failed = await deleteOrder.waitForDependents(id);
  if (failed.length > 0)
    throw new PacemakerError(
      "conflict",
      `${id} was not deleted, because ${failed.join(", ")}, which must stop before it, could not be deleted. Fix that error ` +
        `first: the next run no longer knows their order, and deletes them at the same time.`,
    );
}

/**
 * Starts the resources that an interrupted restart has left stopped. Resources that an operator has disabled stay
 * stopped.
 */
export async function resumeInterruptedRestart(session: ClusterWriter, id: string): Promise<void> {
  const { cib: cibBefore } = await observeRecent(session);
  if (idsWaitingOnlyFor(cibBefore, id).length === 0) return;
  await transact(session, `start ${id} again`, ({ cib }) => releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id)));
  await waitForStart(session, id, withLaterGroupMembers(cibBefore, id));
}

/**
 * Has Pacemaker stop a resource and the later members of its group, and start them again on the same node. Earlier
 * members keep running.
 *
 * @throws PacemakerError if a resource does not stop, or does not start again.
 */
export async function restartResource(session: ClusterWriter, id: string): Promise<void> {
  const { cib: cibBefore } = await observeRecent(session);
  let stopped = withLaterGroupMembers(cibBefore, id);
  await withStoppedResourcesInError(session, stopped, async () => {
    await stopResources(session, id, (cib) => (stopped = withLaterGroupMembers(cib, id)), id);
    await transact(session, `start ${id} again`, ({ cib }) => releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id)));
  });
  await waitForStart(session, id, stopped);
}
