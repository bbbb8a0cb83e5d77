/**
 * What this process knows of members, their groups and what names them, beyond the configuration. Pulumi replaces a resource by
 * delete and create, tells neither of the other, and asks nothing of a group whose inputs stay the same.
 */
import type { Cib } from "../model/cib";
import {
  holdsWaitingFor,
  holdsWaitingForGroup,
  removeHolds,
} from "../model/holds";
import { directResourceIds } from "../model/references";
import { renderXml } from "../model/xml";
import {
  addConstraint,
  clearMeta,
  setMeta,
  type PcsCommand,
} from "../pcs/commands";
import { isDisabled, hasStagedMark, stagedMark } from "../model/staging";
import { tagsEmptiedBy } from "../model/removal";
import { setAttributes } from "../model/cibEdits";
import {
  desiredStandbyConstraints,
  hotStandbyCloneId,
  matchesStandbyConstraint,
  findHotStandby,
  type StandbyConstraint,
} from "../model/hotStandby";
import {
  snapshotGroup,
  restoreGroupPosition,
  type GroupSnapshot,
} from "../model/groupPosition";
import { emptiedGroup, goingWith, leftToResources } from "./references";
import type { ClusterSession } from "../session/clusterSession";

/** How the dependents of a resource are held while it is replaced. */
export interface ReplacementPlan {
  /** Whether the new resource is declared for the same group as the old one. */
  readonly isInSameGroup: boolean;
  /**
   * The constraints that must be written before a dependent may start again.
   *
   * @param lost the constraint that ties the dependent to the replaced resource
   */
  readonly constraintsToAwait: (
    cib: Cib,
    dependent: string,
    lost: string,
  ) => readonly string[];
}

/** What stood by hot when the first of it was deleted. */
export interface LeftStandby {
  /** The addresses, and then the service. */
  readonly members: readonly string[];
  /** Others' addresses that follow the service. */
  readonly beside: readonly string[];
  /** The clone's. */
  readonly meta: Readonly<Record<string, string>>;
}

/** The declared order of a group's members. A new member whose position is not known yet is assumed to come first. */
function declaredOrder(
  session: ClusterSession,
  place: GroupSnapshot,
): string[] {
  const { memberOrders: orders } = session.program;
  const { declaredGroups: declared } = session.journal.reconcile;
  const order = orders.get(place.id) ?? place.members;
  const unplaced = [...declared.keys()].filter(
    (id) =>
      declared.get(id) === place.id &&
      !order.includes(id) &&
      !place.members.includes(id),
  );
  return [...unplaced, ...order];
}

/** What one transaction makes for a group, in its order. */
export function comingTo(
  session: ClusterSession,
  group: string | undefined,
  coming: ReadonlySet<string>,
): string[] {
  const { declaredGroups: declared } = session.journal.reconcile;
  return [...coming].filter((id) => declared.get(id) === group);
}

/** A member is about to be deleted out of its group: where this is a replacement, it returns to its place. */
export function notePlace(
  session: ClusterSession,
  cib: Cib,
  id: string,
  ownGroup?: string,
): void {
  const { groups: left, hotStandbys: standby } = session.journal.removed;
  const gone = cib.primitives.get(id);
  // A member of a group stands by cold, whatever clone it follows.
  const found = gone?.group === undefined ? findHotStandby(cib, id) : undefined;
  if (found && ownGroup !== undefined && !standby.has(ownGroup))
    standby.set(ownGroup, standbyLeft(cib, found));
  if (gone?.isAlone && isDisabled(gone))
    session.journal.removed.disabled.add(id);
  const group = gone?.group ?? "";
  const place = snapshotGroup(cib, id, left.get(group));
  if (place) left.set(group, place);
}

/** What stands by for one group, and whose addresses follow the service beside it. */
export function standbyLeft(
  cib: Cib,
  { service, addresses }: NonNullable<ReturnType<typeof findHotStandby>>,
): LeftStandby {
  const clone = hotStandbyCloneId(service);
  const isThere = (binding: StandbyConstraint): boolean =>
    cib.constraints.some((one) => matchesStandbyConstraint(one, binding));
  // Others' addresses may follow the service as well, each for itself.
  const own = addresses.filter((one) =>
    desiredStandbyConstraints([one], clone).every(isThere),
  );
  const [first = "", ...others] = own.length > 0 ? own : addresses;
  const bound = others.filter((one) =>
    isThere(desiredStandbyConstraints([first, one], clone).at(-1)!),
  );
  const members = [first, ...bound];
  return {
    members: [...members, service],
    beside: addresses.filter((one) => !members.includes(one)),
    meta: cib.clones.get(clone)?.meta ?? {},
  };
}

