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
import { resourcesOf } from "../model/references";
import { renderXml, type XmlElement } from "../model/xml";
import {
  addConstraint,
  clearMeta,
  setMeta,
  type PcsCommand,
} from "../pcs/commands";
import { isDisabled, isStaged, stagedMark } from "../model/staging";
import { tagsOnlyOf } from "../model/removal";
import { setAttributes } from "../model/cibEdits";
import {
  bindingsOf,
  cloneOf,
  isBinding,
  standbyOf,
  type Binding,
} from "../model/hotStandby";
import { leftGroup, returnTo, type LeftGroup } from "../model/groupPosition";
import type { Cluster } from "../cluster/nodes/nodeSet";
import { emptiedGroup, goingWith, leftToResources } from "./references";

interface Known {
  /** By group: what it was before members of it were deleted. */
  readonly left: Map<string, LeftGroup>;
  /** By group that stands by hot: what it was before. */
  readonly standby: Map<string, LeftStandby>;
  /** By member that was made and waits: its group. */
  readonly staged: Map<string, string>;
  /** What an operator had disabled, itself or by its group, when it was deleted or left that to stand alone. */
  readonly disabled: Set<string>;
  /** What named something that was taken away, and names it no longer. */
  readonly bereft: Set<string>;
  /** By id: constraints that have gone with what they were about. */
  readonly lost: Map<string, XmlElement>;
  /** Those of them that went with a tag, which had named nothing else. */
  readonly lostWithTag: Set<string>;
  /** What is being deleted, or has been: of several members at once, none sees its group empty. */
  readonly leaving: Set<string>;
  /** What is being taken out this moment. */
  readonly going: Set<string>;
  /** By what this process makes or changes: the group that is declared for it. */
  readonly declared: Map<string, string | undefined>;
  /** By group: the members that the program declares for it, in their order, as far as their ids are plain strings. */
  readonly orders: Map<string, readonly string[]>;
  /** By the id of a resource that is being replaced. */
  readonly replacements: Map<string, ReplacementPlan>;
}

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

const clusters = new WeakMap<Cluster, Known>();

function knownOf(cluster: Cluster): Known {
  const known = clusters.get(cluster) ?? {
    left: new Map(),
    standby: new Map(),
    staged: new Map(),
    disabled: new Set(),
    bereft: new Set(),
    lost: new Map(),
    lostWithTag: new Set(),
    leaving: new Set(),
    going: new Set(),
    declared: new Map(),
    orders: new Map(),
    replacements: new Map(),
  };
  clusters.set(cluster, known);
  return known;
}

export function noteReplacementPlan(
  cluster: Cluster,
  id: string,
  plan: ReplacementPlan,
): void {
  knownOf(cluster).replacements.set(id, plan);
}

export function replacementPlanOf(
  cluster: Cluster,
  id: string,
): ReplacementPlan | undefined {
  return knownOf(cluster).replacements.get(id);
}

/** What is about to be made belongs there: what travels with it may be another group's. */
export function noteBelongs(
  cluster: Cluster,
  { resourceId, group }: { resourceId: string; group?: string },
): void {
  knownOf(cluster).declared.set(resourceId, group);
}

export function recordMemberOrder(
  cluster: Cluster,
  group: string,
  members: readonly string[],
): void {
  knownOf(cluster).orders.set(group, members);
}

/** The declared order of a group's members. A new member whose position is not known yet is assumed to come first. */
function declaredOrder(cluster: Cluster, place: LeftGroup): string[] {
  const { orders, declared } = knownOf(cluster);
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
  cluster: Cluster,
  group: string | undefined,
  coming: ReadonlySet<string>,
): string[] {
  const { declared } = knownOf(cluster);
  return [...coming].filter((id) => declared.get(id) === group);
}

/** What is being taken out: who does it adds it, and ends that. */
export function goingOf(cluster: Cluster): Set<string> {
  return knownOf(cluster).going;
}

