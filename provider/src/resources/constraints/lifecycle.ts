/** The life of every kind that is one constraint of the cluster: the declared one against the one that is there. */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { clusterOf, type Cluster } from "../../cluster/nodes/nodeSet";
import { leaveToResource } from "../../operations/references";
import { noteOrders } from "../../operations/deleteOrder";
import { lookForCauses } from "../../diagnosis/collectEvidence";
import { cloneSettles } from "../../cluster/await/clone";
import { explainNotStarted } from "../../diagnosis/explain";
import { startBound, startedOn } from "../../cluster/await/start";
import type { ClusterStatus } from "../../model/status";
import { refuseLost } from "../../cluster/await/startFailures";
import { waitFor } from "../../cluster/await/wait";
import { foretell } from "../../preview/changePreview";
import { observeRecent, observeShared } from "../../cluster/cibReader";
import { transact } from "../../cluster/transaction/transact";
import { warn } from "../../common/reporter";
import { previewWasSeen } from "../../pulumi/engine";
import { PacemakerError } from "../../common/errors";
import type { Cib, Constraint } from "../../model/cib";
import {
  parsePlacement,
  primitivesIn,
  resolve,
  type Placement,
} from "../../model/placement";
import {
  deferredConstraints,
  holdsWaitingFor,
  removeHolds,
} from "../../model/holds";
import { isDisabled, isStaged } from "../../model/staging";
import { parseBoolean } from "../../model/values";
import { released, waitingOn } from "../../model/waitingMark";
import {
  constraintTakenOver,
  missingFor,
  namedBy,
  planConstraint,
  planNoConstraint,
  asSeen,
  readConstraint,
  stopOrders,
  type DeclaredConstraint,
  type PreviousConstraint,
} from "../../plan/constraint";
import { noteAhead, wasMadeAhead } from "./createdDuringDelete";
import { constraintInputs, declaredConstraint, setInputs } from "./inputs";
import {
  fateOf,
  isOwnershipOutdated,
  ownershipOf,
  type Ownership,
} from "./ownership";
import { planHoldsOnWrite, planRemoval, type Removal } from "./removal";
import { adopt, connection, flag, id, wrong } from "../../lifecycle/schema";
import type { CommonInputs, Kind, Properties } from "../../lifecycle/handlers";
import { declaredAs, isAwaited, noteArrived } from "../../manifest/manifest";
import {
  askedAsNew,
  replacementOf,
  sameObject,
  withoutReplaced,
} from "../../lifecycle/replacements";
import { thereSeconds, transactWhenThere } from "../../operations/dependencies";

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
  | "examine"
  | "apply"
  | "foretell"
  | "settle"
  | "placed"
  | "isWaitedFor"
  | "read"
  | "remove"
  | "record"
  | "isRecordOutdated"
  | "normalise";

