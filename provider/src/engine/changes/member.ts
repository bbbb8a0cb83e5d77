/**
 * Steps before and after the create or update of a primitive: tracking its group membership, and cleaning up its
 * failures.
 */
import { PacemakerError } from "../../common/errors";
import { findNodeByName, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { systemctl } from "../../pacemaker/systemd/inspect";
import {
  failedStopDiagnostic,
  findFailedUnitStops,
  type FailedUnitStop,
} from "../../inspect/diagnosis/causes/failedStop";
import { formatDiagnostic } from "../../inspect/diagnosis/diagnostic";
import type { Cib } from "../../pacemaker/model/cib";
import { hasStagedMark } from "../../pacemaker/marks/staged";
import { movingMark } from "../../pacemaker/model/markNames";
import { hasOperationInProgress, type ClusterStatus } from "../../pacemaker/model/status";
import { normalizeRole } from "../../pacemaker/model/values";
import { cleanUpResource } from "../../pacemaker/cib/cleanUp";
import { observeRecent, observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { leaveGroup, startStandalone } from "./leaveGroup";
import { recordFailedFollowers } from "../waits/start";
import type { ClusterSession } from "../session/clusterSession";
import type { Membership } from "../session/journal/groupMembers";

/**
 * Runs after the checks and before a primitive is changed. It records the declared group and earlier failures in the
 * journal, and completes an unfinished move out of a group.
 */
export async function prepareMember(
  session: ClusterSession,
  member: Membership,
  previous: Membership | undefined,
): Promise<void> {
  session.journal.groups.recordDeclared(member);
  const isRetry = previous !== undefined && "incomplete" in previous;
  const observation = await (previous ? observeRecent : observeShared)(session);
  recordFailedFollowers(session, observation, member.resourceId, isRetry);
  await leaveFormerGroup(session, member, previous);
}

/**
 * Returns whether a primitive existed before its change, and whether it is now held stopped for its group or its start
 * blockers. A member that waits for its group is recorded in the journal.
 *
 * @param before the CIB before the change
 */
export async function recordAppliedMember(
  session: ClusterSession,
  before: Cib,
  member: Membership & { readonly requiredBy?: string },
): Promise<{ existed: boolean; isStaged: boolean }> {
  const { resourceId, group } = member;
  const existed = before.primitives.has(resourceId);
  const mayStartWithoutGroup = session.journal.groups.hasPosition(member) || member.requiredBy !== undefined;
  const hasStarted = mayStartWithoutGroup && !isStagedIn((await observeRecent(session)).cib, resourceId);
  // An existing member also counts as new if an interrupted run created it and never added it to its group.
  const isNewMember = group !== undefined && !hasStarted && (!existed || isStagedOutsideGroup(before, resourceId));
  if (isNewMember) session.journal.groups.recordWaiting(resourceId, group);
  // A standalone resource may be held stopped until its declared constraints or clone exist.
  const isStaged = isNewMember || (group === undefined && isStagedIn((await observeRecent(session)).cib, resourceId));
  // Prefetch the CIB for the group's handler, which runs next. That handler reports any read error itself.
  if (isStaged) observeRecent(session).catch(() => undefined);
  return { existed, isStaged };
}

/**
 * Whether a primitive is held stopped outside any group. Its declared group will start it, whatever it was waiting for.
 */
function isStagedOutsideGroup(cib: Cib, id: string): boolean {
  return cib.primitives.get(id)?.group === undefined && isStagedIn(cib, id);
}

function isStagedIn(cib: Cib, id: string): boolean {
  const primitive = cib.primitives.get(id);
  return primitive !== undefined && hasStagedMark(primitive);
}

/**
 * Moves a standalone resource out of the group that it is still in, and starts it. The group should have released it
 * after an earlier change, but Pulumi no longer updates that group.
 */
async function leaveFormerGroup(
  session: ClusterSession,
  { resourceId: id, group }: Membership,
  previous: Membership | undefined,
): Promise<void> {
  if (!previous || previous.group !== undefined || group !== undefined) return;
  const { cib } = await observeRecent(session);
  const primitive = cib.primitives.get(id);
  if (primitive?.group === undefined || primitive.meta[movingMark] !== id) return;
  await leaveGroup(session, primitive.group, [id]);
  await startStandalone(session, [id]);
}

/**
 * Cleans up the failures of resources that are not running, so that Pacemaker tries to start them again. Pacemaker
 * cannot know whether the cause has been fixed.
 */
export async function cleanUpFailures(
  session: ClusterReader,
  status: ClusterStatus,
  resources: readonly string[],
): Promise<void> {
  for (const id of findFailedResources(status, resources)) await cleanUpResource(session, id);
}

/**
 * Cleans up the failures of a resource that has just been changed. A cleanup before the change would retry it with the
 * old configuration, such as a timeout that is too short.
 *
 * @param before the status before the change. A resource that was running then is only restarting, so its old failures
 *   are kept and still ban it from those nodes.
 */
export async function cleanUpAfterChange(session: ClusterReader, id: string, before: ClusterStatus): Promise<void> {
  const role = before.resources.get(id)?.role;
  if (role === undefined || isRunning(role)) return;
  const { status } = await observeRecent(session);
  await cleanUpFailures(session, status, [id]);
}

/** Cleans up the failures of cloned primitives that run on some nodes and have failed on others. */
export async function cleanUpFailedInstances(
  session: ClusterReader,
  { resources, failures }: ClusterStatus,
  primitives: readonly string[],
): Promise<void> {
  for (const id of primitives) {
    const nodes = resources.get(id)?.nodes ?? [];
    const hasFailedElsewhere = failures.some(({ resource, node }) => resource === id && !nodes.includes(node));
    if (nodes.length > 0 && hasFailedElsewhere) await cleanUpResource(session, id);
  }
}

/**
 * Returns the resources that need a cleanup: they have failures, and are not running, blocked or in the middle of an
 * operation.
 */
export function findFailedResources(status: ClusterStatus, resources: readonly string[]): string[] {
  return resources.filter((id) => {
    const failed = status.failures.some((failure) => failure.resource === id);
    const resourceStatus = status.resources.get(id);
    if (!failed || !resourceStatus || resourceStatus.blocked || hasOperationInProgress(resourceStatus)) return false;
    return !isRunning(resourceStatus.role);
  });
}

/**
 * Whether a role means that the resource runs. Instances of a promotable clone are Promoted or Unpromoted, not Started.
 */
const isRunning = (role: string): boolean => ["started", "promoted", "unpromoted"].includes(normalizeRole(role));

/**
 * Cleans up resources that are blocked after a failed stop, so that Pacemaker manages them again. Call it only once
 * they are no longer meant to stop, or Pacemaker would retry the stop.
 *
 * @param status the cluster status before the change
 * @throws PacemakerError (cluster) if systemd is still stopping one of their units.
 */
export async function cleanUpBlocked(
  session: ClusterReader,
  status: ClusterStatus,
  resources: readonly string[],
): Promise<void> {
  for (const id of findBlockedResources(status, resources)) {
    for (const stop of findFailedUnitStops(status, id)) await assertStopHasEnded(session, stop);
    await cleanUpResource(session, id);
  }
}

/** A cleanup during the stop would erase the cause, and Pacemaker would then wait for minutes on its probe. */
async function assertStopHasEnded(session: NodeClient, stop: FailedUnitStop): Promise<void> {
  const clusterNode = await findNodeByName(session, stop.node);
  const state = await clusterNode?.host.exec([systemctl, "show", "--property=ActiveState", "--", stop.unit], {
    reads: true,
  });
  if (state?.stdout.includes("ActiveState=deactivating"))
    throw new PacemakerError("cluster", `${formatDiagnostic(failedStopDiagnostic(stop))}, and run this again.`);
}

/** Returns the resources that are both failed and blocked, as they are after a failed stop. */
export function findBlockedResources(status: ClusterStatus, resources: readonly string[]): string[] {
  return resources.filter((id) => {
    const resourceStatus = status.resources.get(id);
    return resourceStatus?.blocked === true && resourceStatus.failed;
  });
}
