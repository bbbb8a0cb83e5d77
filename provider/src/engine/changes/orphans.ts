/** Handles orphans: resources that still run although they are no longer in the CIB. */
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import type { Cib } from "../../pacemaker/model/cib";
import { hasFinishedOperation, parseOperationHistory } from "../../pacemaker/model/history";
import type { PcsCommand } from "../../pacemaker/pcs/commands";
import { diagnoseNotStopped } from "../../inspect/diagnosis/explain";
import { waitFor } from "../waits/wait";
import { cleanUpResource } from "../../pacemaker/cib/cleanUp";
import { observe, observeRecent, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { transact } from "../../pacemaker/transaction/transact";
import { describeFailures, assertStoppable, stopTimeoutSeconds } from "./stop";

/**
 * Puts a running orphan back into the CIB, so that it can be stopped and deleted like any other resource. An orphan
 * keeps running if its stop failed or was lost when its node's daemons died, because Pacemaker does not retry the stop.
 *
 * @param recreateCommands returns the commands that create the primitive as it was, but stopped
 */
export async function restoreOrphan(
  session: ClusterWriter,
  id: string,
  recreateCommands: (cib: Cib) => readonly PcsCommand[],
): Promise<void> {
  const { cib, status } = await observeRecent(session);
  const resourceStatus = status.resources.get(id);
  if (cib.primitives.has(id) || !resourceStatus || resourceStatus.nodes.length === 0) return;
  session.reporter.warn(
    id,
    `is no longer in the configuration, but still runs on ${resourceStatus.nodes.join(", ")}. It is added to the configuration again, so that it can be stopped ` +
      `and deleted.\n${describeFailures(status, id)}`.trimEnd(),
  );
  await transact(session, `stop ${id}`, (observation) => {
    assertStoppable(observation, id, [id]);
    return observation.cib.primitives.has(id) ? [] : recreateCommands(observation.cib);
  });
  // Pacemaker does not stop the resource until its failure is cleaned up.
  await cleanUpResource(session, id);
  await waitUntilProbed(session, id, resourceStatus.nodes);
  const { cib: restoredCib } = await observeRecent(session);
  await waitFor(session, {
    description: `${id} to settle after its probe`,
    resources: [id],
    timeoutSeconds: scaleLimit(session.connection, stopTimeoutSeconds),
    reached: () => true,
    untilSettled: true,
    explain: (currentStatus) => diagnoseNotStopped(currentStatus, restoredCib, [id]),
  });
}

/**
 * Waits until those of the nodes that are online have a result for the resource again. A cleanup erases the operation
 * history, so a running resource is shown as stopped until its probe ends. crm_simulate does not list probes as actions.
 */
async function waitUntilProbed(session: ClusterReader, id: string, nodes: readonly string[]): Promise<void> {
  const limitSeconds = scaleLimit(session.connection, stopTimeoutSeconds);
  for await (const round of poll({ intervalMs: 100 })) {
    const { fullXml, status } = await observe(session);
    const history = parseOperationHistory(fullXml);
    const unprobed = status.nodes
      .filter(({ name, online }) => online && nodes.includes(name))
      .map(({ name }) => name)
      .filter((node) => !hasFinishedOperation(history, id, node));
    if (unprobed.length === 0) return;
    if (round.isPast(limitSeconds))
      throw new PacemakerError(
        "timeout",
        `${id} was not probed on ${unprobed.join(", ")} within ${limitSeconds} s, so it may still run there. ` +
          `Check "pcs status --full", and run this again. ${timeoutAdvice}`,
      );
  }
}
