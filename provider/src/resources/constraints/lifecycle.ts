/** The handlers that the location, colocation, order and ticket constraint types share. */
import type { Constraint } from "../../pacemaker/model/cib";
import {
  constraintResourceIds,
  constraintForRefresh,
  readConstraint,
  missingConstraintResources,
  planConstraint,
  planConstraintDeletion,
  stopOrderPairs,
} from "../../pacemaker/plan/constraint";
import { declaredConstraint, constraintInputs, setInputs, baselineFor, willChangePredicate } from "./inputs";
import { isOwnershipOutdated, computeOwnership, predictResourceFate, type Ownership } from "./ownership";
import type { ResourceType, FamilyMembers, StateRequest, DeleteRequest } from "../../engine/lifecycle/resourceType";
import { constraintTraits } from "../../pacemaker/model/traits";
import {
  applyConstraint,
  preflightConstraint,
  previewConstraintUpdate,
  awaitConstraintReady,
  waitUntilSettled,
} from "./apply";
import type { ConstraintInputs, ConstraintState } from "./schema";
import { observeShared } from "../../pacemaker/cib/cibReader";
import type { Properties } from "../../engine/manifest/inputs";
import { parseBoolean } from "../../pacemaker/model/values";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { transact } from "../../pacemaker/transaction/transact";
import { holdsWaitingFor, removeHolds } from "../../pacemaker/marks/holds";
import { idsWaitingFor } from "../../pacemaker/marks/waiting";
import {
  planHoldsOnWrite,
  planConstraintRemoval,
  type ConstraintRemoval,
} from "../../engine/changes/marks/constraintRemoval";
import { withoutReplaced, successorOf } from "../../engine/lifecycle/replacements";

type SharedMembers =
  FamilyMembers | "blocksStart" | "read" | "record" | "isRecordOutdated" | "importedOutputs" | "normalize";

/** Returns the handlers for a constraint type. */
export function constraintLifecycle<Inputs extends ConstraintInputs>(
  kind: Constraint["kind"],
): Pick<ResourceType<Inputs, Ownership>, SharedMembers> {
  return {
    traits: constraintTraits,
    // An import cannot know which of the constraint's resources the program owns. See ownership.ts.
    importedOutputs: () => ({ isImported: true }),

    // Pacemaker stores scores as strings, so a numeric score must not differ from its string form.
    normalize: (inputs) => (typeof inputs.score === "number" ? { ...inputs, score: String(inputs.score) } : inputs),

    preflight: (request) => preflightConstraint(kind, request),

    apply: (request) => applyConstraint(kind, request),

    record: ({ session, inputs, previous }) =>
      computeOwnership(session, constraintResourceIds(declaredConstraint(kind, inputs)), previous),

    isRecordOutdated: ({ session, inputs, previous }) =>
      isOwnershipOutdated(
        session,
        inputs.resourceId,
        constraintResourceIds(declaredConstraint(kind, inputs)),
        previous,
      ),

    previewChange: (request) => previewConstraintUpdate(kind, request),

    awaitReady: (request) => awaitConstraintReady(kind, request),

    blocksStart: ({ session, inputs: { resourceId } }) => session.journal.startBlockers.blocksStart(resourceId),

    placedResources: () => [],

    read: (request) => refreshConstraint(kind, request),

    delete: (request) => deleteConstraint(kind, request),
  };
}

// Refreshes the state of a constraint.

async function refreshConstraint<Inputs extends ConstraintInputs>(
  kind: Constraint["kind"],
  { session, state }: StateRequest<Inputs>,
): Promise<Inputs | undefined> {
  const { attributes } = constraintInputs[kind];
  const { cib } = await observeShared(session);
  const existing = cib.constraints.find((constraint) => constraint.id === state.resourceId && constraint.kind === kind);
  if (!existing) return undefined;
  const actual = readConstraint(
    constraintForRefresh(cib, existing, declaredConstraint(kind, state)),
    declaredConstraint(kind, state),
  );
  const values = { ...actual.attributes, ...actual.rule?.attributes };
  const refreshedInputs = Object.fromEntries(
    Object.keys(attributes)
      .filter((name) => (state as unknown as Properties)[name] !== undefined)
      .map((name) => [name, toInputType((state as unknown as Properties)[name], values[attributes[name]!])]),
  );
  return {
    ...state,
    ...refreshedInputs,
    ...(state.rule === undefined ? {} : { rule: actual.rule?.text }),
    ...(state.sets
      ? {
          sets: actual.sets?.map((set, index) => ({
            resources: set.resources,
            ...Object.fromEntries(
              Object.entries(setInputs)
                .filter(([, name]) => set.attributes[name] !== undefined)
                .map(([input, name]) => [
                  input,
                  toInputType((state.sets?.[index] as Properties | undefined)?.[input], set.attributes[name]),
                ]),
            ),
          })),
        }
      : {}),
  } as Inputs;
}

/** Returns the CIB value as a boolean if the input was a boolean, and as a string otherwise. */
function toInputType(input: unknown, cibValue: string | undefined): unknown {
  return typeof input === "boolean" && cibValue !== undefined ? parseBoolean(cibValue) : cibValue;
}

// Deletes a constraint, or writes its replacement in the same transaction.

async function deleteConstraint(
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
