import {
  snapshotGroup,
  snapshotHotStandby,
  type GroupSnapshot,
  type HotStandbySnapshot,
} from "../../../pacemaker/marks/groupPosition";
import type { Cib } from "../../../pacemaker/model/cib";
import { findHotStandby } from "../../../pacemaker/model/hotStandby";

/** A primitive and its declared group, if any. */
export interface Membership {
  readonly resourceId: string;
  readonly group?: string;
}

/** The members that this run deletes from groups and creates for them, until each group has its declared members. */
export class GroupMembers {
  /** By group: its members and meta attributes before the first member was deleted. */
  private readonly snapshots = new Map<string, GroupSnapshot>();
  /** The same for groups in hot standby, which have no group element in the CIB. */
  private readonly hotStandbys = new Map<string, HotStandbySnapshot>();
  /** By member that was created stopped: the group that must start it. */
  private readonly waitingMembers = new Map<string, string>();
  /** By resource that this run creates or updates: its declared group. */
  private readonly declaredGroups = new Map<string, string | undefined>();

  /** Records the declared group of a primitive that is about to be created or updated. */
  recordDeclared({ resourceId, group }: Membership): void {
    this.declaredGroups.set(resourceId, group);
  }

  /** Returns the primitives that this run creates or updates for a group. */
  declaredFor(group: string): string[] {
    return [...this.declaredGroups.keys()].filter((id) => this.declaredGroups.get(id) === group);
  }

  /** Returns the members that the current transaction creates for a group, in the order of their creation. */
  membersCreatedInBatch(group: string | undefined, createdInBatch: ReadonlySet<string>): string[] {
    return [...createdInBatch].filter((id) => this.declaredGroups.get(id) === group);
  }

  /**
   * Records the position of a primitive that is about to be deleted. If several members are deleted, the record of the
   * first is kept, because only that lists all of them.
   *
   * @param ownGroup the group that the program declared for it. The CIB does not have the id of a hot standby.
   */
  recordPosition(cib: Cib, id: string, ownGroup: string | undefined): void {
    const group = cib.primitives.get(id)?.group;
    // A member of a group element is in cold standby, even if it is colocated with a clone.
    const hotStandby = group === undefined ? findHotStandby(cib, id) : undefined;
    // The clone of a required service has no addresses, and is not the hot standby of its group.
    if (hotStandby?.addresses.length && ownGroup !== undefined && !this.hotStandbys.has(ownGroup))
      this.hotStandbys.set(ownGroup, snapshotHotStandby(cib, hotStandby));
    const snapshot = snapshotGroup(cib, id, this.snapshots.get(group ?? ""));
    if (snapshot) this.snapshots.set(group ?? "", snapshot);
  }

  /** Whether the member's former position is known. If so, it may have been restored there without waiting for its group. */
  hasPosition(member: Membership): boolean {
    return this.formerGroup(member) !== undefined || this.formerHotStandby(member) !== undefined;
  }

  /** Returns the member's declared group as it was before the deletes of this run, if it had the member then. */
  formerGroup({ resourceId, group }: Membership): GroupSnapshot | undefined {
    const snapshot = this.snapshots.get(group ?? "");
    return snapshot?.members.includes(resourceId) ? snapshot : undefined;
  }

  /** The same as `formerGroup`, for a group in hot standby. */
  formerHotStandby({ resourceId, group }: Membership): HotStandbySnapshot | undefined {
    const snapshot = this.hotStandbys.get(group ?? "");
    return snapshot?.members.includes(resourceId) ? snapshot : undefined;
  }

  /** The same as `formerHotStandby`, for a caller that does not know the declared group. */
  anyFormerHotStandby(id: string): HotStandbySnapshot | undefined {
    return [...this.hotStandbys.values()].find(({ members }) => members.includes(id));
  }

  /** Records that a member was created stopped, and that its group must start it. */
  recordWaiting(member: string, group: string): void {
    this.waitingMembers.set(member, group);
  }

  /** Whether any of the members waits for the group. The group then needs an update even if its inputs are unchanged. */
  hasWaitingMembers(group: string, members: readonly string[]): boolean {
    return members.some((member) => this.waitingMembers.get(member) === group);
  }

  /** Records that a group has its declared members. No former position is restored after this, and no member waits. */
  recordComplete(group: string, members: readonly string[]): void {
    this.snapshots.delete(group);
    this.hotStandbys.delete(group);
    for (const member of members) this.waitingMembers.delete(member);
  }
}
