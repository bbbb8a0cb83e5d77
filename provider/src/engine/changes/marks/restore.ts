/**
 * Records in the journal what the CIB loses when a resource is deleted, and restores it for the replacement: the
 * position in its group, its constraints and its disabled state. Pulumi replaces a resource with a delete and a create,
 * tells neither call about the other, and does not update a group whose inputs are unchanged.
 */
import type { Cib } from "../../../pacemaker/model/cib";
import { holdsWaitingFor, holdsWaitingForGroup, removeHolds } from "../../../pacemaker/marks/holds";
import { stagedMark } from "../../../pacemaker/model/markNames";
import { directResourceIds } from "../../../pacemaker/model/references";
import { renderXml } from "../../../pacemaker/model/xml";
import { addConstraint, clearMeta, setMeta, type PcsCommand } from "../../../pacemaker/pcs/commands";
import { isDisabled, hasStagedMark } from "../../../pacemaker/marks/staged";
import { tagsEmptiedBy } from "../../../pacemaker/model/removal";
import { setAttributes } from "../../../pacemaker/model/cibEdits";
import { desiredStandbyConstraints, hotStandbyCloneId, findHotStandby } from "../../../pacemaker/model/hotStandby";
import { restoreGroupPosition, type GroupSnapshot } from "../../../pacemaker/marks/groupPosition";
import { findEmptiedGroup, constraintsRemovedWith, expectedRemovalPredicate } from "../references";
import type { ClusterSession } from "../../session/clusterSession";
import type { LostConstraint } from "../../session/journal/removals";

/**
 * Returns the declared order of a group's members. A new member whose position is not known yet is assumed to come
 * first.
 */
function declaredOrder(session: ClusterSession, snapshot: GroupSnapshot): string[] {
  const order = session.program.memberOrderOf(snapshot.id) ?? snapshot.members;
  const unplaced = session.journal.groups
    .declaredFor(snapshot.id)
    .filter((id) => !order.includes(id) && !snapshot.members.includes(id));
  return [...unplaced, ...order];
}

/**
 * Records a primitive's position in its group or hot standby, and whether it is disabled, before it is deleted. A
 * replacement restores both.
 */
export function recordPosition(session: ClusterSession, cib: Cib, id: string, ownGroup?: string): void {
  const { groups, removed } = session.journal;
  groups.recordPosition(cib, id, ownGroup);
  const primitive = cib.primitives.get(id);
  if (primitive?.isAlone && isDisabled(primitive)) removed.recordDisabled(id);
}

/**
 * Returns the commands that give a new group or clone the disabled state and the lost constraints of the one it
 * replaces. Returns none if the id is already in the CIB.
 *
 * @param replacedId the id of the replaced group or clone
 */
export function restoreContainerCommands(
  session: ClusterSession,
  cib: Cib,
  id: string,
  replacedId: string,
  createdInBatch: ReadonlySet<string> = new Set(),
): PcsCommand[] {
  if (cib.ids.has(id)) return [];
  return [
    ...(session.journal.removed.wasDisabled(replacedId) ? [setMeta(id, { "target-role": "Stopped" })] : []),
    ...restoreConstraintsCommands(session, cib, [id], createdInBatch),
  ];
}

/**
 * Returns the commands that restore the constraints that were deleted with replaced resources, such as an operator's
 * ban.
 *
 * @param incompleteGroup a group that still lacks members. Its dependents stay held.
 */
export function restoreConstraintsCommands(
  session: ClusterSession,
  cib: Cib,
  created: readonly string[],
  createdInBatch: ReadonlySet<string>,
  incompleteGroup?: string,
): PcsCommand[] {
  return findRestorableConstraints(session, cib, created, createdInBatch).flatMap(({ id, element }) => {
    const staysHeld = directResourceIds(element).some((resource) => resource === incompleteGroup);
    return [addConstraint(renderXml(element)), ...(staysHeld ? [] : removeHolds(holdsWaitingFor(cib, id)))];
  });
}

/**
 * Returns the lost constraints that are restored in the same transaction as the created resources. No
 * resource has to wait for these.
 *
 * @param createdInBatch all ids that the transaction creates, in order
 */
export function findRestorableConstraints(
  session: ClusterSession,
  { ids }: Cib,
  created: readonly string[],
  createdInBatch: ReadonlySet<string> = new Set(),
): LostConstraint[] {
  return session.journal.removed.lostConstraints().filter(({ id, element }) => {
    const absent = directResourceIds(element).filter((resource) => !ids.has(resource));
    const isCreated = (resource: string): boolean => created.includes(resource);
    // If the transaction creates several of the constraint's resources, the last one restores the constraint.
    const last = [...createdInBatch].findLast((resource) => absent.includes(resource));
    const isRestorable =
      absent.every((resource) => isCreated(resource) || createdInBatch.has(resource)) &&
      absent.some(isCreated) &&
      (last === undefined || isCreated(last));
    return isRestorable && !ids.has(id);
  });
}

