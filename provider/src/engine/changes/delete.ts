/** Stops a primitive and removes it from the CIB. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { Plan } from "../../pacemaker/transaction/plan";
import { PacemakerError, refusedChange } from "../../common/errors";
import { scaleLimit } from "../../common/timeoutFactor";
import { withLaterGroupMembers, type Cib, type Primitive } from "../../pacemaker/model/cib";
import { stagedMark } from "../../pacemaker/model/markNames";
import { assertNotInCloneOrBundle, assertNoSharedParts } from "../../pacemaker/model/unsupported";
import {
  removeFromTagsCommands,
  deletePrimitiveCommand,
  deletePrimitiveByXPathCommands,
} from "../../pacemaker/model/removal";
import { isTargetRoleStopped, releaseHeldStoppedCommands, idsWaitingOnlyFor } from "../../pacemaker/marks/staged";
import { isLeftRunning } from "../../pacemaker/marks/serving";
import { findHotStandby } from "../../pacemaker/model/hotStandby";
import { asResourceDeletion } from "../../pacemaker/pcs/commands";
import { diagnoseNotStopped } from "../../inspect/diagnosis/explain";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { observeRecent } from "../../pacemaker/cib/cibReader";
import {
  findEmptiedGroup,
  assertNoDisabledGroupEmptied,
  warnAboutEmptiedGroup,
  warnAboutLostReferences,
} from "./references";
import { holdDependents } from "./marks/holdDependents";
import {
  hasStopped,
  withStoppedResourcesInError,
  stopResources,
  stopTimeoutSeconds,
  waitUntilStopped,
  waitForDependentDeletes,
} from "./stop";
import { forgetIfServing } from "./takeover";
import { transact } from "../../pacemaker/transaction/transact";
import { markDependentsDirty, recordPosition } from "./marks/restore";
import { snapshotHotStandby } from "../../pacemaker/marks/groupPosition";
import { waitFor } from "../waits/wait";
import type { ClusterSession } from "../session/clusterSession";

/**
 * Stops a primitive and removes it from the CIB. If it is in its declared group, the later members stop first and start
 * again after the removal. During a replacement they stay stopped instead, so that they never run without it.
 *
 * @param ownGroup the group that the program declared for the primitive
 * @param ownClone the hot-standby clone that the primitive may be in
 * @param isBeingReplaced whether the primitive, or a replacement for it, is created next
 * @throws PacemakerError (conflict) if the primitive is in any other group, or (cluster) if it does not stop.
 */
export async function removePrimitive(
  session: ClusterSession,
  id: string,
  ownGroup: string | undefined,
  ownClone?: string,
  isBeingReplaced = false,
): Promise<void> {
  const hadLaterMembers = await session.journal.removed.whileDeleting(id, async () => {
    await waitForDependentDeletes(session, id);
    await forgetIfServing(session, id);
    return stopAndRemove(session, id, ownGroup, ownClone, isBeingReplaced);
  });
  if (ownGroup !== undefined && hadLaterMembers && !isBeingReplaced) await startLaterMembers(session, id, ownGroup);
}

/**
 * Starts the group members that were stopped for the removal of an earlier member. Members that come after another
 * member that is still being deleted stay stopped.
 */
async function startLaterMembers(session: ClusterSession, id: string, group: string): Promise<void> {
  await transact(session, `start the group members after ${id}`, ({ cib }) => {
    const members = cib.groups.get(group)?.members ?? [];
    const isWaiting = (member: string) => cib.primitives.get(member)?.meta[stagedMark] === group;
    const firstDeletingIndex = members.findIndex((member) => session.journal.removed.isDeleting(member));
    return releaseHeldStoppedCommands(
      members.slice(0, firstDeletingIndex < 0 ? members.length : firstDeletingIndex).filter(isWaiting),
    );
  });
}

/**
 * Stops a primitive and its dependents, removes it from the CIB, and waits until the cluster status no longer lists it.
 *
 * @returns whether its group had later members. If an earlier run removed the primitive: whether any members are still
 *   held stopped for the group.
 */
async function stopAndRemove(
  session: ClusterSession,
  id: string,
  ownGroup: string | undefined,
  ownClone: string | undefined,
  isBeingReplaced: boolean,
): Promise<boolean> {
  const { cib, status: statusBefore } = await observeRecent(session);
  if (!cib.primitives.has(id)) return ownGroup !== undefined && idsWaitingOnlyFor(cib, ownGroup).length > 0;
  assertRemovable(cib, id, ownGroup, ownClone);
  warnAboutLostReferences(session, cib, id);
  warnAboutEmptiedGroup(session, cib, [id]);
  warnAboutLaterMembers(session, statusBefore, cib, id);
  const resourcesToStop = (current: Cib) => listResourcesToStop(current, id, isBeingReplaced);
  await withStoppedResourcesInError(session, resourcesToStop(cib), async () => {
    await stopResources(
      session,
      id,
      (current) => {
        assertRemovable(current, id, ownGroup, ownClone);
        assertNoDisabledGroupEmptied(current, [id]);
        return resourcesToStop(current);
      },
      ownGroup,
    );
    const timeoutSeconds = scaleLimit(session.connection, stopTimeoutSeconds);
    const deadline = Date.now() + timeoutSeconds * 1000;
    const tryRemove = () => removeStopped(session, id, Date.now() < deadline, ownGroup, ownClone);
    while ((await tryRemove()) === "retry") await waitUntilStopped(session, cib, [id]);
    await waitFor(session, {
      description: `${id} to be removed`,
      resources: [id],
      timeoutSeconds,
      reached: (status) => (status.resources.has(id) ? undefined : true),
      // The nodes clear the resource's operation history a moment after its removal, so wait for that too.
      untilSettled: true,
      explain: (status) => diagnoseNotStopped(status, cib, [id]),
    });
  });
  return withLaterGroupMembers(cib, id).length > 1;
}

