/**
 * What one handler call records for a later one in the same run. Pulumi replaces a resource with a delete and a create,
 * tells neither call about the other, and does not update a dependent whose inputs are unchanged. The journal is in
 * memory only: whatever must survive a crash is a mark in the CIB.
 */
import { DeleteOrder, Removals } from "./removals";
import { GroupMembers } from "./groupMembers";
import { Replacements } from "./replacements";
import type { UnitOnNodes } from "../../../pacemaker/systemd/findUnit";
import type { Cib } from "../../../pacemaker/model/cib";
import type { PreCommitHook } from "../../../pacemaker/transaction/plan";
import type { CreatingChange } from "../../../pacemaker/transaction/writer";
import type { ClusterStatus } from "../../../pacemaker/model/status";

/** The constraints and clones for which stopped resources wait, and what happened when they were written. */
export class StartBlockers {
  /** Those that are missing in the CIB. */
  private readonly missing = new Set<string>();
  /** By constraint: the resources that were waiting for it when it was written. */
  private readonly released = new Map<string, readonly string[]>();
  /** By constraint that the delete of its predecessor has written: the status before that, until it is taken. */
  private readonly writtenByDelete = new Map<string, ClusterStatus | undefined>();

  /** Records that a stopped resource waits for these objects, so that they are written even if their inputs are the same. */
  recordMissing(ids: readonly string[]): void {
    for (const id of ids) this.missing.add(id);
  }

  blocksStart(id: string): boolean {
    return this.missing.has(id);
  }

  /**
   * Records that the create or update of a constraint or clone has written it.
   *
   * @param waiting the resources that were waiting for the constraint. If there are none, those that `recordWrittenByDelete`
   *   has recorded still count.
   */
  recordWritten(id: string, waiting: readonly string[] = []): void {
    this.missing.delete(id);
    if (waiting.length > 0) this.released.set(id, waiting);
  }

  /** Records that a constraint was written in the transaction that deleted its predecessor, before its own create. */
  recordWrittenByDelete(id: string, statusBefore: ClusterStatus, waiting: readonly string[]): void {
    this.writtenByDelete.set(id, statusBefore);
    this.released.set(id, waiting);
  }

  wasWrittenByDelete(id: string): boolean {
    return this.writtenByDelete.has(id);
  }

  /** Returns the status before a delete wrote the constraint, against which its create compares. It is returned only once. */
  takeStatusBeforeDelete(id: string): ClusterStatus | undefined {
    const status = this.writtenByDelete.get(id);
    if (status) this.writtenByDelete.set(id, undefined);
    return status;
  }

  /** Returns the resources that were waiting for a constraint when it was written. */
  releasedBy(id: string): readonly string[] {
    return this.released.get(id) ?? [];
  }
}

/** A group, clone or constraint whose diff was empty. See engine/changes/marks/reapplyDependents.ts. */
interface UnchangedDependent {
  /** The ids that it refers to. It can be applied only when all of them are in the CIB. */
  readonly referencedIds: readonly string[];
  /** Applies its declared inputs to the cluster. */
  readonly reapply: () => Promise<unknown>;
}

/** Work that Pulumi does not know about, because the inputs of the resource that must do it are unchanged. */
export class PendingUpdates {
  /** Ids and claims. */
  private readonly dirty = new Set<string>();
  private readonly unchanged = new Map<string, UnchangedDependent>();

  /**
   * Records that objects need an update, for example a constraint whose resource was deleted.
   *
   * @param names ids or claims
   */
  markDirty(names: readonly string[]): void {
    for (const name of names) this.dirty.add(name);
  }

  /**
   * Whether an object needs an update although its inputs are unchanged.
   *
   * @param names the object's id and its claims
   */
  isDirty(names: readonly string[]): boolean {
    return names.some((name) => this.dirty.has(name));
  }

  markClean(names: readonly string[]): void {
    for (const name of names) this.dirty.delete(name);
  }

  /** Records that Pulumi will skip a dependent. Calls of its `reapply` that overlap share one call of the given function. */
  recordUnchanged(id: string, { referencedIds, reapply }: UnchangedDependent): void {
    let inProgress: Promise<unknown> | undefined;
    this.unchanged.set(id, {
      referencedIds,
      reapply: () => (inProgress ??= reapply().finally(() => (inProgress = undefined))),
    });
  }

  /** Records that Pulumi will update a dependent itself. */
  recordChanged(id: string): void {
    this.unchanged.delete(id);
  }

  /** Whether a resource may wait for an unchanged dependent. A member waits only for its group. */
  mayWaitForUnchanged(group: string | undefined): boolean {
    return group === undefined ? this.unchanged.size > 0 : this.unchanged.has(group);
  }

  unchangedDependent(id: string): UnchangedDependent | undefined {
    return this.unchanged.get(id);
  }
}

/**
 * The values that settings had before the program set them, for settings that move from one resource to another. A
 * value of undefined means that the setting was not set.
 */
export class OriginalValues {
  /** By claim: the original value, as the previous owner passed it on. */
  private readonly transferred = new Map<string, string | undefined>();
  /** By claim: the value that the new owner took for the original, because none had been passed on yet. */
  private readonly assumed = new Map<string, string | undefined>();