/** A member is about to be deleted out of its group: where this is a replacement, it returns to its place. */
export function notePlace(
  cluster: Cluster,
  cib: Cib,
  id: string,
  ownGroup?: string,
): void {
  const { left, standby } = knownOf(cluster);
  const gone = cib.primitives.get(id);
  // A member of a group stands by cold, whatever clone it follows.
  const found = gone?.group === undefined ? standbyOf(cib, id) : undefined;
  if (found && ownGroup !== undefined && !standby.has(ownGroup))
    standby.set(ownGroup, standbyLeft(cib, found));
  if (gone?.isAlone && isDisabled(gone)) knownOf(cluster).disabled.add(id);
  const group = gone?.group ?? "";
  const place = leftGroup(cib, id, left.get(group));
  if (place) left.set(group, place);
}

/** What stands by for one group, and whose addresses follow the service beside it. */
export function standbyLeft(
  cib: Cib,
  { service, addresses }: NonNullable<ReturnType<typeof standbyOf>>,
): LeftStandby {
  const clone = cloneOf(service);
  const isThere = (binding: Binding): boolean =>
    cib.constraints.some((one) => isBinding(one, binding));
  // Others' addresses may follow the service as well, each for itself.
  const own = addresses.filter((one) =>
    bindingsOf([one], clone).every(isThere),
  );
  const [first = "", ...others] = own.length > 0 ? own : addresses;
  const bound = others.filter((one) =>
    isThere(bindingsOf([first, one], clone).at(-1)!),
  );
  const members = [first, ...bound];
  return {
    members: [...members, service],
    beside: addresses.filter((one) => !members.includes(one)),
    meta: cib.clones.get(clone)?.meta ?? {},
  };
}

/** An operator has disabled it, or what it is part of, and it is about to lose that. */
export function noteDisabled(cluster: Cluster, id: string): void {
  knownOf(cluster).disabled.add(id);
}

/**
 * An operator's role on a group or a clone that is made in place of a disabled one.
 *
 * @param replaced the id of that one
 */
export function keepRole(
  cluster: Cluster,
  cib: Cib,
  id: string,
  replaced: string,
  coming: ReadonlySet<string> = new Set(),
): PcsCommand[] {
  if (cib.ids.has(id)) return [];
  return [
    ...(knownOf(cluster).disabled.has(replaced)
      ? [setMeta(id, { "target-role": "Stopped" })]
      : []),
    ...returnConstraints(cluster, cib, [id], coming),
  ];
}

/**
 * What a resource was bound by, such as an operator's ban, binds it again where it has been replaced.
 *
 * @param incomplete a group that still lacks members: its dependents stay held
 */
export function returnConstraints(
  cluster: Cluster,
  cib: Cib,
  made: readonly string[],
  coming: ReadonlySet<string>,
  incomplete?: string,
): PcsCommand[] {
  return returningWith(cluster, cib, made, coming).flatMap((id) => {
    const element = knownOf(cluster).lost.get(id)!;
    const staysHeld = resourcesOf(element).some((one) => one === incomplete);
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
  cluster: Cluster,
  { ids }: Cib,
  made: readonly string[],
  coming: ReadonlySet<string> = new Set(),
): string[] {
  return [...knownOf(cluster).lost].flatMap(([id, element]) => {
    const absent = resourcesOf(element).filter((one) => !ids.has(one));
    const isMade = (one: string): boolean => made.includes(one);
    // Of several that are made at once, the last one brings it.
    const last = [...coming].findLast((one) => absent.includes(one));
    const isBack =
      absent.every((one) => isMade(one) || coming.has(one)) &&
      absent.some(isMade) &&
      (last === undefined || isMade(last));
    return isBack && !ids.has(id) ? [id] : [];
  });
}

/**
 * What puts a member that is created back into the group that it has left a moment ago, and an operator's role on what stood alone.
 *
 * @param replaced the id of what it takes the place of
 */
export function returnToPlace(
  cluster: Cluster,
  cib: Cib,
  { resourceId, group }: { resourceId: string; group?: string },
  coming: ReadonlySet<string>,
  replaced: string,
): PcsCommand[] {
  const { left, going } = knownOf(cluster);
  const place = left.get(group ?? "");
  const returning = comingTo(cluster, group, coming);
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
      ? returnTo(cib, resourceId, place, {
          coming: returning,
          going,
          order: declaredOrder(cluster, place),
        })
      : returnDisabled(cluster, cib, { resourceId, group }, replaced)),
    ...returnConstraints(
      cluster,
      cib,
      [resourceId, ...(bringsGroup && group !== undefined ? [group] : [])],
      coming,
      isComplete ? undefined : group,
    ),
  ];
}