/**
 * Removes a stopped primitive from the CIB. Returns "retry" if the caller must wait and call again.
 *
 * @param mayRetry whether to return "retry" instead of throwing if the primitive is still stopping. A node whose
 *   daemons have just restarted does not know yet what it runs, so the primitive may have been reported as stopped too
 *   early.
 */
async function removeStopped(
  session: ClusterSession,
  id: string,
  mayRetry: boolean,
  ownGroup: string | undefined,
  ownClone: string | undefined,
): Promise<"removed" | "retry"> {
  let mustRetry = false;
  const plan: Plan = (observation, createdInBatch) => {
    const { cib, status } = observation;
    mustRetry = false;
    assertRemovable(cib, id, ownGroup, ownClone);
    const primitive = cib.primitives.get(id);
    if (!primitive) return [];
    if (!hasStopped(status, cib, id) && !(session.isShadow && isLeftRunning(cib, id))) {
      mustRetry = mayRetry && isTargetRoleStopped(primitive);
      if (mustRetry) return [];
      throw new PacemakerError(
        "conflict",
        `${id} was started again by someone else while it was being deleted. It is left in the configuration. ` +
          `Coordinate with whoever started it, and run this again.`,
      );
    }
    // Removing the last member also removes the group, including any member that this transaction puts back into it.
    // Leave the removal to a later transaction in that case.
    mustRetry = mayRetry && isGroupGainingMember(session, cib, primitive, createdInBatch);
    if (mustRetry) return [];
    recordPosition(session, cib, id, ownGroup);
    markDependentsDirty(session, cib, id);
    const emptied = findEmptiedGroup(cib, [id]);
    return [
      ...holdDependents(session, observation, id, createdInBatch),
      ...asResourceDeletion([
        ...removeFromTagsCommands(cib, ...(emptied ? [emptied.id] : []), id),
        ...(cib.hasTemplates ? deletePrimitiveByXPathCommands(cib, id) : [deletePrimitiveCommand(cib, id)]),
      ]),
    ];
  };
  await transact(session, `delete ${id}`, plan);
  return mustRetry ? "retry" : "removed";
}

/**
 * Whether the primitive is the only member of its group, and the same transaction creates another member for that
 * group.
 */
function isGroupGainingMember(
  session: ClusterSession,
  cib: Cib,
  { group }: Primitive,
  createdInBatch: ReadonlySet<string>,
): boolean {
  return (
    group !== undefined &&
    cib.groups.get(group)?.members.length === 1 &&
    session.journal.groups.membersCreatedInBatch(group, createdInBatch).some((member) => !cib.primitives.has(member))
  );
}

/**
 * Returns the resources to hold stopped for the removal of a primitive: the primitive and the later members of its
 * group, or the service and addresses of a hot standby whose service is being replaced.
 */
function listResourcesToStop(cib: Cib, id: string, isBeingReplaced: boolean): readonly string[] {
  // If the service is not replaced, its addresses are not held: Pacemaker stops them anyway, and no later step would
  // release them.
  const standby = isBeingReplaced && cib.primitives.get(id)?.parent && findHotStandby(cib, id);
  // Addresses of other groups are not held, because this run might never release them. Their own constraints stop them.
  return standby
    ? snapshotHotStandby(cib, standby).members.filter((member) => cib.primitives.has(member))
    : withLaterGroupMembers(cib, id);
}

/**
 * Throws if the primitive is in a group, clone or bundle that was not declared for it, or shares parts with other
 * objects.
 */
function assertRemovable(cib: Cib, id: string, ownGroup: string | undefined, ownClone: string | undefined): void {
  assertNotInCloneOrBundle(cib.primitives.get(id), ownClone === undefined ? [] : [ownClone]);
  assertNoSharedParts(cib.primitives.get(id));
  const group = cib.primitives.get(id)?.group;
  if (group !== undefined && group !== ownGroup)
    throw refusedChange(
      `${id} is a member of the group ${group}, which differs from its declared group ` +
        `(${ownGroup ?? "none"}). Remove it from ${group} first: "pcs resource group remove ${group} ${id}".`,
    );
}

/** Warns that the running members after the primitive in its group must stop for its removal. */
function warnAboutLaterMembers(session: NodeClient, status: ClusterStatus, cib: Cib, id: string): void {
  const stopping = withLaterGroupMembers(cib, id).filter(
    (member) => member !== id && (status.resources.get(member)?.nodes ?? []).length > 0,
  );
  if (stopping.length > 0)
    session.reporter.warn(
      id,
      `removing it stops the members that follow it in the group ${cib.primitives.get(id)!.group}: ${stopping.join(", ")}. ` +
        `They are started again afterwards.`,
    );
}
