/** The life of every kind that is one constraint of the cluster: the declared one against the one that is there. */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { collectEvidence } from "../../diagnosis/collectEvidence";
import { cloneSettles } from "../../cluster/await/clone";
import { diagnoseNotStarted } from "../../diagnosis/explain";
import { startBound, startedOn } from "../../cluster/await/start";
import type { ClusterStatus } from "../../model/status";
import { refuseLost } from "../../cluster/await/startFailures";
import { waitFor } from "../../cluster/await/wait";
import { foretell } from "../../preview/changePreview";
import { observeRecent, observeShared } from "../../cluster/cibReader";
import { transact } from "../../cluster/transaction/transact";
import { PacemakerError } from "../../common/errors";
import type { Cib, Constraint } from "../../model/cib";
import {
  parsePlacement,
  primitivesIn,
  resolveResourceIds,
  type Placement,
} from "../../model/placement";
import {
  deferredConstraints,
  holdsWaitingFor,
  removeHolds,
} from "../../model/holds";
import { isDisabled, hasStagedMark } from "../../model/staging";
import { parseBoolean } from "../../model/values";
import { releaseWaitersCommands, idsWaitingFor } from "../../model/waitingMark";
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
import {
  fateOf,
  isOwnershipOutdated,
  ownershipOf,
  type Ownership,
} from "./ownership";
import { planHoldsOnWrite, planRemoval, type Removal } from "./removal";
import { adopt, connection, flag, id, wrong } from "../../lifecycle/schema";
import {
  sameObject,
  withoutReplaced,
  successorOf,
} from "../../lifecycle/replacements";
import { thereSeconds, transactWhenThere } from "../../operations/dependencies";
import type { ClusterSession } from "../../session/clusterSession";
import type {
  CommonInputs,
  Properties,
  ResourceType,
} from "../../lifecycle/resourceType";
import { constraintTraits } from "../../manifest/traits";
import { declaredAs } from "../../manifest/queries";

/** The schema of what every constraint takes. */
export const constraintSchema = {
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  rollback: flag.optional(),
};

const scoreWords = `a score: a whole number, "INFINITY" or "-INFINITY"`;

export const score = z
  .union([z.string(), z.number()], {
    error: (issue) => wrong(issue.input, scoreWords),
  })
  .refine((value) => /^[+-]?(INFINITY|\d+)$/.test(String(value)), {
    error: (issue) => wrong(issue.input, scoreWords),
  });

const roleWords = `"Started", "Stopped", "Promoted" or "Unpromoted"`;

export const role = z.enum(["Started", "Stopped", "Promoted", "Unpromoted"], {
  error: (issue) => wrong(issue.input, roleWords),
});

const actionWords = `"start", "stop", "promote" or "demote"`;

export const action = z.enum(["start", "stop", "promote", "demote"], {
  error: (issue) => wrong(issue.input, actionWords),
});

const setWords = `a list of sets, such as [{ resources: ["one", "two"] }, { resources: ["three"] }]`;

/** @param more what else a set of this kind may say */
const resourceSet = <More extends z.ZodRawShape>(more: More) =>
  z.strictObject({
    resources: z
      .array(id, { error: `must be a list of resources or their ids` })
      .min(1, `is empty, but a set must have at least one resource`),
    ...more,
  });

const many = <Set extends z.ZodType>(set: Set) =>
  z
    .array(set, { error: (issue) => wrong(issue.input, setWords) })
    .min(1, `is empty, but there must be at least one set`)
    .optional();

export const colocationSets = many(
  resourceSet({ sequential: flag.optional(), role: role.optional() }),
);

export const orderSets = many(
  resourceSet({
    sequential: flag.optional(),
    requireAll: flag.optional(),
    action: action.optional(),
  }),
);

export const ticketSets = many(resourceSet({ role: role.optional() }));

/** The two ways of saying what a constraint is about. */
interface Ways {
  /** By these inputs, all of them. */
  readonly one: readonly string[];
  /** What can be said beside those alone. */
  readonly withOne?: readonly string[];
  /** Or by this one. */
  readonly other: string;
}

/** Refuses inputs that say in two ways, or in none, what a constraint is about. */
export function checkOneWay(
  inputs: Properties,
  context: z.RefinementCtx,
  { one, withOne = [], other }: Ways,
): void {
  const isGiven = (name: string) => inputs[name] !== undefined;
  const either = `it is either ${one.join(" and ")}, or ${other}`;
  const say = (name: string, message: string) =>
    context.addIssue({ code: "custom", path: [name], message });
  if (isGiven(other))
    for (const name of [...one, ...withOne].filter(isGiven))
      say(name, `cannot be given beside ${other}: ${either}`);
  else
    for (const name of one.filter((input) => !isGiven(input)).slice(0, 1))
      say(name, `is missing: ${either}`);
}

