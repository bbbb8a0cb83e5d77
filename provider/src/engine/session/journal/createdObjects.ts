import type { PreCommitHook } from "../../../pacemaker/transaction/plan";
import type { CreatingChange } from "../../../pacemaker/transaction/writer";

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
