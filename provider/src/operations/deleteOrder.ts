/**
 * Orders the stops of resources that are deleted in parallel. Pulumi deletes an order constraint first, and then its
 * resources concurrently. By then the CIB no longer says, for example, that an address must stay up until its service
 * has stopped.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { PacemakerError } from "../common/errors";
import type { ClusterSession } from "../session/clusterSession";

/** A start order: `first` starts first and stops last, and `then` runs only while `first` runs. */
type StartOrder = readonly [first: string, then: string];

/** Runs a delete handler and records its promise in the journal, so that other deletes can wait for it. */
export async function trackDelete(session: ClusterSession, id: string, work: () => Promise<void>): Promise<void> {
  const { deleteCalls: deletions } = session.journal.removed;
  const deletion = work();
  deletions.set(id, deletion);
  await deletion;
  // A failed delete stays in the journal, even if it failed at once, because its resource may still be running.
  deletions.delete(id);
}

/** How long to wait for the other delete calls that Pulumi has started at the same time. */
const concurrentDeleteWindowMs = 200;

/**
 * Waits for the deletes of all resources that must stop before this one. It has no timeout, because each of those
 * deletes has its own and reports its own progress.
 *
 * @throws PacemakerError (conflict) if one of those deletes failed, because its resource may still run and need this
 *   one.
 */
export async function waitForDependentDeletes(session: ClusterSession, id: string): Promise<void> {
  const { startOrders: orders, deleteCalls: deletions } = session.journal.removed;
  // A rollback or a dry run is not a delete call from Pulumi, so it has no concurrent deletes to wait for.
  if (!deletions.has(id) || !orders.some(([first]) => first === id)) return;
  await sleep(concurrentDeleteWindowMs);
  // Skip orders that form a cycle, which would deadlock. The last delete to arrive sees all orders that the others wait
  // on.
  const dependents = orders.flatMap(([first, then]) =>
    first === id && !collectOrderedAfter(orders, then).has(id) ? [then] : [],
  );
  const results = await Promise.allSettled(dependents.map((then) => deletions.get(then)));
  const failed = dependents.filter((_, index) => results[index]!.status === "rejected");
  if (failed.length > 0)
    throw new PacemakerError(
      "conflict",
      `${id} was not deleted, because ${failed.join(", ")}, which must stop before it, could not be deleted. Fix that error ` +
        `first: the next run no longer knows their order, and deletes them at the same time.`,
    );
}

/** Returns the resource and all resources that are ordered after it, directly or indirectly. */
function collectOrderedAfter(orders: readonly StartOrder[], id: string): Set<string> {
  const reached = new Set([id]);
  // This follows the start orders transitively: the loop also visits the resources that it adds to the Set.
  for (const current of reached) for (const [first, then] of orders) if (first === current) reached.add(then);
  return reached;
}
