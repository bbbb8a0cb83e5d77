import { withLaterGroupMembers } from "../model/cib";
import {
  releaseHeldStoppedCommands,
  idsWaitingOnlyFor,
} from "../model/staging";
import { startedOn } from "../cluster/await/start";
import { observeRecent } from "../cluster/cibReader";
import { transact } from "../cluster/transaction/transact";
import { sayingWhatStays, stopResources } from "./stop";
import type { ClusterSession } from "../session/clusterSession";

/** Starts what a restart of ours, which was broken off, has left stopped. What an operator has disabled stays. */
export async function startWaiting(
  session: ClusterSession,
  id: string,
): Promise<void> {
  const { cib: seen } = await observeRecent(session);
  if (idsWaitingOnlyFor(seen, id).length === 0) return;
  await transact(session, `start ${id} again`, ({ cib }) =>
    releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id)),
  );
  await startedOn(session, id, withLaterGroupMembers(seen, id));
}

/**
 * Has Pacemaker stop a resource with the members of its group that come after it, and start them again, on the same node:
 * what comes before them goes on.
 *
 * @throws PacemakerError when one does not stop, or does not start again.
 */
export async function restartByCluster(
  session: ClusterSession,
  id: string,
): Promise<void> {
  const { cib: seen } = await observeRecent(session);
  let stopped = withLaterGroupMembers(seen, id);
  await sayingWhatStays(session, stopped, async () => {
    await stopResources(
      session,
      id,
      (cib) => (stopped = withLaterGroupMembers(cib, id)),
      id,
    );
    await transact(session, `start ${id} again`, ({ cib }) =>
      releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id)),
    );
  });
  await startedOn(session, id, stopped);
}