interface ConstraintInputs extends CommonInputs {
  adopt?: "update" | undefined;
  rule?: string | undefined;
  sets?: readonly object[] | undefined;
}

type Life =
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
  | "normalize"
  | "traits";

export function constraintLife<Inputs extends ConstraintInputs>(
  kind: Constraint["kind"],
): Pick<ResourceType<Inputs, Ownership>, Life> {
  const { attributes } = constraintInputs[kind];
  const declared = (inputs: Inputs): DeclaredConstraint =>
    declaredConstraint(kind, inputs as unknown as Properties);

  const last = (
    inputs: Inputs,
    previous: Inputs | undefined,
    cib?: Cib,
  ): PreviousConstraint | undefined =>
    previous
      ? declared(previous)
      : // A constraint whose removal an earlier run deferred is still the program's own.
        inputs.adopt === "update" ||
          (cib && deferredConstraints(cib).has(inputs.resourceId))
        ? adoptedConstraintBaseline
        : undefined;

  /** Whether a constraint in the cluster is the program's own, and is to say something else: Pulumi changes it at any time. */
  const movesOn = (
    session: ClusterSession,
    wanted: DeclaredConstraint,
    cib: Cib,
  ) => {
    const deferred = deferredConstraints(cib);
    return (id: string): boolean => {
      const next = declaredAs(session.program, `${kind}Constraint`, id);
      // One that Pulumi has not asked about yet may say the same twice.
      return next === undefined
        ? deferred.has(id)
        : !isDeepStrictEqual(
            { ...declared(next as Inputs), id: "" },
            { ...wanted, id: "" },
          );
    };
  };

  return {
    traits: constraintTraits,

    // Pacemaker keeps texts: a score that is given as a number is the same as its text.
    normalize: (inputs) =>
      typeof inputs.score === "number"
        ? { ...inputs, score: String(inputs.score) }
        : inputs,

    async preflight({ session, inputs, previous }) {
      const { cib: seen } = await observeShared(session);
      const known = sameObject(inputs, previous);
      const wanted = declared(inputs);
      const cib = withMissing(
        withoutReplaced(seen, inputs, previous),
        missingConstraintResources(seen, wanted),
      );
      planConstraint(
        cib,
        wanted,
        last(inputs, known, seen),
        movesOn(session, wanted, seen),
      );
      // Of a new one, Pulumi asks nothing else in preview.
      if (
        !known &&
        missingConstraintResources(seen, wanted).length === 0 &&
        !session.pulumi.previewWasShown()
      )
        await foretellChange(session, inputs, last(inputs, undefined, seen));
    },

    async apply({ session, inputs, previous }) {
      const wanted = declared(inputs);
      // What has stayed for it, or was made ahead, is its own.
      const known =
        previous ??
        (session.journal.replacements.createdDuringDelete.has(wanted.id)
          ? inputs
          : undefined);
      const { cib: before, status } = await transactWhenThere(
        session,
        wanted.id,
        (observation, coming) => {
          const { cib } = observation;
          return [
            ...planConstraint(
              withMissing(
                cib,
                missingConstraintResources(cib, wanted).filter((one) =>
                  coming.has(one),
                ),
              ),
              wanted,
              last(inputs, known, cib),
              movesOn(session, wanted, cib),
            ),
            ...planHoldsOnWrite(session, observation, wanted, previous),
          ];
        },
        {
          makes: wanted.id,
          needs: (cib) => missingConstraintResources(cib, wanted),
          tooLate: (missing) => neverThere(wanted.id, missing),
        },
      );
      const { statusBeforeDelete } = session.journal.replacements;
      const statusBefore = statusBeforeDelete.get(wanted.id) ?? status;
      statusBeforeDelete.delete(wanted.id);
      const waiting = idsWaitingFor(before, wanted.id);
      // Of constraints that are made at the same moment, none has seen the others.
      if (waiting.length > 0)
        await transact(
          session,
          `start what waits for ${wanted.id}`,
          ({ cib }) => releaseWaitersCommands(cib, wanted.id),
        );
      session.journal.reconcile.startBlockers.delete(wanted.id);
      // What a constraint released that was made ahead has been noted then.
      if (waiting.length > 0)
        session.journal.reconcile.released.set(wanted.id, waiting);
      return {
        existed:
          !session.journal.replacements.createdDuringDelete.has(wanted.id) &&
          before.constraints.some(({ id }) => id === wanted.id),
        statusBefore,
        outputs: ownershipOf(session, constraintResourceIds(wanted), previous),
      };
    },

    record: ({ session, inputs, previous }) =>
      ownershipOf(session, constraintResourceIds(declared(inputs)), previous),

    isRecordOutdated: ({ session, inputs, previous }) =>
      isOwnershipOutdated(
        session,
        inputs.resourceId,
        constraintResourceIds(declared(inputs)),
        previous,
      ),

    previewChange({ session, inputs, previous, isReplacement }) {
      // Under the same id, it is changed where it stands.
      const goes = isReplacement && previous.resourceId !== inputs.resourceId;
      return foretellChange(
        session,
        inputs,
        goes ? undefined : declared(previous),
        goes ? previous : undefined,
      );
    },

    async awaitReady({ session, inputs, applied }) {
      const { cib } = await observeRecent(session);
      const starting = (
        session.journal.reconcile.released.get(inputs.resourceId) ?? []
      ).filter((one) => isToStart(cib, one));
      const clones = new Set(
        starting.flatMap((one) => cib.primitives.get(one)?.parent?.id ?? []),
      );
      for (const one of clones) await cloneSettles(session, one);
      const alone = starting.filter((one) => !cib.primitives.get(one)?.parent);
      for (const together of byGroup(cib, alone))
        await startedOn(session, inputs.resourceId, together);
      const { resourceId } = inputs;
      const named = constraintResourceIds(declared(inputs));
      await settled(session, cib, resourceId, named, applied.statusBefore);
      return {};
    },

    blocksStart: ({ session, inputs: { resourceId } }) =>
      session.journal.reconcile.startBlockers.has(resourceId),

    placedResources: () => [],

    async read({ session, state }) {
      const { cib } = await observeShared(session);
      const found = cib.constraints.find(
        (one) => one.id === state.resourceId && one.kind === kind,
      );
      if (!found) return undefined;
      const there = readConstraint(
        constraintForRefresh(cib, found, declared(state)),
        declared(state),
      );
      const values = { ...there.attributes, ...there.rule?.attributes };
      const read = Object.fromEntries(
        Object.keys(attributes)
          .filter(
            (name) => (state as unknown as Properties)[name] !== undefined,
          )
          .map((name) => [
            name,
            asGiven(
              (state as unknown as Properties)[name],
              values[attributes[name]!],
            ),
          ]),
      );
      return {
        ...state,
        ...read,
        ...(state.rule === undefined ? {} : { rule: there.rule?.text }),
        ...(state.sets
          ? {
              sets: there.sets?.map((set, index) => ({
                resources: set.resources,
                ...Object.fromEntries(
                  Object.entries(setInputs)
                    .filter(([, name]) => set.attributes[name] !== undefined)
                    .map(([input, name]) => [
                      input,
                      asGiven(
                        (state.sets?.[index] as Properties | undefined)?.[
                          input
                        ],
                        set.attributes[name],
                      ),
                    ]),
                ),
              })),
            }
          : {}),
      } as Inputs;
    },

    async delete({ session, state, isRollback: undoes, urn }) {
      const { resourceId } = state;
      const next = (undoes ? undefined : successorOf(session, state)) as
        Inputs | undefined;
      // Under the same id, it is changed where it stands.
      const stays = next?.resourceId === resourceId;
      let isReplaced = false;
      let removal: Removal | undefined;
      const { cib, status } = await transact(
        session,
        `delete ${resourceId}`,
        (observation) => {
          const { cib: current } = observation;
          const gone = planConstraintDeletion(current, kind, resourceId);
          const wanted = next && declared(next);
          isReplaced =
            gone.length > 0 &&
            wanted !== undefined &&
            (stays || !current.ids.has(wanted.id)) &&
            missingConstraintResources(current, wanted).length === 0;
          removal =
            next || undoes
              ? undefined
              : planRemoval(observation, declared(state), (id) =>
                  fateOf(session, { ...state, urn }, id),
                );
          if (removal) return removal.commands;
          // Between the two, what the constraint is about would go where neither of them has it.
          return isReplaced
            ? [
                ...(stays ? [] : gone),
                ...planConstraint(
                  withoutReplaced(current, next!, state),
                  wanted!,
                  last(next!, stays ? state : undefined),
                  movesOn(session, wanted!, current),
                ),
                ...planHoldsOnWrite(session, observation, wanted!, state),
                ...(stays
                  ? []
                  : removeHolds(holdsWaitingFor(current, resourceId))),
              ]
            : [
                ...gone,
                ...(stays
                  ? []
                  : removeHolds(holdsWaitingFor(current, resourceId))),
              ];
        },
      );
      // Its own creation comes next, and waits for what comes of it.
      if (isReplaced) {
        const { resourceId: id } = next!;
        session.journal.replacements.statusBeforeDelete.set(id, status);
        session.journal.reconcile.released.set(id, idsWaitingFor(cib, id));
        session.journal.replacements.createdDuringDelete.add(id);
        return;
      }
      session.journal.removed.startOrders.push(
        ...stopOrderPairs(declared(state)),
      );
      if (removal?.isDeferred) {
        session.journal.removed.deferredConstraints.add(resourceId);
        return warnOfUncertain(session, resourceId, removal.uncertain);
      }
      const named = cib.references.find(
        ({ id, kind }) => id === resourceId && kind === "constraint",
      );
      await settled(session, cib, resourceId, [
        ...(named?.resources ?? []),
        ...holdsWaitingFor(cib, resourceId).map(({ resource }) => resource),
      ]);
    },
  };

  function foretellChange(
    session: ClusterSession,
    inputs: Inputs,
    before: PreviousConstraint | undefined,
    replaced?: Inputs,
  ): Promise<void> {
    const wanted = declared(inputs);
    return foretell(session, {
      what: wanted.id,
      resources: constraintResourceIds(wanted),
      step: ({ cib }) => ({
        commands: [
          ...(replaced
            ? planConstraintDeletion(cib, kind, replaced.resourceId)
            : []),
          ...planConstraint(
            replaced ? withoutReplaced(cib, inputs, replaced) : cib,
            wanted,
            before,
            movesOn(session, wanted, cib),
          ),
        ],
      }),
    });
  }
}

