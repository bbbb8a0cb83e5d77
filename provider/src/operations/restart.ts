import { withFollowers } from "../model/cib";
import { unstage, waitingFor } from "../model/staging";
import type { Cluster } from "../cluster/nodes/nodeSet";
import { startedOn } from "../cluster/await/start";
import { observeRecent } from "../cluster/cibReader";
import { transact } from "../cluster/transaction/transact";
import { sayingWhatStays, stopResources } from "./stop";

/** Starts what a restart of ours, which was broken off, has left stopped. What an operator has disabled stays. */
export async function startWaiting(
  cluster: Cluster,
  id: string,
): Promise<void> {
  const { cib: seen } = await observeRecent(cluster);
  if (waitingFor(seen, id).length === 0) return;
  await transact(cluster, `start ${id} again`, ({ cib }) =>
    unstage(waitingFor(cib, id)),
  );
  await startedOn(cluster, id, withFollowers(seen, id));
}

/**
 * Has Pacemaker stop a resource with the members of its group that come after it, and start them again, on the same node:
 * what comes before them goes on.
 *
 * @throws PacemakerError when one does not stop, or does not start again.
 */
export async function restartByCluster(
  cluster: Cluster,
  id: string,
): Promise<void> {
  const { cib: seen } = await observeRecent(cluster);
  let stopped = withFollowers(seen, id);
  await sayingWhatStays(cluster, stopped, async () => {
    await stopResources(
      cluster,
      id,
      (cib) => (stopped = withFollowers(cib, id)),
      id,
    );
    await transact(cluster, `start ${id} again`, ({ cib }) =>
      unstage(waitingFor(cib, id)),
    );
  });
  await startedOn(cluster, id, stopped);
}