  /**
   * Passes the original value of a setting on to its next owner.
   *
   * @returns the wrong value, if the next owner came first and has taken another value for the original. Each is
   *   returned only once.
   */
  transfer(claim: string, original: string | undefined): { assumed: string | undefined } | undefined {
    this.transferred.set(claim, original);
    if (!this.assumed.has(claim)) return undefined;
    const assumed = this.assumed.get(claim);
    this.assumed.delete(claim);
    return assumed === original ? undefined : { assumed };
  }

  /** Returns the original value for a new owner: the one that was passed on, or else the one that it has read from the CIB. */
  resolve(claim: string, observed: string | undefined): string | undefined {
    if (this.transferred.has(claim)) return this.transferred.get(claim);
    this.assumed.set(claim, observed);
    return observed;
  }
}

/** The objects that this run has created, with what it takes to create them again or to undo their create. */
export class CreatedObjects {
  /** By id: the change that created an object. It is replayed if another writer overwrites the CIB. */
  private readonly changes = new Map<string, CreatingChange>();
  private readonly disabledUnits = new Map<string, PreCommitHook>();

  record(change: CreatingChange): void {
    this.changes.set(change.makes, change);
  }

  has(id: string): boolean {
    return this.changes.has(id);
  }

  /** Records that this run deletes an object, which therefore must not be created again when it is found missing. */
  forget(id: string): void {
    this.changes.delete(id);
  }

  /** Returns the changes that created the missing objects. Each is returned only once, so that one caller replays it. */
  claimLost(missingIds: readonly string[]): CreatingChange[] {
    const changes = missingIds.flatMap((id) => this.changes.get(id) ?? []);
    for (const { makes } of changes) this.changes.delete(makes);
    return changes;
  }

  /** Records the step that stops and disables the systemd unit of a resource. */
  recordDisabledUnit(id: string, hook: PreCommitHook): void {
    this.disabledUnits.set(id, hook);
  }

  /** Undoes that step for a rollback, if there was one. Returns a warning if the unit could not be restored. */
  async restoreUnit(id: string): Promise<string | undefined> {
    return this.disabledUnits.get(id)?.undo();
  }
}

/** How long the state of a unit counts as current. Pulumi calls `create` within milliseconds after `check`. */
const unitMaxAgeMs = 2000;

/** Results of checks that a later step needs. */
export class CheckResults {
  private readonly failedFollowers = new Map<string, ReadonlySet<string>>();
  private readonly mailQueuesChecked = new Set<string>();
  private readonly storedActiveNodes = new Map<string, string>();
  private readonly units = new Map<string, { units: UnitOnNodes; epoch: number; at: number }>();

  /** Records what the check of a new resource has found out about its unit. */
  recordUnit(id: string, { version: { epoch } }: Cib, units: UnitOnNodes): void {
    this.units.set(id, { units, epoch, at: performance.now() });
  }

  /** Returns the recorded unit once, if it was read a moment ago and the configuration has not changed since. */
  takeUnit(id: string, { version: { epoch } }: Cib): UnitOnNodes | undefined {
    const recorded = this.units.get(id);
    this.units.delete(id);
    return recorded?.epoch === epoch && performance.now() - recorded.at < unitMaxAgeMs ? recorded.units : undefined;
  }

  /** Records the members after a member of a group that had failed before it was changed. It replaces an earlier record. */
  recordFailedFollowers(member: string, failed: readonly string[]): void {
    this.failedFollowers.set(member, new Set(failed));
  }

  followersFailedBefore(member: string): ReadonlySet<string> {
    return this.failedFollowers.get(member) ?? new Set();
  }

  /** Records that a group has checked the mail queues of its members, before it stops them for a delete. */
  recordMailQueuesChecked(members: readonly string[]): void {
    for (const id of members) this.mailQueuesChecked.add(id);
  }

  wasMailQueueChecked(member: string): boolean {
    return this.mailQueuesChecked.has(member);
  }

  /**
   * Records the `activeNode` output in the state of an unchanged resource.
   *
   * @param node undefined if the state has none, or if it is known to be out of date
   */
  recordStoredActiveNode(id: string, node: string | undefined): void {
    if (node === undefined) this.storedActiveNodes.delete(id);
    else this.storedActiveNodes.set(id, node);
  }

  /** Returns the resources that this run does not update, and whose `activeNode` output is one of the nodes. */
  resourcesStoredOn(nodes: readonly string[]): string[] {
    return [...this.storedActiveNodes].filter(([, node]) => nodes.includes(node)).map(([id]) => id);
  }
}

export class RunJournal {
  readonly replacements = new Replacements();
  readonly removed = new Removals();
  readonly deleteOrder = new DeleteOrder();
  readonly groups = new GroupMembers();
  readonly startBlockers = new StartBlockers();
  readonly updates = new PendingUpdates();
  readonly originalValues = new OriginalValues();
  readonly checks = new CheckResults();
  readonly created = new CreatedObjects();

  /** Records that a create is about to be undone. Its object is not replayed, and no replacement follows this delete. */
  recordRollback(id: string): void {
    this.created.forget(id);
    this.replacements.recordNotReturning(id);
  }
}