function warnOfUncertain(
  session: ClusterSession,
  constraint: string,
  resources: readonly string[],
): void {
  if (resources.length === 0) return;
  const names = resources.join(", ");
  session.reporter.warn(
    constraint,
    `stays in the cluster until ${names} is deleted, so that nothing starts where the constraint forbids it. ` +
      `If this run does not delete ${names}, remove the constraint with "pcs constraint delete ${constraint}".`,
  );
}

/** What was given as a boolean stays one. */
function asGiven(given: unknown, found: string | undefined): unknown {
  return typeof given === "boolean" && found !== undefined
    ? parseBoolean(found)
    : found;
}

/** The configuration with what is still about to be made. */
function withMissing(cib: Cib, missing: readonly string[]): Cib {
  if (missing.length === 0) return cib;
  return {
    ...cib,
    ids: new Map([
      ...cib.ids,
      ...missing.map((one) => [one, "primitive"] as const),
    ]),
  };
}

function neverThere(id: string, missing: string): PacemakerError {
  return new PacemakerError(
    "conflict",
    `${id}: ${missing} is not in the cluster's configuration, ${thereSeconds} s after the ` +
      `constraint was to be made. Give the resources themselves (resource: spool), so that they are created before ` +
      `it, or fix the id. Nothing was changed.`,
  );
}

