/** The handlers and schema parts that the location, colocation, order and ticket constraint types share. */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { collectEvidence } from "../../diagnosis/collectEvidence";
import { waitForClone } from "../../cluster/await/clone";
import { diagnoseNotStarted } from "../../diagnosis/explain";
import { startTimeoutSeconds, waitForStart } from "../../cluster/await/start";
import type { ClusterStatus } from "../../model/status";
import { assertNoResourceLost } from "../../cluster/await/startFailures";
import { waitFor } from "../../cluster/await/wait";
import { previewChange } from "../../preview/changePreview";
import { observeRecent, observeShared } from "../../cluster/cibReader";
import { transact } from "../../cluster/transaction/transact";
import { PacemakerError } from "../../common/errors";
import type { Cib, Constraint } from "../../model/cib";
import { parsePlacement, primitivesIn, resolveResourceIds, type Placement } from "../../model/placement";
import { deferredConstraints, holdsWaitingFor, removeHolds } from "../../marks/holds";
import { isDisabled, hasStagedMark } from "../../marks/staged";
import { parseBoolean } from "../../model/values";
import { releaseWaitersCommands, idsWaitingFor } from "../../marks/waiting";
import {
  adoptedConstraintBaseline,
  missingConstraintResources,
  constraintResourceIds,
  planConstraint,
  planConstraintDeletion,
  constraintForRefresh,
  readConstraint,
  stopOrderPairs,
  type DeclaredConstraint,
  type PreviousConstraint,
} from "../../plan/constraint";
import { constraintInputs, declaredConstraint, setInputs } from "./inputs";
import { predictResourceFate, isOwnershipOutdated, computeOwnership, type Ownership } from "./ownership";
import {
  planHoldsOnWrite,
  planConstraintRemoval,
  type ConstraintRemoval,
} from "../../marks/operations/constraintRemoval";
import { adopt, connection, flag, id, wrong } from "../../lifecycle/schema";
import { previousIfSameObject, withoutReplaced, successorOf } from "../../lifecycle/replacements";
import { dependencyTimeoutSeconds, transactWithDependencies } from "../../operations/dependencies";
import type { ClusterSession } from "../../session/clusterSession";
import type { CommonInputs, Properties, ResourceType } from "../../lifecycle/resourceType";
import { constraintTraits } from "../../manifest/traits";
import { declaredAs } from "../../manifest/queries";

/** The schemas of the inputs that every constraint type has. */
export const constraintSchema = { connection, resourceId: id, adopt: adopt.optional(), rollback: flag.optional() };

const expectedScore = `a score: a whole number, "INFINITY" or "-INFINITY"`;

export const score = z
  .union([z.string(), z.number()], { error: (issue) => wrong(issue.input, expectedScore) })
  .refine((value) => /^[+-]?(INFINITY|\d+)$/.test(String(value)), {
    error: (issue) => wrong(issue.input, expectedScore),
  });

const expectedRole = `"Started", "Stopped", "Promoted" or "Unpromoted"`;

export const role = z.enum(["Started", "Stopped", "Promoted", "Unpromoted"], {
  error: (issue) => wrong(issue.input, expectedRole),
});

const expectedAction = `"start", "stop", "promote" or "demote"`;

export const action = z.enum(["start", "stop", "promote", "demote"], {
  error: (issue) => wrong(issue.input, expectedAction),
});

const expectedSets = `a list of sets, such as [{ resources: ["one", "two"] }, { resources: ["three"] }]`;

/**
 * Returns the schema of a resource set.
 * @param extraFields the fields that a set of this constraint type has in addition to `resources`
 */
const resourceSet = <ExtraFields extends z.ZodRawShape>(extraFields: ExtraFields) =>
  z.strictObject({
    resources: z
      .array(id, { error: `must be a list of resources or their ids` })
      .min(1, `is empty, but a set must have at least one resource`),
    ...extraFields,
  });

