/** Handles orphans: resources that still run although they are no longer in the CIB. */
import type { Cib } from "../model/cib";
import type { PcsCommand } from "../pcs/commands";
import { diagnoseNotStopped } from "../diagnosis/explain";
import { waitFor } from "../cluster/await/wait";
import { cleanUpResource, observeRecent } from "../cluster/cibReader";
import { transact } from "../cluster/transaction/transact";
import { describeFailures, assertStoppable, stopTimeoutSeconds } from "./stop";
import type { ClusterSession } from "../session/clusterSession";

/**
 * Puts a running orphan back into the CIB, so that it can be stopped and deleted like any other resource. An orphan
 * keeps running if its stop failed or was lost when its node's daemons died, because Pacemaker does not retry the stop.
 *
 * @param recreateCommands returns the commands that create the primitive as it was, but stopped
 */
export async function restoreOrphan(
  session: ClusterSession,
  id: string,
  recreateCommands: (cib: Cib) => readonly PcsCommand[],
): Promise<void> {
  const { cib, status } = await observeRecent(session);
  const resourceStatus = status.resources.get(id);
  if (
    cib.primitives.has(id) ||
    !resourceStatus ||
    resourceStatus.nodes.length === 0
  )
    return;
  session.reporter.warn(
    id,
    `is no longer in the configuration, but still runs on ${resourceStatus.nodes.join(", ")}. It is added to the configuration again, so that it can be stopped ` +
      `and deleted.\n${describeFailures(status, id)}`.trimEnd(),
  );
  await transact(session, `stop ${id}`, (observation) => {
    assertStoppable(observation, id, [id]);
    return observation.cib.primitives.has(id)
      ? []
      : recreateCommands(observation.cib);
  });
  // Pacemaker does not stop the resource until its failure is cleaned up. After that, wait for the probes to find it
  // again.
  await cleanUpResource(session, id);
  const { cib: restoredCib } = await observeRecent(session);
  await waitFor(session, {
    description: `${id} to be probed`,
    resources: [id],
    timeoutSeconds: stopTimeoutSeconds,
    reached: () => true,
    untilSettled: true,
    explain: (currentStatus) =>
      diagnoseNotStopped(currentStatus, restoredCib, [id]),
  });
}
