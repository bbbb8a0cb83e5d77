/**
 * Which of the resources that are deleted at once stops first. Pulumi deletes an order before the resources that it is about, and then
 * those together: nothing in the cluster says any more that an address stays until its service has stopped.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { PacemakerError } from "../common/errors";
import type { ClusterSession } from "../session/clusterSession";

/** What starts first and stops last, and what runs only while that does. */
type Order = readonly [first: string, then: string];

/** Deletes a resource, for which others may wait from the first moment on. */
export async function whileDeleted(
  session: ClusterSession,
  id: string,
  work: () => Promise<void>,
): Promise<void> {
  const { deleteCalls: deletions } = session.journal.removed;
  const deletion = work();
  deletions.set(id, deletion);
  await deletion;
  // One that has failed stays known, however soon it did: it may still run.
  deletions.delete(id);
}

/** Pulumi begins deletions together, and its calls arrive within so many milliseconds. */
const together = 200;

/**
 * Waits until the deletions have ended of what must stop before this resource. Each of them has bounds of its own, and says what it waits
 * for.
 *
 * @throws PacemakerError (conflict) where one of them has failed: what may still run needs this one
 */
export async function untilItsTurn(
  session: ClusterSession,
  id: string,
): Promise<void> {
  const { startOrders: orders, deleteCalls: deletions } =
    session.journal.removed;
  // What is undone or rehearsed is no deletion of Pulumi's, and has none beside it.
  if (!deletions.has(id) || !orders.some(([first]) => first === id)) return;
  await sleep(together);
  // In a circle, each would wait for the next one. Who comes last sees all the orders by which the others wait.
  const before = orders.flatMap(([first, then]) =>
    first === id && !following(orders, then).has(id) ? [then] : [],
  );
  const ended = await Promise.allSettled(
    before.map((then) => deletions.get(then)),
  );
  const staying = before.filter((_, at) => ended[at]!.status === "rejected");
  if (staying.length > 0)
    throw new PacemakerError(
      "conflict",
      `${id} stays, because ${staying.join(", ")}, which must stop before it, could not be deleted. Mend what is said ` +
        `of that first: the next run knows no more of their order, and deletes both at once.`,
    );
}

/** The resource, and all that comes after it, perhaps by way of others. */
function following(orders: readonly Order[], id: string): Set<string> {
  const found = new Set([id]);
  // What is added on the way is visited too.
  for (const one of found)
    for (const [first, then] of orders) if (first === one) found.add(then);
  return found;
}