/** Returns the schema of the optional `sets` input, a non-empty list of resource sets. */
const setList = <Set extends z.ZodType>(set: Set) =>
  z
    .array(set, { error: (issue) => wrong(issue.input, expectedSets) })
    .min(1, `is empty, but there must be at least one set`)
    .optional();

export const colocationSets = setList(resourceSet({ sequential: flag.optional(), role: role.optional() }));

export const orderSets = setList(
  resourceSet({ sequential: flag.optional(), requireAll: flag.optional(), action: action.optional() }),
);

export const ticketSets = setList(resourceSet({ role: role.optional() }));

/** Two mutually exclusive ways to specify what a constraint applies to, such as `first` and `then`, or `sets`. */
interface ExclusiveForms {
  /** The inputs of the plain form. All of them are required in that form. */
  readonly required: readonly string[];
  /** Optional inputs that are allowed only in the plain form. */
  readonly optional?: readonly string[];
  /** The input that replaces the plain form: `sets` or `rule`. */
  readonly alternative: string;
}

/** Adds a validation issue unless the inputs use exactly one of the two forms, with all of its required inputs. */
export function checkExclusiveForms(
  inputs: Properties,
  context: z.RefinementCtx,
  { required, optional: optional = [], alternative }: ExclusiveForms,
): void {
  const isGiven = (name: string) => inputs[name] !== undefined;
  const explanation = `set either ${required.join(" and ")}, or ${alternative}`;
  const say = (name: string, message: string) => context.addIssue({ code: "custom", path: [name], message });
  if (isGiven(alternative))
    for (const name of [...required, ...optional].filter(isGiven))
      say(name, `cannot be combined with ${alternative}: ${explanation}`);
  else
    for (const name of required.filter((input) => !isGiven(input)).slice(0, 1)) say(name, `is missing: ${explanation}`);
}

interface ConstraintInputs extends CommonInputs {
  adopt?: "update" | undefined;
  rule?: string | undefined;
  sets?: readonly object[] | undefined;
}

type SharedMembers =
  | "preflight"
  | "apply"
  | "previewChange"
  | "awaitReady"
  | "placedResources"
  | "blocksStart"
  | "read"
  | "delete"
  | "record"
  | "isRecordOutdated"
  | "importedOutputs"
  | "normalize"
  | "traits";