/**
 * An operator's role on a group or a clone that is made in place of a disabled one.
 *
 * @param replaced the id of that one
 */
export function keepRole(
  session: ClusterSession,
  cib: Cib,
  id: string,
  replaced: string,
  coming: ReadonlySet<string> = new Set(),
): PcsCommand[] {
  if (cib.ids.has(id)) return [];
  return [
    ...(session.journal.removed.disabled.has(replaced)
      ? [setMeta(id, { "target-role": "Stopped" })]
      : []),
    ...returnConstraints(session, cib, [id], coming),
  ];
}

/**
 * What a resource was bound by, such as an operator's ban, binds it again where it has been replaced.
 *
 * @param incomplete a group that still lacks members: its dependents stay held
 */
export function returnConstraints(
  session: ClusterSession,
  cib: Cib,
  made: readonly string[],
  coming: ReadonlySet<string>,
  incomplete?: string,
): PcsCommand[] {
  return returningWith(session, cib, made, coming).flatMap((id) => {
    const element = session.journal.removed.lostConstraints.get(id)!;
    const staysHeld = directResourceIds(element).some(
      (one) => one === incomplete,
    );
    return [
      addConstraint(renderXml(element)),
      ...(staysHeld ? [] : removeHolds(holdsWaitingFor(cib, id))),
    ];
  });
}

/**
 * The constraints that come back with what is made again, in the same transaction: nobody has to wait for them.
 *
 * @param coming what the transaction makes, in its order
 */
export function returningWith(
  session: ClusterSession,
  { ids }: Cib,
  made: readonly string[],
  coming: ReadonlySet<string> = new Set(),
): string[] {
  return [...session.journal.removed.lostConstraints].flatMap(
    ([id, element]) => {
      const absent = directResourceIds(element).filter((one) => !ids.has(one));
      const isMade = (one: string): boolean => made.includes(one);
      // Of several that are made at once, the last one brings it.
      const last = [...coming].findLast((one) => absent.includes(one));
      const isBack =
        absent.every((one) => isMade(one) || coming.has(one)) &&
        absent.some(isMade) &&
        (last === undefined || isMade(last));
      return isBack && !ids.has(id) ? [id] : [];
    },
  );
}

/**
 * What puts a member that is created back into the group that it has left a moment ago, and an operator's role on what stood alone.
 *
 * @param replaced the id of what it takes the place of
 */
export function returnToPlace(
  session: ClusterSession,
  cib: Cib,
  { resourceId, group }: { resourceId: string; group?: string },
  coming: ReadonlySet<string>,
  replaced: string,
): PcsCommand[] {
  const { groups: left, deleting: going } = session.journal.removed;
  const place = left.get(group ?? "");
  const returning = comingTo(session, group, coming);
  const isInPlace = place?.members.includes(resourceId) === true;
  // Of several that are made at once, the last one brings what is on their group.
  const last = returning.findLast((one) => place?.members.includes(one));
  const bringsGroup = isInPlace && (last === undefined || last === resourceId);
  const isComplete =
    isInPlace &&
    place.members.every(
      (one) =>
        one === resourceId ||
        returning.includes(one) ||
        cib.primitives.has(one),
    );
  return [
    ...(isComplete ? removeHolds(holdsWaitingForGroup(cib, group!)) : []),
    ...(isInPlace
      ? restoreGroupPosition(cib, resourceId, place, {
          createdInBatch: returning,
          deleting: going,
          order: declaredOrder(session, place),
        })
      : returnDisabled(session, cib, { resourceId, group }, replaced)),
    ...returnConstraints(
      session,
      cib,
      [resourceId, ...(bringsGroup && group !== undefined ? [group] : [])],
      coming,
      isComplete ? undefined : group,
    ),
  ];
}

