/** A start order: `first` starts first and stops last, and `then` runs only while `first` runs. */
type StartOrder = readonly [first: string, then: string];

/** The delete handlers of a run, and the order in which their resources must stop. See engine/changes/deleteOrder.ts. */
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