/** Where a ticket is in another cluster's hands, what needs it does not start here, and that is as it shall be. */
function isToStart(cib: Cib, id: string): boolean {
  const found = cib.primitives.get(id);
  const placement = parsePlacement(cib.text);
  const needsTicket = cib.constraints.some(
    (one) =>
      one.kind === "ticket" &&
      cib.references
        .find((reference) => reference.id === one.id)
        ?.resources.some((named) =>
          primitivesNamed(placement, named).includes(id),
        ),
  );
  return (
    found !== undefined &&
    !hasStagedMark(found) &&
    !isDisabled(found) &&
    !needsTicket
  );
}

/** Members of a group start on one node, what stands alone on any. */
function byGroup(cib: Cib, ids: readonly string[]): string[][] {
  const groups = new Map<string, string[]>();
  for (const id of ids) {
    const key = cib.primitives.get(id)?.group ?? id;
    groups.set(key, [...(groups.get(key) ?? []), id]);
  }
  return [...groups].map(([group, members]) =>
    (cib.groups.get(group)?.members ?? members).filter((one) =>
      members.includes(one),
    ),
  );
}

/**
 * Waits until the cluster has done what the change makes it do.
 *
 * @param before as things stood right before it: what ran then is to run
 */
async function settled(
  session: ClusterSession,
  cib: Cib,
  what: string,
  named: readonly string[],
  before?: ClusterStatus,
): Promise<void> {
  const placement = parsePlacement(cib.text);
  // What waits for its group, stopped, moves nowhere.
  const resources = named
    .flatMap((id) => primitivesNamed(placement, id))
    .filter((id) => {
      const found = cib.primitives.get(id);
      return found === undefined || !hasStagedMark(found);
    });
  if (resources.length === 0) return;
  const after = await waitFor(session, {
    what: `what ${what} moves to settle`,
    resources,
    timeoutSeconds: startBound(cib, resources),
    reached: (now) => now,
    untilSettled: true,
    explain: async (status) =>
      diagnoseNotStarted(
        status,
        cib,
        resources,
        await collectEvidence(session),
      ),
  });
  if (before) await refuseLost(session, what, cib, before, after);
}

/** The primitives that an id stands for: itself, those of the group, the clone, the template or the tag. */
function primitivesNamed(placement: Placement, id: string): string[] {
  return resolveResourceIds(placement, id).flatMap((one) =>
    primitivesIn(placement, one),
  );
}
