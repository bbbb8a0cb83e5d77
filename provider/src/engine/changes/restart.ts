/** Restarts a resource through Pacemaker, and resumes a restart that was interrupted. */
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { withLaterGroupMembers } from "../../pacemaker/model/cib";
import { releaseHeldStoppedCommands, idsWaitingOnlyFor } from "../../pacemaker/marks/staged";
import { waitForStart } from "../waits/start";
import { observeRecent } from "../../pacemaker/cib/cibReader";
import { transact } from "../../pacemaker/transaction/transact";
import { withStoppedResourcesInError, stopResources } from "./stop";

/**
 * Starts the resources that an interrupted restart has left stopped. Resources that an operator has disabled stay
 * stopped.
 */
export async function resumeInterruptedRestart(session: ClusterWriter, id: string): Promise<void> {
  const { cib: cibBefore } = await observeRecent(session);
  if (idsWaitingOnlyFor(cibBefore, id).length === 0) return;
  await transact(session, `start ${id} again`, ({ cib }) => releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id)));
  await waitForStart(session, id, withLaterGroupMembers(cibBefore, id));
}

/**
 * Has Pacemaker stop a resource and the later members of its group, and start them again on the same node. Earlier
 * members keep running.
 *
 * @throws PacemakerError if a resource does not stop, or does not start again.
 */
export async function restartResource(session: ClusterWriter, id: string): Promise<void> {
  const { cib: cibBefore } = await observeRecent(session);
  let stopped = withLaterGroupMembers(cibBefore, id);
  await withStoppedResourcesInError(session, stopped, async () => {
    await stopResources(session, id, (cib) => (stopped = withLaterGroupMembers(cib, id)), id);
    await transact(session, `start ${id} again`, ({ cib }) => releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id)));
  });
  await waitForStart(session, id, stopped);
}
