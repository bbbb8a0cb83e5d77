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
