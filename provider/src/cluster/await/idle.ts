import { diagnoseNotStopped } from "../../diagnosis/explain";
import { hasOperationInProgress, type ClusterStatus } from "../../model/status";
import { refuseLost } from "./startFailures";
import { startBound } from "./start";
import { waitFor } from "./wait";
import { observePlans, observeRecent, observeStatus } from "../cibReader";
import type { ClusterSession } from "../../session/clusterSession";

/**
 * Waits until the cluster has done what comes of a change that is not one of a resource: what it plans now has been done, or
 * it has given it up.
 *
 * @param before as things stood right before the change
 * @param isForAll whether also what failed to start before is waited for: it may be tried for ever, whatever is changed
 * @throws PacemakerError (timeout) when it is still at it after 300 s; (cluster) when what ran before has failed to start.
 */
export async function untilQuiet(
  session: ClusterSession,
  what: string,
  before?: ClusterStatus,
  isForAll = false,
): Promise<void> {
  const status = await observeStatus(session);
  const { actions, resources } = await observePlans(session, status);
  const planned = [
    ...actions
      .filter(({ blocked, action }) => !blocked && action !== "delete")
      .map(({ resource }) => resource),
    ...[...resources.values()]
      .filter(hasOperationInProgress)
      .map(({ id }) => id),
  ];
  const busy = new Set(
    planned.filter((id) => isForAll || !wasFailing(before ?? status, id)),
  );
  if (busy.size === 0) return;
  const ids = [...busy].filter((id) => resources.has(id));
  const { cib } = await observeRecent(session);
  const after = await waitFor(session, {
    what: `${ids.join(", ")} to become as ${what} has it`,
    resources: ids,
    timeoutSeconds: startBound(cib, ids),
    reached: (now) => now,
    untilSettled: true,
    explain: (now) => diagnoseNotStopped(now, cib, ids),
  });
  if (before) await refuseLost(session, what, cib, before, after);
}

function wasFailing(
  { resources, failures }: ClusterStatus,
  id: string,
): boolean {
  const found = resources.get(id);
  const ran = found?.active && !found.failed && !hasOperationInProgress(found);
  return (
    !ran &&
    failures.some(({ resource, task }) => resource === id && task === "start")
  );
}
