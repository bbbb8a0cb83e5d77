/** Waits for the starts and moves that a change of a constraint causes. */
import { collectEvidence } from "../../inspect/diagnosis/collectEvidence";
import { isEarlyAgent, waitForClone } from "../../engine/waits/clone";
import { diagnoseNotStarted } from "../../inspect/diagnosis/explain";
import { startTimeoutSeconds, waitForStart } from "../../engine/waits/start";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { assertNoResourceLost } from "../../engine/waits/startFailures";
import { waitFor } from "../../engine/waits/wait";
import { observeRecent, type ClusterReader } from "../../pacemaker/cib/cibReader";
import type { Cib, Constraint } from "../../pacemaker/model/cib";
import { parsePlacement, primitivesIn, resolveResourceIds, type Placement } from "../../pacemaker/model/placement";
import { isDisabled, hasStagedMark } from "../../pacemaker/marks/staged";
import { constraintResourceIds } from "../../pacemaker/plan/constraint";
import { declaredConstraint } from "./inputs";
import type { Ownership } from "./ownership";
import type { Applied, Request } from "../../engine/lifecycle/resourceType";
import type { ConstraintInputs } from "./schema";
import { groupEntries } from "../../common/groups";

export async function awaitConstraintReady(
  kind: Constraint["kind"],
  { session, inputs, applied }: Request<ConstraintInputs> & { applied: Applied<Ownership> },
): Promise<Ownership> {
  const { cib } = await observeRecent(session);
  const starting = session.journal.startBlockers
    .releasedBy(inputs.resourceId)
    .filter((id) => isExpectedToStart(cib, id) && !isEarlyAgent(cib, id));
  const clones = new Set(starting.flatMap((id) => cib.primitives.get(id)?.parent?.id ?? []));
  for (const cloneId of clones) await waitForClone(session, cloneId);
  const uncloned = starting.filter((id) => !cib.primitives.get(id)?.parent);
  for (const members of partitionByGroup(cib, uncloned)) await waitForStart(session, inputs.resourceId, members);
  const { resourceId } = inputs;
  const referencedIds = constraintResourceIds(declaredConstraint(kind, inputs));
  await waitUntilSettled(session, cib, resourceId, referencedIds, applied.statusBefore);
  return {};
}

/**
 * Whether a released primitive is expected to start. It is not if it is still staged or disabled, or if it depends on a
 * ticket, which another cluster may hold.
 */
function isExpectedToStart(cib: Cib, id: string): boolean {
  const primitive = cib.primitives.get(id);
  const placement = parsePlacement(cib.text);
  const needsTicket = cib.constraints.some(
    (constraint) =>
      constraint.kind === "ticket" &&
      cib.references
        .find((reference) => reference.id === constraint.id)
        ?.resources.some((referencedId) => resolvePrimitives(placement, referencedId).includes(id)),
  );
  return primitive !== undefined && !hasStagedMark(primitive) && !isDisabled(primitive) && !needsTicket;
}

/**
 * Splits the ids into lists that must each start on one node: the members of a group, in group order, or a single
 * ungrouped resource.
 */
function partitionByGroup(cib: Cib, ids: readonly string[]): string[][] {
  const groups = groupEntries(ids.map((id) => [cib.primitives.get(id)?.group ?? id, id]));
  return [...groups].map(([group, members]) =>
    (cib.groups.get(group)?.members ?? members).filter((member) => members.includes(member)),
  );
}

/**
 * Waits until the cluster has finished the transitions that a change of the constraint causes for its resources.
 *
 * @param statusBefore the status just before the change. If it is given, resources that ran then must still run.
 */
export async function waitUntilSettled(
  session: ClusterReader,
  cib: Cib,
  constraintId: string,
  referencedIds: readonly string[],
  statusBefore?: ClusterStatus,
): Promise<void> {
  const placement = parsePlacement(cib.text);
  // A staged member stays stopped until its group starts it, so there is nothing to wait for.
  const resources = referencedIds
    .flatMap((id) => resolvePrimitives(placement, id))
    .filter((id) => {
      const primitive = cib.primitives.get(id);
      return primitive === undefined || !(hasStagedMark(primitive) || isEarlyAgent(cib, id));
    });
  if (resources.length === 0) return;
  const statusAfter = await waitFor(session, {
    description: `the resources moved by ${constraintId} to settle`,
    resources,
    timeoutSeconds: startTimeoutSeconds(session.connection, cib, resources),
    reached: (status) => status,
    untilSettled: true,
    explain: async (status) => diagnoseNotStarted(status, cib, resources, await collectEvidence(session)),
  });
  if (statusBefore) await assertNoResourceLost(session, constraintId, cib, statusBefore, statusAfter);
}

/** Returns the primitives that an id refers to: the primitive itself, or those of a group, clone, template or tag. */
function resolvePrimitives(placement: Placement, id: string): string[] {
  return resolveResourceIds(placement, id).flatMap((resource) => primitivesIn(placement, resource));
}
