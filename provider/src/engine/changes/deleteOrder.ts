/**
 * Orders the stops of resources that are deleted in parallel. Pulumi deletes an order constraint first, and then its
 * resources concurrently. By then the CIB no longer says, for example, that an address must stay up until its service
 * has stopped.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { PacemakerError } from "../../common/errors";
import type { ClusterSession } from "../session/clusterSession";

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
  const { deleteOrder } = session.journal;
  if (!deleteOrder.mayHaveToWait(id)) return;
  await sleep(concurrentDeleteWindowMs);
  const failed = await deleteOrder.waitForDependents(id);
  if (failed.length > 0)
    throw new PacemakerError(
      "conflict",
      `${id} was not deleted, because ${failed.join(", ")}, which must stop before it, could not be deleted. Fix that error ` +
        `first: the next run no longer knows their order, and deletes them at the same time.`,
    );
}