/**
 * Returns the commands that put a recreated primitive back as it was: at its position in its group, or disabled if it
 * was a disabled standalone resource. They also restore its lost constraints.
 *
 * @param replacedId the id of the resource that it replaces
 */
export function restorePrimitiveCommands(
  session: ClusterSession,
  cib: Cib,
  { resourceId, group }: { resourceId: string; group?: string },
  createdInBatch: ReadonlySet<string>,
  replacedId: string,
): PcsCommand[] {
  const { groups, removed } = session.journal;
  const snapshot = groups.formerGroup({ resourceId, group });
  const createdMembers = groups.membersCreatedInBatch(group, createdInBatch);
  const wasInGroup = snapshot !== undefined;
  // If the transaction recreates several members, the last one restores the constraints of the group.
  const last = createdMembers.findLast((member) => snapshot?.members.includes(member));
  const restoresGroupConstraints = wasInGroup && (last === undefined || last === resourceId);
  const isComplete =
    wasInGroup &&
    snapshot.members.every(
      (member) => member === resourceId || createdMembers.includes(member) || cib.primitives.has(member),
    );
  return [
    ...(isComplete ? removeHolds(holdsWaitingForGroup(cib, group!)) : []),
    ...(wasInGroup
      ? restoreGroupPosition(cib, resourceId, snapshot, {
          createdInBatch: createdMembers,
          deleting: new Set(snapshot.members.filter((member) => removed.isDeleting(member))),
          order: declaredOrder(session, snapshot),
        })
      : restoreDisabledCommands(session, cib, { resourceId, group }, replacedId)),
    ...restoreConstraintsCommands(
      session,
      cib,
      [resourceId, ...(restoresGroupConstraints && group !== undefined ? [group] : [])],
      createdInBatch,
      isComplete ? undefined : group,
    ),
  ];
}

/**
 * Returns the commands that disable a standalone resource if the resource that it replaces was disabled by an operator.
 */
function restoreDisabledCommands(
  session: ClusterSession,
  cib: Cib,
  { resourceId, group }: { resourceId: string; group: string | undefined },
  replacedId: string,
): PcsCommand[] {
  if (group === undefined && session.journal.removed.wasDisabled(replacedId)) {
    const primitive = cib.primitives.get(resourceId);
    const stopped = { "target-role": "Stopped" };
    if (primitive) return hasStagedMark(primitive) ? setAttributes(cib, primitive, "meta_attributes", stopped) : [];
    return [setMeta(resourceId, stopped), clearMeta([resourceId], [stagedMark])];
  }
  return [];
}

/**
 * Returns the objects that leave the CIB with a resource: itself, a group that it leaves empty, and the clone of a hot
 * standby.
 */
export function objectsRemovedWith(session: ClusterSession, cib: Cib, id: string): string[] {
  const emptied = findEmptiedGroup(cib, session.journal.removed.withEarlierRemovals(id));
  return [
    id,
    ...(emptied ? [emptied.id] : []),
    ...(findHotStandby(cib, id)?.service === id ? [hotStandbyCloneId(id)] : []),
  ];
}

/**
 * Records the constraints that are lost with a resource that is about to be removed, and marks every object that refers
 * to it as dirty. If the resource is recreated, those objects are updated to refer to it again.
 */
export function markDependentsDirty(session: ClusterSession, cib: Cib, id: string): void {
  const { groups, removed, updates } = session.journal;
  const removedObjects = objectsRemovedWith(session, cib, id);
  // A tag is removed with its last resource, and so are the constraints on that tag.
  const tags = tagsEmptiedBy(cib, ...removedObjects, ...removed.withEarlierRemovals(id));
  const removedIds = [...removedObjects, ...tags];
  // The constraints of a declared hot standby are not recorded, because they are recreated together with its members.
  const { members } = groups.anyFormerHotStandby(id) ?? {};
  const standbyConstraints = members
    ? desiredStandbyConstraints(members.slice(0, -1), hotStandbyCloneId(members.at(-1)!))
    : [];
  const isExpectedRemoval = expectedRemovalPredicate(session, cib);
  removed.recordRemoval(id, {
    restorable: constraintsRemovedWith(cib, removedIds).filter(
      (lost) => !isExpectedRemoval(lost.id) && !standbyConstraints.some((constraint) => constraint.id === lost.id),
    ),
    onEmptiedTags: constraintsRemovedWith(cib, tags).map((constraint) => constraint.id),
  });
  for (const { id: referenceId, displayName, resources } of cib.references)
    if (resources.some((resource) => removedIds.includes(resource)))
      updates.markDirty(displayName === undefined ? [referenceId] : [referenceId, displayName]);
}