function returnDisabled(
  cluster: Cluster,
  cib: Cib,
  { resourceId, group }: { resourceId: string; group: string | undefined },
  replaced: string,
): PcsCommand[] {
  if (group === undefined && knownOf(cluster).disabled.has(replaced)) {
    const found = cib.primitives.get(resourceId);
    const stopped = { "target-role": "Stopped" };
    if (found)
      return isStaged(found)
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
  cluster: Cluster,
  { resourceId, group }: { resourceId: string; group?: string },
): LeftStandby | undefined {
  const found = knownOf(cluster).standby.get(group ?? "");
  return found?.members.includes(resourceId) ? found : undefined;
}

/** Whether a member may have returned to its place, instead of waiting for its group. */
export function hasPlace(
  cluster: Cluster,
  { resourceId, group }: { resourceId: string; group?: string },
): boolean {
  const { left, standby } = knownOf(cluster);
  return [left, standby].some((places) =>
    places.get(group ?? "")?.members.includes(resourceId),
  );
}

/** A member was made, and waits for its group. */
export function noteStaged(cluster: Cluster, id: string, group: string): void {
  knownOf(cluster).staged.set(id, group);
}

/** A group was brought to its declared members. */
export function noteArranged(
  cluster: Cluster,
  group: string,
  members: readonly string[],
): void {
  const { left, standby, staged } = knownOf(cluster);
  left.delete(group);
  standby.delete(group);
  for (const member of members) staged.delete(member);
}

/** Whether members that this process has made wait for the group: then it has work to do, though its inputs are the same. */
export function isWaitedFor(
  cluster: Cluster,
  group: string,
  members: readonly string[],
): boolean {
  const { staged } = knownOf(cluster);
  return members.some((member) => staged.get(member) === group);
}

/** The objects that leave the CIB with a resource: itself, a group that it leaves empty, and the clone of a hot standby. */
export function removedWith(cluster: Cluster, cib: Cib, id: string): string[] {
  const emptied = emptiedGroup(cib, [id, ...knownOf(cluster).leaving]);
  return [
    id,
    ...(emptied ? [emptied.id] : []),
    ...(standbyOf(cib, id)?.service === id ? [cloneOf(id)] : []),
  ];
}

/** A resource is about to go. Where it comes again, as in a replacement, what names it has to name it anew. */
export function noteBereft(cluster: Cluster, cib: Cib, id: string): void {
  const { bereft, lost, lostWithTag, leaving } = knownOf(cluster);
  leaving.add(id);
  const going = removedWith(cluster, cib, id);
  // A tag goes with the last that it names, and takes along what is on it.
  const tags = tagsOnlyOf(cib, ...going, ...leaving);
  for (const one of goingWith(cib, tags)) lostWithTag.add(one.id);
  const gone = [...going, ...tags];
  // What binds those that stand by for a group of the program is made with them: see `returnToStandby`.
  const { members } =
    [...knownOf(cluster).standby.values()].find((one) =>
      one.members.includes(id),
    ) ?? {};
  const bindings = members
    ? bindingsOf(members.slice(0, -1), cloneOf(members.at(-1)!))
    : [];
  const isLeft = leftToResources(cluster, cib);
  for (const { id: one, element } of goingWith(cib, gone))
    if (!isLeft(one) && !bindings.some((binding) => binding.id === one))
      lost.set(one, element);
  for (const one of cib.references)
    if (one.resources.some((each) => gone.includes(each))) {
      bereft.add(one.id);
      if (one.called !== undefined) bereft.add(one.called);
    }
}

/** Whether a constraint has gone with its tag. Nothing waits for it: Pulumi may have left both as they are by then. */
export function isLostWithTag(cluster: Cluster, id: string): boolean {
  return knownOf(cluster).lostWithTag.has(id);
}

/** It has work to do, though its inputs are the same. */
export function noteWork(cluster: Cluster, id: string): void {
  knownOf(cluster).bereft.add(id);
}

/** @param names its id, and what else it may be called by */
export function isBereft(cluster: Cluster, names: readonly string[]): boolean {
  return names.some((name) => knownOf(cluster).bereft.has(name));
}

export function noteWhole(cluster: Cluster, names: readonly string[]): void {
  for (const name of names) knownOf(cluster).bereft.delete(name);
}
