import type { Cib } from "../model/cib";
import type { PcsCommand } from "../pcs/commands";
import { diagnoseNotStopped } from "../diagnosis/explain";
import { waitFor } from "../cluster/await/wait";
import { cleanUp, observeRecent } from "../cluster/cibReader";
import { transact } from "../cluster/transaction/transact";
import { describeFailures, refuseWhereHeld, stopSeconds } from "./stop";
import type { ClusterSession } from "../session/clusterSession";

/**
 * Out of the configuration is not yet gone: a resource whose stop failed, or was lost with its node's daemons, runs on, and Pacemaker
 * does not try again. So it is put back, to be stopped and deleted like any other.
 *
 * @param putBack makes it as it was, and stopped
 */
export async function takeUpLeftOver(
  session: ClusterSession,
  id: string,
  putBack: (cib: Cib) => readonly PcsCommand[],
): Promise<void> {
  const { cib, status } = await observeRecent(session);
  const found = status.resources.get(id);
  if (cib.primitives.has(id) || !found || found.nodes.length === 0) return;
  session.reporter.warn(
    id,
    `is no longer in the configuration, but still runs on ${found.nodes.join(", ")}. It is put back there, to be stopped ` +
      `and deleted.\n${describeFailures(status, id)}`.trimEnd(),
  );
  await transact(session, `stop ${id}`, (observation) => {
    refuseWhereHeld(observation, id, [id]);
    return observation.cib.primitives.has(id) ? [] : putBack(observation.cib);
  });
  // Until its failure is forgotten, Pacemaker does not stop it; right after that, it does not know where it runs.
  await cleanUp(session, id);
  const { cib: back } = await observeRecent(session);
  await waitFor(session, {
    what: `${id} to be found`,
    resources: [id],
    timeoutSeconds: stopSeconds,
    reached: () => true,
    untilSettled: true,
    explain: (seen) => diagnoseNotStopped(seen, back, [id]),
  });
}
