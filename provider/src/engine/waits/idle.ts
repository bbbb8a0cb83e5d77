/** Waits for the cluster to finish the actions that a change of its settings has caused. */
import { diagnoseNotStopped } from "../../inspect/diagnosis/explain";
import { hasOperationInProgress, type ClusterStatus } from "../../pacemaker/model/status";
import { assertNoResourceLost } from "./startFailures";
import { startTimeoutSeconds } from "./start";
import { waitFor } from "./wait";
import { observeScheduledActions } from "../../pacemaker/cib/schedulerReader";
import { observeRecent, observeStatus, type ClusterReader } from "../../pacemaker/cib/cibReader";

/**
 * Waits until the cluster has completed or abandoned the actions that are scheduled or in progress now. This is used
 * after a change that is not about one resource, such as a change of a cluster property.
 *
 * @param label the name of the changed object in messages
 * @param before the cluster status right before the change
 * @param includeFailing whether to also wait for resources that had already failed to start. Pacemaker may retry those
 *   forever, regardless of the change.
 * @throws PacemakerError (timeout) if the cluster is still busy after the start timeout, which is at least 300 s, or
 *   (cluster) if a resource that ran before the change has failed to start.
 */
export async function waitForScheduledActions(
  session: ClusterReader,
  label: string,
  before?: ClusterStatus,
  includeFailing = false,
): Promise<void> {
  const status = await observeStatus(session);
  const { actions, resources } = await observeScheduledActions(session, status);
  const scheduledIds = [
    ...actions.filter(({ blocked, action }) => !blocked && action !== "delete").map(({ resource }) => resource),
    ...[...resources.values()].filter(hasOperationInProgress).map(({ id }) => id),
  ];
  const busyIds = new Set(scheduledIds.filter((id) => includeFailing || !isFailingToStart(before ?? status, id)));
  if (busyIds.size === 0) return;
  const ids = [...busyIds].filter((id) => resources.has(id));
  const { cib } = await observeRecent(session);
  const after = await waitFor(session, {
    description: `${ids.join(", ")} to settle after the change to ${label}`,
    resources: ids,
    timeoutSeconds: startTimeoutSeconds(session.connection, cib, ids),
    reached: (current) => current,
    isResourceReady: (current, id) => !hasOperationInProgress(current.resources.get(id)),
    untilSettled: true,
    explain: (current) => diagnoseNotStopped(current, cib, ids),
  });
  if (before) await assertNoResourceLost(session, label, cib, before, after);
}

/** Whether the resource has a failed start on record, and is not running normally. */
function isFailingToStart({ resources, failures }: ClusterStatus, id: string): boolean {
  const current = resources.get(id);
  const isRunning = current?.active && !current.failed && !hasOperationInProgress(current);
  return !isRunning && failures.some(({ resource, task }) => resource === id && task === "start");
}
