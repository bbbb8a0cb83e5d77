/**
 * Detects resources that a change has taken down indirectly, for example by moving them to a node where they fail to
 * start.
 */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../pacemaker/model/cib";
import { isTargetRoleStopped } from "../../pacemaker/marks/staged";
import type { ClusterStatus, FailureStatus } from "../../pacemaker/model/status";
import { collectEvidence } from "../../inspect/diagnosis/collectEvidence";
import { explainNotStarted } from "../../inspect/diagnosis/explain";

/** Returns the failed start operations that are in `after` and not in `before`. */
export function newStartFailures(before: ClusterStatus, after: ClusterStatus): FailureStatus[] {
  const failureKey = ({ operationKey, node, lastChange }: FailureStatus) => `${operationKey} ${node} ${lastChange}`;
  const oldKeys = new Set(before.failures.map(failureKey));
  return after.failures.filter((failure) => failure.task === "start" && !oldKeys.has(failureKey(failure)));
}

/**
 * Verifies that no resource that ran before a change is now down because of a failed start. Resources with
 * target-role=Stopped are ignored.
 *
 * @param label the name of the changed object in messages
 * @param before the cluster status right before the change
 * @throws PacemakerError (cluster) that names those resources, with a diagnosis.
 */
export async function assertNoResourceLost(
  session: NodeClient,
  label: string,
  cib: Cib,
  before: ClusterStatus,
  after: ClusterStatus,
): Promise<void> {
  const shouldRun = (id: string): boolean => {
    const primitive = cib.primitives.get(id);
    const group = cib.groups.get(primitive?.group ?? "");
    return !!primitive && !isTargetRoleStopped(primitive) && !(group && isTargetRoleStopped(group));
  };
  const lostIds = [...new Set(newStartFailures(before, after).map(({ resource }) => resource))].filter(
    (id) =>
      (before.resources.get(id)?.nodes.length ?? 0) > 0 && after.resources.get(id)?.nodes.length === 0 && shouldRun(id),
  );
  if (lostIds.length === 0) return;
  throw new PacemakerError(
    "cluster",
    `${label} was applied, but ${lostIds.join(", ")}, which was running before the change, now fails to start:\n` +
      `${explainNotStarted(after, cib, lostIds, await collectEvidence(session))}\n` +
      `Fix the cause, or revert the change.`,
  );
}
