import type { XmlElement } from "../../../pacemaker/model/xml";

export interface LostConstraint {
  readonly id: string;
  readonly element: XmlElement;
}

/** The constraints that leave the CIB together with a resource. */
interface RemovedConstraints {
  /** Those that a replacement puts back. */
  readonly restorable: readonly LostConstraint[];
  /** The ids of those on a tag, which is deleted with its last resource. */
  readonly onEmptiedTags: readonly string[];
}

/** What deletes have taken out of the CIB, so that a replacement can put it back. */
export class Removals {
  private readonly deleting = new Set<string>();
  /** Resources whose removal has been planned. */
  private readonly removed = new Set<string>();
  private readonly disabled = new Set<string>();
  private readonly lostById = new Map<string, XmlElement>();
  private readonly lostWithTag = new Set<string>();
  private readonly deferredConstraints = new Set<string>();

  /** Runs the stop and the removal of a resource. It counts as being deleted until `work` has succeeded or failed. */
  async whileDeleting<Result>(id: string, work: () => Promise<Result>): Promise<Result> {
    this.deleting.add(id);
    try {
      return await work();
    } finally {
      this.deleting.delete(id);
    }
  }

  /** Whether the resource is being removed from the CIB at this moment. It may still be running. */
  isDeleting(id: string): boolean {
    return this.deleting.has(id);
  }

  /** Records that a transaction removes a resource. A plan can run several times, so this may be repeated. */
  recordRemoval(id: string, { restorable, onEmptiedTags }: RemovedConstraints): void {
    this.removed.add(id);
    for (const constraint of restorable) this.lostById.set(constraint.id, constraint.element);
    for (const constraint of onEmptiedTags) this.lostWithTag.add(constraint);
  }

  /**
   * Returns the id, followed by the resources whose removal has been recorded. The CIB may still have those: if several
   * members are deleted at once, none of them sees an empty group.
   */
  withEarlierRemovals(id: string): string[] {
    return [id, ...this.removed];
  }

  /** Returns the restorable constraints that pcs has deleted together with a resource, in the order of their loss. */
  lostConstraints(): LostConstraint[] {
    return [...this.lostById].map(([id, element]) => ({ id, element }));
  }

  /** Records that these constraints are not to be restored, because their owner decides about them. */
  forgetConstraints(ids: readonly string[]): void {
    for (const id of ids) this.lostById.delete(id);
  }

  wasLostWithTag(constraint: string): boolean {
    return this.lostWithTag.has(constraint);
  }

  /** Records that an operator had disabled a resource, directly or through its group, when it was deleted or left the group. */
  recordDisabled(id: string): void {
    this.disabled.add(id);
  }

  wasDisabled(id: string): boolean {
    return this.disabled.has(id);
  }

  /** Records that Pulumi has deleted a constraint, which stays in the CIB until its resources are deleted. */
  deferConstraint(id: string): void {
    this.deferredConstraints.add(id);
  }

  isDeferred(constraint: string): boolean {
    return this.deferredConstraints.has(constraint);
  }
}

/** A start order: `first` starts first and stops last, and `then` runs only while `first` runs. */
type StartOrder = readonly [first: string, then: string];

/** The delete handlers of a run, and the order in which their resources must stop. See engine/changes/stop.ts. */
export class DeleteOrder {
  private readonly orders: StartOrder[] = [];
  /** By object key: the delete handlers that are running or have failed. */
  private readonly calls = new Map<string, Promise<void>>();

  /** Records the start orders of an order constraint that was deleted. Its resources must still stop in reverse order. */
  recordStartOrders(orders: readonly StartOrder[]): void {
    this.orders.push(...orders);
  }

  /** Runs a delete handler, so that other deletes can wait for it. */
  async track(key: string, work: () => Promise<void>): Promise<void> {
    const deletion = work();
    this.calls.set(key, deletion);
    await deletion;
    // A failed delete stays in the journal, even if it failed at once, because its resource may still be running.
    this.calls.delete(key);
  }

  /**
   * Whether the delete of a resource may have to wait for others. A rollback or a dry run is not a delete call from
   * Pulumi, so it has no concurrent deletes to wait for.
   */
  mayHaveToWait(id: string): boolean {
    return this.calls.has(id) && this.orders.some(([first]) => first === id);
  }

  /**
   * Waits for the deletes of the resources that must stop before this one.
   *
   * @returns the resources whose delete has failed
   */
  async waitForDependents(id: string): Promise<string[]> {
    // Skip orders that form a cycle, which would deadlock. The last delete to arrive sees all orders that the others wait
    // on.
    const dependents = this.orders.flatMap(([first, then]) =>
      first === id && !this.collectOrderedAfter(then).has(id) ? [then] : [],
    );
    const results = await Promise.allSettled(dependents.map((then) => this.calls.get(then)));
    return dependents.filter((_, index) => results[index]!.status === "rejected");
  }

  /** Returns the resource and all resources that are ordered after it, directly or indirectly. */
  private collectOrderedAfter(id: string): Set<string> {
    const reached = new Set([id]);
    // This follows the start orders transitively: the loop also visits the resources that it adds to the Set.
    for (const current of reached) for (const [first, then] of this.orders) if (first === current) reached.add(then);
    return reached;
  }
}
