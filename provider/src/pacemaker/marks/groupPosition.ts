/** Takes snapshots of groups and hot standbys, and restores a replaced member to its previous position in its group. */
import type { Cib } from "../model/cib";
import {
  desiredStandbyConstraints,
  hotStandbyCloneId,
  matchesStandbyConstraint,
  type findHotStandby,
  type StandbyConstraint,
} from "../model/hotStandby";
import { stagedMark } from "../model/markNames";
import { isDisabled, releaseHeldStoppedCommands } from "./staged";
import { addToGroup, clearMeta, setMeta, type PcsCommand } from "../pcs/commands";

/** A snapshot of a group, taken when the first of its members was deleted. */
export interface GroupSnapshot {
  readonly id: string;
  readonly members: readonly string[];
  readonly meta: Readonly<Record<string, string>>;
  /** The members that an operator had disabled. */
  readonly disabled: readonly string[];
}

/**
 * Returns a snapshot of the group from which `member` is about to be deleted. Returns the `previous` snapshot instead
 * if that already includes the member, or if the member is in no group.
 */
export function snapshotGroup(
  cib: Cib,
  member: string,
  previous: GroupSnapshot | undefined,
): GroupSnapshot | undefined {
  const group = cib.groups.get(cib.primitives.get(member)?.group ?? "");
  // If several members are replaced at once, only the snapshot from the first delete lists all of them.
  if (!group || previous?.members.includes(member)) return previous;
  const disabled = group.members.filter((id) => isDisabled(cib.primitives.get(id) ?? { meta: {} }));
  return { id: group.id, members: group.members, meta: group.meta, disabled };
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

/** The changes to other members of the group that are in progress while a member is restored. */
export interface ConcurrentMemberChanges {
  /** The ids of the primitives that the same transaction creates, in creation order. */
  readonly createdInBatch: readonly string[];
  /** The ids of the primitives that are being deleted and may still be running. */
  readonly deleting: ReadonlySet<string>;
  /** The members in the order that the program declares now. Default: the order that the group had. */
  readonly order?: readonly string[];
}

/**
 * Returns the commands that put a re-created member back at its previous position in the group, and that start it and
 * the members that were stopped with it. Members are started only up to the first one that is still missing or is being
 * deleted, because a member cannot run without its predecessors. A member to which the program gives a new predecessor
 * also stays stopped, until the group's update starts it.
 */
export function restoreGroupPosition(
  cib: Cib,
  id: string,
  { id: group, members, meta, disabled }: GroupSnapshot,
  { createdInBatch: coming, deleting: going, order = members }: ConcurrentMemberChanges = {
    createdInBatch: [],
    deleting: new Set(),
  },
): PcsCommand[] {
  const existingGroup = cib.groups.get(group);
  const isGroupIdTaken = !existingGroup && cib.ids.has(group);
  if (cib.primitives.has(id) || isGroupIdTaken) return [];
  const createdEarlier = coming
    .slice(0, Math.max(0, coming.indexOf(id)))
    .filter((other) => members.includes(other) && !cib.primitives.has(other));
  const isInGroup = (member: string): boolean =>
    createdEarlier.includes(member) || (existingGroup?.members.includes(member) ?? false);
  const position = members.indexOf(id);
  const before = members.slice(0, position).filter(isInGroup).at(-1);
  const after = members.slice(position + 1).find(isInGroup);
  const hasNewPredecessor = (member: string, index: number): boolean =>
    order.slice(0, Math.max(0, order.indexOf(member))).some((other) => !members.slice(0, index).includes(other));
  const firstBlockedIndex = members.findIndex(
    (member, index) => hasNewPredecessor(member, index) || (member !== id && (!isInGroup(member) || going.has(member))),
  );
  const runnable = firstBlockedIndex < 0 ? members : members.slice(0, firstBlockedIndex);
  const toStart = runnable.filter(
    (member) =>
      (member === id || createdEarlier.includes(member) || cib.primitives.get(member)?.meta[stagedMark] === group) &&
      !disabled.includes(member),
  );
  const wasDisabled = disabled.includes(id);
  const createsGroup = !existingGroup && createdEarlier.length === 0;
  return [
    addToGroup(
      group,
      [id],
      before !== undefined ? { after: before } : after !== undefined ? { before: after } : undefined,
    ),
    ...(createsGroup && Object.keys(meta).length > 0 ? [setMeta(group, meta)] : []),
    ...releaseHeldStoppedCommands(toStart),
    // An operator had disabled this member, so remove only the provider's mark and keep target-role=Stopped.
    ...(wasDisabled ? [clearMeta([id], [stagedMark])] : []),
  ];
}
