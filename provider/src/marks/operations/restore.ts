/**
 * Records in the journal what the CIB loses when a resource is deleted, and restores it for the replacement: the
 * position in its group, its constraints and its disabled state. Pulumi replaces a resource with a delete and a create,
 * tells neither call about the other, and does not update a group whose inputs are unchanged.
 */
import type { Cib } from "../../model/cib";
import { holdsWaitingFor, holdsWaitingForGroup, removeHolds } from "../holds";
import { directResourceIds } from "../../model/references";
import { renderXml } from "../../model/xml";
import { addConstraint, clearMeta, setMeta, type PcsCommand } from "../../pcs/commands";
import { isDisabled, hasStagedMark, stagedMark } from "../staged";
import { tagsEmptiedBy } from "../../model/removal";
import { setAttributes } from "../../model/cibEdits";
import {
  desiredStandbyConstraints,
  hotStandbyCloneId,
  matchesStandbyConstraint,
  findHotStandby,
  type StandbyConstraint,
} from "../../model/hotStandby";
import { snapshotGroup, restoreGroupPosition, type GroupSnapshot } from "../groupPosition";
import { findEmptiedGroup, constraintsRemovedWith, expectedRemovalPredicate } from "../../operations/references";
import type { ClusterSession } from "../../session/clusterSession";

/** How the dependents of a resource are held while it is replaced. */
export interface ReplacementPlan {
  /** Whether the new resource is declared for the same group as the old one. */
  readonly isInSameGroup: boolean;
  /**
   * Returns the constraints that must be written before a dependent may start again.
   *
   * @param lost the constraint that ties the dependent to the replaced resource
   */
  readonly constraintsToAwait: (cib: Cib, dependent: string, lost: string) => readonly string[];
}

/** A hot standby as it was before its first member was deleted. */
export interface HotStandbySnapshot {
  /** The ids of the addresses, followed by the id of the service. */
  readonly members: readonly string[];
  /** Addresses that follow the same service but belong to other groups. */
  readonly otherAddresses: readonly string[];
  /** The meta attributes of the service's clone. */
  readonly meta: Readonly<Record<string, string>>;
}

/**
 * Returns the declared order of a group's members. A new member whose position is not known yet is assumed to come
 * first.
 */
function declaredOrder(session: ClusterSession, snapshot: GroupSnapshot): string[] {
  const { memberOrders } = session.program;
  const { declaredGroups } = session.journal.reconcile;
  const order = memberOrders.get(snapshot.id) ?? snapshot.members;
  const unplaced = [...declaredGroups.keys()].filter(
    (id) => declaredGroups.get(id) === snapshot.id && !order.includes(id) && !snapshot.members.includes(id),
  );
  return [...unplaced, ...order];
}

/** Returns the members that the current transaction creates for a group, in the order of their creation. */
export function membersCreatedInBatch(
  session: ClusterSession,
  group: string | undefined,
  createdInBatch: ReadonlySet<string>,
): string[] {
  const { declaredGroups } = session.journal.reconcile;
  return [...createdInBatch].filter((id) => declaredGroups.get(id) === group);
}

/**
 * Records a primitive's position in its group or hot standby, and whether it is disabled, before it is deleted. A
 * replacement restores both.
 */
export function recordPosition(session: ClusterSession, cib: Cib, id: string, ownGroup?: string): void {
  const { groups, hotStandbys } = session.journal.removed;
  const primitive = cib.primitives.get(id);
  // A member of a group element is in cold standby, even if it is colocated with a clone.
  const hotStandby = primitive?.group === undefined ? findHotStandby(cib, id) : undefined;
  if (hotStandby && ownGroup !== undefined && !hotStandbys.has(ownGroup))
    hotStandbys.set(ownGroup, snapshotHotStandby(cib, hotStandby));
  if (primitive?.isAlone && isDisabled(primitive)) session.journal.removed.disabled.add(id);
  const group = primitive?.group ?? "";
  const snapshot = snapshotGroup(cib, id, groups.get(group));
  if (snapshot) groups.set(group, snapshot);
}

/**
 * Returns a snapshot of a hot standby, which separates the group's own addresses from others that follow the same
 * service.
 */
export function snapshotHotStandby(
  cib: Cib,
  { service, addresses }: NonNullable<ReturnType<typeof findHotStandby>>,
): HotStandbySnapshot {
  const clone = hotStandbyCloneId(service);
  const isInCib = (expected: StandbyConstraint): boolean =>
    cib.constraints.some((constraint) => matchesStandbyConstraint(constraint, expected));
  // An address is the group's own if it has all of the standby constraints. Other addresses may follow the service too.
  const ownAddresses = addresses.filter((address) => desiredStandbyConstraints([address], clone).every(isInCib));
  const [first = "", ...others] = ownAddresses.length > 0 ? ownAddresses : addresses;
  const boundToFirst = others.filter((address) => isInCib(desiredStandbyConstraints([first, address], clone).at(-1)!));
  const members = [first, ...boundToFirst];
  return {
    members: [...members, service],
    otherAddresses: addresses.filter((address) => !members.includes(address)),
    meta: cib.clones.get(clone)?.meta ?? {},
  };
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
    ...(session.journal.removed.disabled.has(replacedId) ? [setMeta(id, { "target-role": "Stopped" })] : []),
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
  return findRestorableConstraints(session, cib, created, createdInBatch).flatMap((id) => {
    const element = session.journal.removed.lostConstraints.get(id)!;
    const staysHeld = directResourceIds(element).some((resource) => resource === incompleteGroup);
    return [addConstraint(renderXml(element)), ...(staysHeld ? [] : removeHolds(holdsWaitingFor(cib, id)))];
  });
}

