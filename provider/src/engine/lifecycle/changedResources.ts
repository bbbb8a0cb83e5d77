/** The resources that a run has changed or is changing. A refusal later in the run names them. */

export type ChangeVerb = "created" | "updated" | "deleted";

export interface ResourceChangeRecord {
  readonly id: string;
  readonly outcome: ChangeVerb | "in progress" | "partly changed";
}

export class ChangedResources {
  private readonly records = new Map<symbol, ResourceChangeRecord>();

  /**
   * Runs the change of a resource, and records its outcome.
   *
   * @param leavesChanges returns whether a failure has left a part of the change in place
   */
  async track<Result>(
    id: string,
    verb: ChangeVerb,
    change: () => Promise<Result>,
    leavesChanges: (error: unknown) => boolean,
  ): Promise<Result> {
    const key = Symbol(id);
    this.records.set(key, { id, outcome: "in progress" });
    try {
      const result = await change();
      this.records.set(key, { id, outcome: verb });
      return result;
    } catch (error) {
      if (leavesChanges(error)) this.records.set(key, { id, outcome: "partly changed" });
      else this.records.delete(key);
      throw error;
    }
  }

  /** Returns the changes in the order in which they began. */
  list(): ResourceChangeRecord[] {
    return [...this.records.values()];
  }
}
