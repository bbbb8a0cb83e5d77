/** Creates or updates a constraint, and waits for the starts and moves that this causes. */
import { previewChange } from "../../engine/preview/changePreview";
import { observeShared, observeRecent, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { transact } from "../../pacemaker/transaction/transact";
import { PacemakerError, refusedChange } from "../../common/errors";
import type { Cib, Constraint } from "../../pacemaker/model/cib";
import { releaseWaitersCommands, idsWaitingFor } from "../../pacemaker/marks/waiting";
import {
  missingConstraintResources,
  constraintResourceIds,
  planConstraint,
  planConstraintDeletion,
  type PreviousConstraint,
} from "../../pacemaker/plan/constraint";
import { declaredConstraint, baselineFor, willChangePredicate } from "./inputs";
import { computeOwnership, type Ownership } from "./ownership";
import { planHoldsOnWrite } from "../../engine/changes/marks/constraintRemoval";
import { previousIfSameObject, withoutReplaced } from "../../engine/lifecycle/replacements";
import { dependencyTimeoutSeconds, transactWithDependencies } from "../../engine/changes/dependencies";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Applied, ChangeRequest, Request } from "../../engine/lifecycle/resourceType";
import type { ConstraintInputs, ConstraintState } from "./schema";
import { collectEvidence } from "../../inspect/diagnosis/collectEvidence";
import { isEarlyAgent, waitForClone } from "../../engine/waits/clone";
import { diagnoseNotStarted } from "../../inspect/diagnosis/explain";
import { startTimeoutSeconds, waitForStart } from "../../engine/waits/start";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { assertNoResourceLost } from "../../engine/waits/startFailures";
import { waitFor } from "../../engine/waits/wait";
import { parsePlacement, primitivesIn, resolveResourceIds, type Placement } from "../../pacemaker/model/placement";
import { isDisabled, hasStagedMark } from "../../pacemaker/marks/staged";
import { groupEntries } from "../../common/groups";

export async function preflightConstraint(
  kind: Constraint["kind"],
  { session, inputs, previous }: ChangeRequest<ConstraintInputs, ConstraintInputs | undefined>,
): Promise<void> {
  const { cib: currentCib } = await observeShared(session);
  const previousInputs = previousIfSameObject(inputs, previous);
  const desired = declaredConstraint(kind, inputs);
  const cib = withPendingResources(
    withoutReplaced(currentCib, inputs, previous),
    missingConstraintResources(currentCib, desired),
  );
  planConstraint(
    cib,
    desired,
    baselineFor(kind, inputs, previousInputs, currentCib),
    willChangePredicate(session, desired, currentCib),
  );
  // Pulumi calls no diff for a new resource, so its effects are previewed here.
  if (
    !previousInputs &&
    missingConstraintResources(currentCib, desired).length === 0 &&
    !session.pulumi.previewWasShown()
  )
    await previewConstraintChange(kind, session, inputs, baselineFor(kind, inputs, undefined, currentCib));
}

export async function applyConstraint(
  kind: Constraint["kind"],
  { session, inputs, previous, planMarks }: ChangeRequest<ConstraintInputs, ConstraintState | undefined>,
): Promise<Applied<Ownership>> {
  const desired = declaredConstraint(kind, inputs);
  // If the delete of the predecessor has already written this constraint, treat it as ours, not as a conflict.
  const previousInputs =
    previous ?? (session.journal.startBlockers.wasWrittenByDelete(desired.id) ? inputs : undefined);
  const { cib: cibBefore, status } = await transactWithDependencies(
    session,
    desired.id,
    (observation, createdInBatch) => {
      const { cib } = observation;
      return [
        ...planConstraint(
          withPendingResources(
            cib,
            missingConstraintResources(cib, desired).filter((resource) => createdInBatch.has(resource)),
          ),
          desired,
          baselineFor(kind, inputs, previousInputs, cib),
          willChangePredicate(session, desired, cib),
        ),
        ...planHoldsOnWrite(session, observation, desired, previous),
      ];
    },
    {
      makes: desired.id,
      planMarks,
      needs: (cib) => missingConstraintResources(cib, desired),
      tooLate: (missing) => missingResourceError(session, desired.id, missing),
    },
  );
  const statusBefore = session.journal.startBlockers.takeStatusBeforeDelete(desired.id) ?? status;
  const waiting = idsWaitingFor(cibBefore, desired.id);
  // Constraints in one batch are planned without seeing each other, so none of them starts a resource that waits
  // for several. Release such resources in a second transaction.
  if (waiting.length > 0)
    await transact(session, `start the resources waiting for ${desired.id}`, ({ cib }) =>
      releaseWaitersCommands(cib, desired.id),
    );
  session.journal.startBlockers.recordWritten(desired.id, waiting);
  return {
    existed:
      !session.journal.startBlockers.wasWrittenByDelete(desired.id) &&
      cibBefore.constraints.some(({ id }) => id === desired.id),
    statusBefore,
    outputs: computeOwnership(session, constraintResourceIds(desired), previous),
  };
}

export function previewConstraintUpdate(
  kind: Constraint["kind"],
  {
    session,
    inputs,
    previous,
    isReplacement,
  }: ChangeRequest<ConstraintInputs, ConstraintState> & { isReplacement: boolean },
): Promise<void> {
  // A replacement with the same id updates the constraint in place.
  const changesId = isReplacement && previous.resourceId !== inputs.resourceId;
  return previewConstraintChange(
    kind,
    session,
    inputs,
    changesId ? undefined : declaredConstraint(kind, previous),
    changesId ? previous : undefined,
  );
}

/** Reports what the cluster will do once the constraint is written, and `replaced` is deleted if it is given. */
function previewConstraintChange(
  kind: Constraint["kind"],
  session: ClusterSession,
  inputs: ConstraintInputs,
  baseline: PreviousConstraint | undefined,
  replaced?: ConstraintInputs,
): Promise<void> {
  const desired = declaredConstraint(kind, inputs);
  return previewChange(session, {
    what: desired.id,
    resources: constraintResourceIds(desired),
    step: ({ cib }) => ({
      commands: [
        ...(replaced ? planConstraintDeletion(cib, kind, replaced.resourceId) : []),
        ...planConstraint(
          replaced ? withoutReplaced(cib, inputs, replaced) : cib,
          desired,
          baseline,
          willChangePredicate(session, desired, cib),
        ),
      ],
    }),
  });
}

/** Returns a copy of the CIB in which the ids of resources that are yet to be created count as existing primitives. */
function withPendingResources(cib: Cib, missing: readonly string[]): Cib {
  if (missing.length === 0) return cib;
  return { ...cib, ids: new Map([...cib.ids, ...missing.map((id) => [id, "primitive"] as const)]) };
}

function missingResourceError(session: ClusterSession, id: string, missing: string): PacemakerError {
  return refusedChange(
    `${id}: ${missing} is not in the cluster's configuration after waiting ${dependencyTimeoutSeconds(session)} s to create the ` +
      `constraint. Pass the resources themselves (resource: spool), so that they are created ` +
      `first, or fix the id.`,
  );
}

// Waits for the starts and moves that a change of a constraint causes.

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