/** Returns the handlers for a constraint type. */
export function constraintLifecycle<Inputs extends ConstraintInputs>(
  kind: Constraint["kind"],
): Pick<ResourceType<Inputs, Ownership>, SharedMembers> {
  const { attributes } = constraintInputs[kind];
  const toDeclared = (inputs: Inputs): DeclaredConstraint => declaredConstraint(kind, inputs as unknown as Properties);

  // Returns the declaration that the planner compares against: the previous inputs, the baseline for adopting an
  // existing constraint, or undefined for a new constraint.
  const baselineFor = (inputs: Inputs, previous: Inputs | undefined, cib?: Cib): PreviousConstraint | undefined =>
    previous
      ? toDeclared(previous)
      : // A constraint whose removal an earlier run deferred still belongs to the program.
        inputs.adopt === "update" || (cib && deferredConstraints(cib).has(inputs.resourceId))
        ? adoptedConstraintBaseline
        : undefined;

  /**
   * Returns a predicate that tells whether the program will change or delete the constraint with a given id. Such a
   * constraint is not a duplicate of `desired`, and Pulumi may process the two in any order.
   */
  const willChangePredicate = (session: ClusterSession, desired: DeclaredConstraint, cib: Cib) => {
    const deferred = deferredConstraints(cib);
    return (id: string): boolean => {
      const declaredInputs = declaredAs(session.program, `${kind}Constraint`, id);
      // A constraint without known inputs may be a real duplicate that Pulumi has not checked yet.
      return declaredInputs === undefined
        ? deferred.has(id)
        : !isDeepStrictEqual({ ...toDeclared(declaredInputs as Inputs), id: "" }, { ...desired, id: "" });
    };
  };

  return {
    traits: constraintTraits,
    // An import cannot know which of the constraint's resources the program owns. See ownership.ts.
    importedOutputs: () => ({ isImported: true }),

    // Pacemaker stores scores as strings, so a numeric score must not differ from its string form.
    normalize: (inputs) => (typeof inputs.score === "number" ? { ...inputs, score: String(inputs.score) } : inputs),

    async preflight({ session, inputs, previous }) {
      const { cib: currentCib } = await observeShared(session);
      const previousInputs = previousIfSameObject(inputs, previous);
      const desired = toDeclared(inputs);
      const cib = withPendingResources(
        withoutReplaced(currentCib, inputs, previous),
        missingConstraintResources(currentCib, desired),
      );
      planConstraint(
        cib,
        desired,
        baselineFor(inputs, previousInputs, currentCib),
        willChangePredicate(session, desired, currentCib),
      );
      // Pulumi calls no diff for a new resource, so its effects are previewed here.
      if (
        !previousInputs &&
        missingConstraintResources(currentCib, desired).length === 0 &&
        !session.pulumi.previewWasShown()
      )
        await previewConstraintChange(session, inputs, baselineFor(inputs, undefined, currentCib));
    },

    async apply({ session, inputs, previous }) {
      const desired = toDeclared(inputs);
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
              baselineFor(inputs, previousInputs, cib),
              willChangePredicate(session, desired, cib),
            ),
            ...planHoldsOnWrite(session, observation, desired, previous),
          ];
        },
        {
          makes: desired.id,
          needs: (cib) => missingConstraintResources(cib, desired),
          tooLate: (missing) => missingResourceError(desired.id, missing),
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
    },

    record: ({ session, inputs, previous }) =>
      computeOwnership(session, constraintResourceIds(toDeclared(inputs)), previous),

    isRecordOutdated: ({ session, inputs, previous }) =>
      isOwnershipOutdated(session, inputs.resourceId, constraintResourceIds(toDeclared(inputs)), previous),

    previewChange({ session, inputs, previous, isReplacement }) {
      // A replacement with the same id updates the constraint in place.
      const changesId = isReplacement && previous.resourceId !== inputs.resourceId;
      return previewConstraintChange(
        session,
        inputs,
        changesId ? undefined : toDeclared(previous),
        changesId ? previous : undefined,
      );
    },

    async awaitReady({ session, inputs, applied }) {
      const { cib } = await observeRecent(session);
      const starting = session.journal.startBlockers
        .releasedBy(inputs.resourceId)
        .filter((id) => isExpectedToStart(cib, id));
      const clones = new Set(starting.flatMap((id) => cib.primitives.get(id)?.parent?.id ?? []));
      for (const cloneId of clones) await waitForClone(session, cloneId);
      const uncloned = starting.filter((id) => !cib.primitives.get(id)?.parent);
      for (const members of partitionByGroup(cib, uncloned)) await waitForStart(session, inputs.resourceId, members);
      const { resourceId } = inputs;
      const referencedIds = constraintResourceIds(toDeclared(inputs));
      await waitUntilSettled(session, cib, resourceId, referencedIds, applied.statusBefore);
      return {};
    },

    blocksStart: ({ session, inputs: { resourceId } }) => session.journal.startBlockers.blocksStart(resourceId),

    placedResources: () => [],

    async read({ session, state }) {
      const { cib } = await observeShared(session);
      const existing = cib.constraints.find(
        (constraint) => constraint.id === state.resourceId && constraint.kind === kind,
      );
      if (!existing) return undefined;
      const actual = readConstraint(constraintForRefresh(cib, existing, toDeclared(state)), toDeclared(state));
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
    },

    async delete({ session, state, isRollback, urn }) {
      const { resourceId } = state;
      const successor = (isRollback ? undefined : successorOf(session, state)) as Inputs | undefined;
      // A replacement with the same id updates the constraint in place.
      const keepsId = successor?.resourceId === resourceId;
      let writesSuccessor = false;
      let removal: ConstraintRemoval | undefined;
      const { cib, status } = await transact(session, `delete ${resourceId}`, (observation) => {
        const { cib: current } = observation;
        const deleteCommands = planConstraintDeletion(current, kind, resourceId);
        const desired = successor && toDeclared(successor);
        writesSuccessor =
          deleteCommands.length > 0 &&
          desired !== undefined &&
          (keepsId || !current.ids.has(desired.id)) &&
          missingConstraintResources(current, desired).length === 0;
        removal =
          successor || isRollback
            ? undefined
            : planConstraintRemoval(observation, toDeclared(state), (id) =>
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
                baselineFor(successor!, keepsId ? state : undefined),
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
      session.journal.deleteOrder.recordStartOrders(stopOrderPairs(toDeclared(state)));
      if (removal?.isDeferred) {
        session.journal.removed.deferConstraint(resourceId);
        return warnOfDeferredRemoval(session, resourceId, removal.uncertain);
      }
      const reference = cib.references.find(({ id, kind }) => id === resourceId && kind === "constraint");
      await waitUntilSettled(session, cib, resourceId, [
        ...(reference?.resources ?? []),
        ...holdsWaitingFor(cib, resourceId).map(({ resource }) => resource),
      ]);
    },
  };

  // Reports what the cluster will do once the constraint is written, and `replaced` is deleted if it is given.
  function previewConstraintChange(
    session: ClusterSession,
    inputs: Inputs,
    baseline: PreviousConstraint | undefined,
    replaced?: Inputs,
  ): Promise<void> {
    const desired = toDeclared(inputs);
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
}

/** Warns that a deleted constraint stays in the CIB for resources that this run may not delete. */
function warnOfDeferredRemoval(session: ClusterSession, constraint: string, resources: readonly string[]): void {
  if (resources.length === 0) return;
  const names = resources.join(", ");
  session.reporter.warn(
    constraint,
    `stays in the cluster until ${names} is deleted, so that nothing starts where the constraint forbids it. ` +
      `If this run does not delete ${names}, remove the constraint with "pcs constraint delete ${constraint}".`,
  );
}

/** Returns the CIB value as a boolean if the input was a boolean, and as a string otherwise. */
function toInputType(input: unknown, cibValue: string | undefined): unknown {
  return typeof input === "boolean" && cibValue !== undefined ? parseBoolean(cibValue) : cibValue;
}

/** Returns a copy of the CIB in which the ids of resources that are yet to be created count as existing primitives. */
function withPendingResources(cib: Cib, missing: readonly string[]): Cib {
  if (missing.length === 0) return cib;
  return { ...cib, ids: new Map([...cib.ids, ...missing.map((id) => [id, "primitive"] as const)]) };
}

function missingResourceError(id: string, missing: string): PacemakerError {
  return new PacemakerError(
    "conflict",
    `${id}: ${missing} is not in the cluster's configuration after waiting ${dependencyTimeoutSeconds} s to create the ` +
      `constraint. Pass the resources themselves (resource: spool), so that they are created ` +
      `first, or fix the id. Nothing was changed.`,
  );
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
  const groups = new Map<string, string[]>();
  for (const id of ids) {
    const key = cib.primitives.get(id)?.group ?? id;
    groups.set(key, [...(groups.get(key) ?? []), id]);
  }
  return [...groups].map(([group, members]) =>
    (cib.groups.get(group)?.members ?? members).filter((member) => members.includes(member)),
  );
}

/**
 * Waits until the cluster has finished the transitions that a change of the constraint causes for its resources.
 *
 * @param statusBefore the status just before the change. If it is given, resources that ran then must still run.
 */
async function waitUntilSettled(
  session: ClusterSession,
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
      return primitive === undefined || !hasStagedMark(primitive);
    });
  if (resources.length === 0) return;
  const statusAfter = await waitFor(session, {
    description: `the resources moved by ${constraintId} to settle`,
    resources,
    timeoutSeconds: startTimeoutSeconds(cib, resources),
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
