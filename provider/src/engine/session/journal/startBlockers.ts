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
