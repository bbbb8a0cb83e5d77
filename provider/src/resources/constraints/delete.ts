/** Deletes a constraint, or writes its replacement in the same transaction. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { transact } from "../../pacemaker/transaction/transact";
import type { Constraint } from "../../pacemaker/model/cib";
import { holdsWaitingFor, removeHolds } from "../../pacemaker/marks/holds";
import { idsWaitingFor } from "../../pacemaker/marks/waiting";
import {
  missingConstraintResources,
  planConstraint,
  planConstraintDeletion,
  stopOrderPairs,
} from "../../pacemaker/plan/constraint";
import { declaredConstraint } from "./inputs";
import { predictResourceFate } from "./ownership";
import {
  planHoldsOnWrite,
  planConstraintRemoval,
  type ConstraintRemoval,
} from "../../engine/changes/marks/constraintRemoval";
import { withoutReplaced, successorOf } from "../../engine/lifecycle/replacements";
import type { DeleteRequest } from "../../engine/lifecycle/resourceType";
import { waitUntilSettled } from "./awaitReady";
import { baselineFor, willChangePredicate } from "./baseline";
import { type ConstraintInputs, type ConstraintState } from "./schema";

export async function deleteConstraint(
  kind: Constraint["kind"],
  { session, state, isRollback, urn }: DeleteRequest<ConstraintState>,
): Promise<void> {
  const { resourceId } = state;
  const successor = (isRollback ? undefined : successorOf(session, state)) as ConstraintInputs | undefined;
  // A replacement with the same id updates the constraint in place.
  const keepsId = successor?.resourceId === resourceId;
  let writesSuccessor = false;
  let removal: ConstraintRemoval | undefined;
  const { cib, status } = await transact(session, `delete ${resourceId}`, (observation) => {
    const { cib: current } = observation;
    const deleteCommands = planConstraintDeletion(current, kind, resourceId);
    const desired = successor && declaredConstraint(kind, successor);
    writesSuccessor =
      deleteCommands.length > 0 &&
      desired !== undefined &&
      (keepsId || !current.ids.has(desired.id)) &&
      missingConstraintResources(current, desired).length === 0;
    removal =
      successor || isRollback
        ? undefined
        : planConstraintRemoval(observation, declaredConstraint(kind, state), (id) =>
            predictResourceFate(session, { ...state, urn }, id),
          );
    if (removal) return removal.commands;
    // Write the replacement in the same transaction. Without either constraint, the resources could move to a
    // node that both forbid.
    return writesSuccessor
      ? [
          ...(keepsId ? [] : deleteCommands),
          ...planConstraint(
            withoutReplaced(current, successor!, state),
            desired!,
            baselineFor(kind, successor!, keepsId ? state : undefined),
            willChangePredicate(session, desired!, current),
          ),
          ...planHoldsOnWrite(session, observation, desired!, state),
          ...(keepsId ? [] : removeHolds(holdsWaitingFor(current, resourceId))),
        ]
      : [...deleteCommands, ...(keepsId ? [] : removeHolds(holdsWaitingFor(current, resourceId)))];
  });
  // Pulumi calls create for the replacement next, and that handler waits for the resulting transition.
  if (writesSuccessor) {
    const { resourceId: id } = successor!;
    session.journal.startBlockers.recordWrittenByDelete(id, status, idsWaitingFor(cib, id));
    return;
  }
  session.journal.deleteOrder.recordStartOrders(stopOrderPairs(declaredConstraint(kind, state)));
  if (removal?.isDeferred) {
    session.journal.removed.deferConstraint(resourceId);
    return warnOfDeferredRemoval(session, resourceId, removal.uncertain);
  }
  const reference = cib.references.find(({ id, kind }) => id === resourceId && kind === "constraint");
  await waitUntilSettled(session, cib, resourceId, [
    ...(reference?.resources ?? []),
    ...holdsWaitingFor(cib, resourceId).map(({ resource }) => resource),
  ]);
}

/** Warns that a deleted constraint stays in the CIB for resources that this run may not delete. */
function warnOfDeferredRemoval(session: NodeClient, constraint: string, resources: readonly string[]): void {
  if (resources.length === 0) return;
  const names = resources.join(", ");
  session.reporter.warn(
    constraint,
    `stays in the cluster until ${names} is deleted, so that nothing starts where the constraint forbids it. ` +
      `If this run does not delete ${names}, remove the constraint with "pcs constraint delete ${constraint}".`,
  );
}
