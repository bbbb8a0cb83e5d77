/** What a change takes down that is not about a resource itself: it has to go elsewhere, and fails to start there. */
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../model/cib";
import { isTargetRoleStopped } from "../../model/staging";
import type { ClusterStatus, FailureStatus } from "../../model/status";
import { collectEvidence } from "../../diagnosis/collectEvidence";
import { explainNotStarted } from "../../diagnosis/explain";
import type { ClusterSession } from "../../session/clusterSession";

/** The starts that have failed since. */
export function newStartFailures(
  before: ClusterStatus,
  now: ClusterStatus,
): FailureStatus[] {
  const keyOf = ({ operationKey, node, lastChange }: FailureStatus) =>
    `${operationKey} ${node} ${lastChange}`;
  const known = new Set(before.failures.map(keyOf));
  return now.failures.filter(
    (one) => one.task === "start" && !known.has(keyOf(one)),
  );
}

/**
 * Looks whether all still runs that ran before a change.
 *
 * @param before as things stood right before it
 * @throws PacemakerError (cluster) that names what has failed to start since, with the causes.
 */
export async function refuseLost(
  session: ClusterSession,
  what: string,
  cib: Cib,
  before: ClusterStatus,
  now: ClusterStatus,
): Promise<void> {
  const isToRun = (id: string): boolean => {
    const found = cib.primitives.get(id);
    const group = cib.groups.get(found?.group ?? "");
    return (
      !!found &&
      !isTargetRoleStopped(found) &&
      !(group && isTargetRoleStopped(group))
    );
  };
  const lost = [
    ...new Set(newStartFailures(before, now).map(({ resource }) => resource)),
  ].filter(
    (id) =>
      (before.resources.get(id)?.nodes.length ?? 0) > 0 &&
      now.resources.get(id)?.nodes.length === 0 &&
      isToRun(id),
  );
  if (lost.length === 0) return;
  throw new PacemakerError(
    "cluster",
    `${what} is in place, but ${lost.join(", ")} ran before, and has failed to start since:\n` +
      `${explainNotStarted(now, cib, lost, await collectEvidence(session))}\n` +
      `Fix the cause, or take the change back.`,
  );
}
