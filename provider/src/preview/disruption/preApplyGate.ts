/** Right before the cluster is touched, a change that may not disturb everything is rehearsed once more: the preview is of an earlier time. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { untilBegun } from "../../cluster/transaction/batchWindow";
import { observeShared } from "../../cluster/cibReader";
import { isBeyond, type Effect } from "../effects";
import { beyondGate, type Excess } from "./error";
import { excessesOf, isGated } from "./violations";
import { excessesBeside, limitsBeside } from "./limits";
import { effectsOfProgram, type Operation } from "../dryRun";
import type { ClusterSession } from "../../session/clusterSession";
import type {
  Properties,
  Inputs,
  ResourceType,
} from "../../lifecycle/resourceType";
import { isDeclared } from "../../manifest/queries";

export interface GateBatch {
  readonly changes: Change[];
  readonly found: Promise<Found>;
}

interface Found {
  /** What those that are changed do not let happen. */
  readonly excesses: readonly Excess[];
  /** By change: what others do not let happen to themselves. */
  readonly beside: ReadonlyMap<Change, readonly Excess[]>;
}

interface Change {
  readonly coming: Coming;
  readonly operations: readonly Operation[];
}

/** What is about to be made of a resource. */
interface Coming {
  readonly inputs: Inputs;
  /** What the state has of it, where it is changed. */
  readonly previous?: Properties;
  /** What it takes the place of. */
  readonly replaced?: Inputs;
  /** Whether it is deleted, and nothing takes its place. */
  readonly isGone?: true;
}

/**
 * Refuses a change that would disturb more than its resource lets it, or than another one of the program lets happen to itself.
 *
 * @throws PacemakerError with all that it would do, or why nobody could look.
 */
export async function enforceMaxDisruption(
  session: ClusterSession,
  type: ResourceType,
  coming: Coming,
): Promise<void> {
  const operations = operationsOf(type, coming);
  const { resourceId } = coming.inputs;
  const isLimited =
    isGated(operations) || limitsBeside(session, [resourceId]).length > 0;
  if (!isLimited || type.traits.managesFiles) return;
  const batch = session.preview.gateBatch ?? gather(session);
  const change = { coming, operations };
  batch.changes.push(change);
  const { excesses, beside } = await batch.found;
  const [disturbed] = beside.get(change) ?? [];
  if (disturbed) throw beyondGate([disturbed]);
  const excess = excesses.find(({ ids }) => ids.includes(resourceId));
  if (!excess) return;
  const isAllowed = excess.effects.every(
    (effect) =>
      !isBeyond({ what: meantBy(effect, coming, session) }, excess.most),
  );
  if (!isAllowed) throw beyondGate([excess]);
}

/** What the program does next shows in no rehearsal of this change alone: what stops may start again at once. */
function meantBy(
  { what, resource }: Effect,
  { inputs, previous, replaced }: Coming,
  session: ClusterSession,
): Effect["what"] {
  if (what !== "stops") return what;
  // The group starts what takes the place of a member, and what had to stop with the old one.
  if (replaced !== undefined && "group" in inputs && inputs.group !== undefined)
    return "restarts";
  // Who leaves a group, and is declared still, stands alone or in another one.
  const [before, after] = [previous, inputs].map((one) =>
    Array.isArray(one?.members) ? (one.members as unknown[]) : [],
  ) as [unknown[], unknown[]];
  const hasLeft = before.includes(resource) && !after.includes(resource);
  return hasLeft && isDeclared(session.program, resource) ? "moves" : what;
}

function operationsOf(
  type: ResourceType,
  { inputs, previous, replaced, isGone }: Coming,
): Operation[] {
  const { resourceId } = inputs;
  const common = {
    ...{ urn: `${type.name} ${resourceId}`, name: resourceId, type },
    ...{ inputs, after: [] },
    isReplacement: replaced !== undefined,
  };
  if (isGone) return [{ ...common, verb: "delete" }];
  if (previous) return [{ ...common, verb: "update", previous }];
  return [
    ...(replaced
      ? [
          {
            ...common,
            verb: "delete" as const,
            inputs: replaced,
          },
        ]
      : []),
    { ...common, verb: "create" },
  ];
}

function gather(session: ClusterSession): GateBatch {
  const changes: Change[] = [];
  const found = nextTurn().then(async (): Promise<Found> => {
    await untilBegun(session);
    delete session.preview.gateBatch;
    session.cibCache.invalidate();
    const operations = changes.flatMap((change) => change.operations);
    const rehearse = (some: readonly Operation[]) =>
      effectsOfProgram(session, some);

    const effects = await rehearse(operations);
    return {
      excesses: await excessesOf(operations, effects, rehearse),
      beside: await lookBeside(session, changes, effects, rehearse),
    };
  });
  const batch = { changes, found };
  session.preview.gateBatch = batch;
  return batch;
}

/** Finds the changes that disturb others of the program too much. */
async function lookBeside(
  session: ClusterSession,
  changes: readonly Change[],
  effects: readonly Effect[],
  rehearse: (operations: readonly Operation[]) => Promise<readonly Effect[]>,
): Promise<Found["beside"]> {
  const found = new Map<Change, readonly Excess[]>();
  const idOf = ({ coming }: Change) => coming.inputs.resourceId;
  const all = limitsBeside(session, []);
  if (all.length === 0) return found;
  const { cib } = await observeShared(session);
  const excessesIn = (
    limits: typeof all,
    some: readonly Effect[],
    by: readonly Change[],
  ) => {
    const gone = by.filter(({ coming }) => coming.isGone);
    // What stops with a step of the program may start with the next one: that is a restart.
    const meant = some.map((effect) =>
      effect.what === "stops" && gone.length < by.length
        ? { ...effect, what: "restarts" as const }
        : effect,
    );
    return excessesBeside(cib, limits, meant, gone.map(idOf));
  };
  if (excessesIn(all, effects, changes).length === 0) return found;
  for (const change of changes)
    found.set(
      change,
      excessesIn(
        // Its own is judged by itself.
        limitsBeside(session, [idOf(change)]),
        changes.length === 1 ? effects : await rehearse(change.operations),
        [change],
      ),
    );
  return found;
}