/**
 * Returns the ids of the lost constraints that are restored in the same transaction as the created resources. No
 * resource has to wait for these.
 *
 * @param createdInBatch all ids that the transaction creates, in order
 */
export function findRestorableConstraints(
  session: ClusterSession,
  { ids }: Cib,
  created: readonly string[],
  createdInBatch: ReadonlySet<string> = new Set(),
): string[] {
  return [...session.journal.removed.lostConstraints].flatMap(([id, element]) => {
    const absent = directResourceIds(element).filter((resource) => !ids.has(resource));
    const isCreated = (resource: string): boolean => created.includes(resource);
    // If the transaction creates several of the constraint's resources, the last one restores the constraint.
    const last = [...createdInBatch].findLast((resource) => absent.includes(resource));
    const isRestorable =
      absent.every((resource) => isCreated(resource) || createdInBatch.has(resource)) &&
      absent.some(isCreated) &&
      (last === undefined || isCreated(last));
    return isRestorable && !ids.has(id) ? [id] : [];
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
  const { groups, deleting } = session.journal.removed;
  const snapshot = groups.get(group ?? "");
  const createdMembers = membersCreatedInBatch(session, group, createdInBatch);
  const wasInGroup = snapshot?.members.includes(resourceId) === true;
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
          deleting,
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
  if (group === undefined && session.journal.removed.disabled.has(replacedId)) {
    const primitive = cib.primitives.get(resourceId);
    const stopped = { "target-role": "Stopped" };
    if (primitive) return hasStagedMark(primitive) ? setAttributes(cib, primitive, "meta_attributes", stopped) : [];
    return [setMeta(resourceId, stopped), clearMeta([resourceId], [stagedMark])];
  }
  return [];
}

/** Returns the snapshot of the hot standby that the member was deleted from in this run, if any. */
export function findHotStandbySnapshot(
  session: ClusterSession,
  { resourceId, group }: { resourceId: string; group?: string },
): HotStandbySnapshot | undefined {
  const snapshot = session.journal.removed.hotStandbys.get(group ?? "");
  return snapshot?.members.includes(resourceId) ? snapshot : undefined;
}

/**
 * Whether the journal has the member's former position. If so, it may have been restored there without waiting for its
 * group.
 */
export function hasRecordedPosition(
  session: ClusterSession,
  { resourceId, group }: { resourceId: string; group?: string },
): boolean {
  const { groups, hotStandbys } = session.journal.removed;
  return [groups, hotStandbys].some((snapshots) => snapshots.get(group ?? "")?.members.includes(resourceId));
}

/** Clears the journal's records for a group once the group has its declared members. */
export function markGroupReconciled(session: ClusterSession, group: string, members: readonly string[]): void {
  const { groups, hotStandbys } = session.journal.removed;
  const { stagedMembers } = session.journal.reconcile;
  groups.delete(group);
  hotStandbys.delete(group);
  for (const member of members) stagedMembers.delete(member);
}

/**
 * Whether this run has created members that wait for the group. The group then needs an update even if its inputs are
 * unchanged.
 */
export function hasWaitingMembers(session: ClusterSession, group: string, members: readonly string[]): boolean {
  const { stagedMembers } = session.journal.reconcile;
  return members.some((member) => stagedMembers.get(member) === group);
}

/**
 * Returns the objects that leave the CIB with a resource: itself, a group that it leaves empty, and the clone of a hot
 * standby.
 */
export function objectsRemovedWith(session: ClusterSession, cib: Cib, id: string): string[] {
  const emptied = findEmptiedGroup(cib, [id, ...session.journal.removed.deletedOrDeleting]);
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
  const { dirty } = session.journal.reconcile;
  const { lostConstraints, lostWithTag, deletedOrDeleting } = session.journal.removed;
  deletedOrDeleting.add(id);
  const removedObjects = objectsRemovedWith(session, cib, id);
  // A tag is removed with its last resource, and so are the constraints on that tag.
  const tags = tagsEmptiedBy(cib, ...removedObjects, ...deletedOrDeleting);
  for (const constraint of constraintsRemovedWith(cib, tags)) lostWithTag.add(constraint.id);
  const removedIds = [...removedObjects, ...tags];
  // The constraints of a declared hot standby are not recorded, because they are recreated together with its members.
  const { members } =
    [...session.journal.removed.hotStandbys.values()].find((snapshot) => snapshot.members.includes(id)) ?? {};
  const standbyConstraints = members
    ? desiredStandbyConstraints(members.slice(0, -1), hotStandbyCloneId(members.at(-1)!))
    : [];
  const isExpectedRemoval = expectedRemovalPredicate(session, cib);
  for (const { id: constraintId, element } of constraintsRemovedWith(cib, removedIds))
    if (!isExpectedRemoval(constraintId) && !standbyConstraints.some((constraint) => constraint.id === constraintId))
      lostConstraints.set(constraintId, element);
  for (const reference of cib.references)
    if (reference.resources.some((resource) => removedIds.includes(resource))) {
      dirty.add(reference.id);
      if (reference.displayName !== undefined) dirty.add(reference.displayName);
    }
}

/**
 * Whether the journal marks an object as needing an update although its inputs are unchanged.
 *
 * @param names the object's id and its claims
 */
export function isDirty(session: ClusterSession, names: readonly string[]): boolean {
  return names.some((name) => session.journal.reconcile.dirty.has(name));
}

export function markClean(session: ClusterSession, names: readonly string[]): void {
  for (const name of names) session.journal.reconcile.dirty.delete(name);
}
