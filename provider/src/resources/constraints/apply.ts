/** Checks, creates and updates a constraint. */
import { previewChange } from "../../engine/preview/changePreview";
import { observeShared } from "../../pacemaker/cib/cibReader";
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
import { declaredConstraint } from "./inputs";
import { computeOwnership, type Ownership } from "./ownership";
import { planHoldsOnWrite } from "../../engine/changes/marks/constraintRemoval";
import { previousIfSameObject, withoutReplaced } from "../../engine/lifecycle/replacements";
import { dependencyTimeoutSeconds, transactWithDependencies } from "../../engine/changes/dependencies";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Applied, ChangeRequest } from "../../engine/lifecycle/resourceType";
import { baselineFor, willChangePredicate } from "./baseline";
import { type ConstraintInputs, type ConstraintState } from "./schema";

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