function returnDisabled(
  session: ClusterSession,
  cib: Cib,
  { resourceId, group }: { resourceId: string; group: string | undefined },
  replaced: string,
): PcsCommand[] {
  if (group === undefined && session.journal.removed.disabled.has(replaced)) {
    const found = cib.primitives.get(resourceId);
    const stopped = { "target-role": "Stopped" };
    if (found)
      return hasStagedMark(found)
        ? setAttributes(cib, found, "meta_attributes", stopped)
        : [];
    return [
      setMeta(resourceId, stopped),
      clearMeta([resourceId], [stagedMark]),
    ];
  }
  return [];
}

/** What stood by hot in this group's name, and the member was part of. */
export function leftStandby(
  session: ClusterSession,
  { resourceId, group }: { resourceId: string; group?: string },
): LeftStandby | undefined {
  const found = session.journal.removed.hotStandbys.get(group ?? "");
  return found?.members.includes(resourceId) ? found : undefined;
}

/** Whether a member may have returned to its place, instead of waiting for its group. */
export function hasPlace(
  session: ClusterSession,
  { resourceId, group }: { resourceId: string; group?: string },
): boolean {
  const { groups: left, hotStandbys: standby } = session.journal.removed;
  return [left, standby].some((places) =>
    places.get(group ?? "")?.members.includes(resourceId),
  );
}

/** A group was brought to its declared members. */
export function noteArranged(
  session: ClusterSession,
  group: string,
  members: readonly string[],
): void {
  const { groups: left, hotStandbys: standby } = session.journal.removed;
  const { stagedMembers: staged } = session.journal.reconcile;
  left.delete(group);
  standby.delete(group);
  for (const member of members) staged.delete(member);
}

/** Whether members that this process has made wait for the group: then it has work to do, though its inputs are the same. */
export function isWaitedFor(
  session: ClusterSession,
  group: string,
  members: readonly string[],
): boolean {
  const { stagedMembers: staged } = session.journal.reconcile;
  return members.some((member) => staged.get(member) === group);
}

/** The objects that leave the CIB with a resource: itself, a group that it leaves empty, and the clone of a hot standby. */
export function removedWith(
  session: ClusterSession,
  cib: Cib,
  id: string,
): string[] {
  const emptied = emptiedGroup(cib, [
    id,
    ...session.journal.removed.deletedOrDeleting,
  ]);
  return [
    id,
    ...(emptied ? [emptied.id] : []),
    ...(findHotStandby(cib, id)?.service === id ? [hotStandbyCloneId(id)] : []),
  ];
}

/** A resource is about to go. Where it comes again, as in a replacement, what names it has to name it anew. */
export function markDependentsDirty(
  session: ClusterSession,
  cib: Cib,
  id: string,
): void {
  const { dirty: bereft } = session.journal.reconcile;
  const {
    lostConstraints: lost,
    lostWithTag,
    deletedOrDeleting: leaving,
  } = session.journal.removed;
  leaving.add(id);
  const going = removedWith(session, cib, id);
  // A tag goes with the last that it names, and takes along what is on it.
  const tags = tagsEmptiedBy(cib, ...going, ...leaving);
  for (const one of goingWith(cib, tags)) lostWithTag.add(one.id);
  const gone = [...going, ...tags];
  // What binds those that stand by for a group of the program is made with them: see `returnToStandby`.
  const { members } =
    [...session.journal.removed.hotStandbys.values()].find((one) =>
      one.members.includes(id),
    ) ?? {};
  const bindings = members
    ? desiredStandbyConstraints(
        members.slice(0, -1),
        hotStandbyCloneId(members.at(-1)!),
      )
    : [];
  const isLeft = leftToResources(session, cib);
  for (const { id: one, element } of goingWith(cib, gone))
    if (!isLeft(one) && !bindings.some((binding) => binding.id === one))
      lost.set(one, element);
  for (const one of cib.references)
    if (one.resources.some((each) => gone.includes(each))) {
      bereft.add(one.id);
      if (one.displayName !== undefined) bereft.add(one.displayName);
    }
}

/** @param names its id, and what else it may be called by */
export function isDirty(
  session: ClusterSession,
  names: readonly string[],
): boolean {
  return names.some((name) => session.journal.reconcile.dirty.has(name));
}

export function markClean(
  session: ClusterSession,
  names: readonly string[],
): void {
  for (const name of names) session.journal.reconcile.dirty.delete(name);
}