export function constraintLife<Inputs extends ConstraintInputs>(
  kind: Constraint["kind"],
): Pick<Kind<Inputs, Ownership>, Life> {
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
        ? constraintTakenOver
        : undefined;

  /** Whether a constraint in the cluster is the program's own, and is to say something else: Pulumi changes it at any time. */
  const movesOn = (cluster: Cluster, wanted: DeclaredConstraint, cib: Cib) => {
    const deferred = deferredConstraints(cib);
    return (id: string): boolean => {
      const next = declaredAs(cluster, `${kind}Constraint`, id);
      // One that Pulumi has not asked about yet may say the same twice.
      return next === undefined
        ? deferred.has(id)
        : !isDeepStrictEqual(
            { ...declared(next as Inputs), id: "" },
            { ...wanted, id: "" },
          );
    };
  };

  /** How things stood right before it was made or changed. */
  const seen = new WeakMap<Inputs, ClusterStatus>();

  /** The same of what was made ahead, by cluster and id: when its own creation comes, the cluster has begun to act on it. */
  const seenAhead = new WeakMap<Cluster, Map<string, ClusterStatus>>();

  return {
    // Pacemaker keeps texts: a score that is given as a number is the same as its text.
    normalise: (inputs) =>
      typeof inputs.score === "number"
        ? { ...inputs, score: String(inputs.score) }
        : inputs,

    async examine(inputs, previous) {
      const cluster = clusterOf(inputs.connection);
      const { cib: seen } = await observeShared(cluster);
      const known = sameObject(inputs, previous);
      const wanted = declared(inputs);
      const cib = withMissing(
        withoutReplaced(seen, inputs, previous),
        missingFor(seen, wanted),
      );
      planConstraint(
        cib,
        wanted,
        last(inputs, known, seen),
        movesOn(cluster, wanted, seen),
      );
      // Of a new one, Pulumi asks nothing else in preview.
      if (!known && missingFor(seen, wanted).length === 0 && !previewWasSeen())
        await foretellChange(cluster, inputs, last(inputs, undefined, seen));
    },

    async apply(inputs, previous) {
      const cluster = clusterOf(inputs.connection);
      const wanted = declared(inputs);
      // What has stayed for it, or was made ahead, is its own.
      const known =
        previous ?? (wasMadeAhead(cluster, wanted.id) ? inputs : undefined);
      const { cib: before, status } = await transactWhenThere(
        cluster,
        wanted.id,
        (observation, coming) => {
          const { cib } = observation;
          return [
            ...planConstraint(
              withMissing(
                cib,
                missingFor(cib, wanted).filter((one) => coming.has(one)),
              ),
              wanted,
              last(inputs, known, cib),
              movesOn(cluster, wanted, cib),
            ),
            ...planHoldsOnWrite(cluster, observation, wanted, previous),
          ];
        },
        {
          makes: wanted.id,
          needs: (cib) => missingFor(cib, wanted),
          tooLate: (missing) => neverThere(wanted.id, missing),
        },
      );
      const ahead = seenAhead.get(cluster);
      seen.set(inputs, ahead?.get(wanted.id) ?? status);
      ahead?.delete(wanted.id);
      const waiting = waitingOn(before, wanted.id);
      // Of constraints that are made at the same moment, none has seen the others.
      if (waiting.length > 0)
        await transact(
          cluster,
          `start what waits for ${wanted.id}`,
          ({ cib }) => released(cib, wanted.id),
        );
      noteArrived(cluster, wanted.id);
      // What a constraint released that was made ahead has been noted then.
      if (waiting.length > 0) noteReleased(cluster, wanted.id, waiting);
      return {
        existed:
          !wasMadeAhead(cluster, wanted.id) &&
          before.constraints.some(({ id }) => id === wanted.id),
        outputs: ownershipOf(cluster, namedBy(wanted), previous),
      };
    },

    record: (inputs, previous) =>
      ownershipOf(
        clusterOf(inputs.connection),
        namedBy(declared(inputs)),
        previous,
      ),

    isRecordOutdated: (inputs, previous) =>
      isOwnershipOutdated(
        clusterOf(inputs.connection),
        inputs.resourceId,
        namedBy(declared(inputs)),
        previous,
      ),

    foretell(inputs, previous, isReplacement) {
      // Under the same id, it is changed where it stands.
      const goes = isReplacement && previous.resourceId !== inputs.resourceId;
      return foretellChange(
        clusterOf(inputs.connection),
        inputs,
        goes ? undefined : declared(previous),
        goes ? previous : undefined,
      );
    },

    async settle(inputs) {
      const cluster = clusterOf(inputs.connection);
      const { cib } = await observeRecent(cluster);
      const starting = releasedBy(cluster, inputs.resourceId).filter((one) =>
        isToStart(cib, one),
      );
      const clones = new Set(
        starting.flatMap((one) => cib.primitives.get(one)?.parent?.id ?? []),
      );
      for (const one of clones) await cloneSettles(cluster, one);
      const alone = starting.filter((one) => !cib.primitives.get(one)?.parent);
      for (const together of byGroup(cib, alone))
        await startedOn(cluster, inputs.resourceId, together);
      const { resourceId } = inputs;
      const named = namedBy(declared(inputs));
      await settled(cluster, cib, resourceId, named, seen.get(inputs));
      return {};
    },

    isWaitedFor: ({ connection, resourceId }) =>
      isAwaited(clusterOf(connection), resourceId),

    placed: () => [],

    async read(state) {
      const cluster = clusterOf(state.connection);
      const { cib } = await observeShared(cluster);
      const found = cib.constraints.find(
        (one) => one.id === state.resourceId && one.kind === kind,
      );
      if (!found) return undefined;
      const there = readConstraint(
        asSeen(cib, found, declared(state)),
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

    async remove(state, undoes = false) {
      const { connection, resourceId } = state;
      const cluster = clusterOf(connection);
      const next = (
        undoes ? undefined : (replacementOf(state) ?? askedAsNew(state))
      ) as Inputs | undefined;
      // Under the same id, it is changed where it stands.
      const stays = next?.resourceId === resourceId;
      let isReplaced = false;
      let removal: Removal | undefined;
      const { cib, status } = await transact(
        cluster,
        `delete ${resourceId}`,
        (observation) => {
          const { cib: current } = observation;
          const gone = planNoConstraint(current, kind, resourceId);
          const wanted = next && declared(next);
          isReplaced =
            gone.length > 0 &&
            wanted !== undefined &&
            (stays || !current.ids.has(wanted.id)) &&
            missingFor(current, wanted).length === 0;
          removal =
            next || undoes
              ? undefined
              : planRemoval(observation, declared(state), (id) =>
                  fateOf(cluster, state, id),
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
                  movesOn(cluster, wanted!, current),
                ),
                ...planHoldsOnWrite(cluster, observation, wanted!, state),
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
        const ahead =
          seenAhead.get(cluster) ?? new Map<string, ClusterStatus>();
        seenAhead.set(cluster, ahead.set(id, status));
        noteReleased(cluster, id, waitingOn(cib, id));
        return noteAhead(cluster, id);
      }
      noteOrders(cluster, stopOrders(declared(state)));
      if (removal?.isDeferred) {
        leaveToResource(cluster, resourceId);
        return warnOfUncertain(resourceId, removal.uncertain);
      }
      const named = cib.references.find(
        ({ id, kind }) => id === resourceId && kind === "constraint",
      );
      await settled(cluster, cib, resourceId, [
        ...(named?.resources ?? []),
        ...holdsWaitingFor(cib, resourceId).map(({ resource }) => resource),
      ]);
    },
  };

  function foretellChange(
    cluster: Cluster,
    inputs: Inputs,
    before: PreviousConstraint | undefined,
    replaced?: Inputs,
  ): Promise<void> {
    const wanted = declared(inputs);
    return foretell(cluster, {
      what: wanted.id,
      resources: namedBy(wanted),
      step: ({ cib }) => ({
        commands: [
          ...(replaced ? planNoConstraint(cib, kind, replaced.resourceId) : []),
          ...planConstraint(
            replaced ? withoutReplaced(cib, inputs, replaced) : cib,
            wanted,
            before,
            movesOn(cluster, wanted, cib),
          ),
        ],
      }),
    });
  }
}

function warnOfUncertain(
  constraint: string,
  resources: readonly string[],
): void {
  if (resources.length === 0) return;
  const names = resources.join(", ");
  warn(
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

/** By constraint: what waited for it when it was made. */
const releases = new WeakMap<Cluster, Map<string, readonly string[]>>();

function noteReleased(
  cluster: Cluster,
  id: string,
  resources: readonly string[],
): void {
  const all = releases.get(cluster) ?? new Map<string, readonly string[]>();
  releases.set(cluster, all.set(id, resources));
}

function releasedBy(cluster: Cluster, id: string): readonly string[] {
  return releases.get(cluster)?.get(id) ?? [];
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
    !isStaged(found) &&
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
  cluster: Cluster,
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
      return found === undefined || !isStaged(found);
    });
  if (resources.length === 0) return;
  const after = await waitFor(cluster, {
    what: `what ${what} moves to settle`,
    resources,
    timeoutSeconds: startBound(cib, resources),
    reached: (now) => now,
    untilSettled: true,
    explain: async (status) =>
      explainNotStarted(status, cib, resources, await lookForCauses(cluster)),
  });
  if (before) await refuseLost(cluster, what, cib, before, after);
}

/** The primitives that an id stands for: itself, those of the group, the clone, the template or the tag. */
function primitivesNamed(placement: Placement, id: string): string[] {
  return resolve(placement, id).flatMap((one) => primitivesIn(placement, one));
}
