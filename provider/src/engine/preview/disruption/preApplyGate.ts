/**
 * Enforces `maxDisruption` with another dry run right before the cluster is changed, because the preview may be out of
 * date.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { awaitBatchWindow } from "../../../pacemaker/transaction/batchWindow";
import { observeShared } from "../../../pacemaker/cib/cibReader";
import type { Properties, Inputs } from "../../manifest/inputs";
import { exceedsLimit, type Effect } from "../effects";
import type { Operation } from "../operation";
import {
  disruptionError,
  effectiveDisruptionLimit,
  findViolations,
  hasDisruptionLimit,
  type DisruptionViolation,
} from "./violations";
import { dryRunEffects } from "../dryRun";
import type { ClusterSession } from "../../session/clusterSession";
import type { ResourceType } from "../../lifecycle/resourceType";
import { disruptions, type Disruption } from "../../../pacemaker/model/disruption";
import type { Cib } from "../../../pacemaker/model/cib";

/** The state of the gate in one session. */
class Gate {
  /** The changes that wait for the next check. Undefined if there are none. */
  openBatch?: GateBatch;
}

/** Changes that arrive together and are checked in one dry run. */
interface GateBatch {
  readonly changes: BatchedChange[];
  readonly violations: Promise<BatchViolations>;
}

interface BatchViolations {
  /** The violations of the changed resources' own limits. */
  readonly ofOwnLimits: readonly DisruptionViolation[];
  /** By change: its violations of the limits of other resources. */
  readonly beside: ReadonlyMap<BatchedChange, readonly DisruptionViolation[]>;
}

interface BatchedChange {
  readonly resourceChange: ResourceChange;
  readonly operations: readonly Operation[];
}

/** The change that is about to be applied to a resource. */
interface ResourceChange {
  readonly inputs: Inputs;
  /** For an update: the stored state. */
  readonly previous?: Properties;
  /** For a replacement: the inputs of the old resource. */
  readonly replaced?: Inputs;
  /** Whether the resource is deleted without a replacement. */
  readonly isGone?: true;
}

/**
 * Refuses a change that would exceed the `maxDisruption` of its own resource, or of another resource in the program.
 *
 * @throws PacemakerError that lists the effects of the change, or that says why the dry run failed.
 */
export async function enforceMaxDisruption(
  session: ClusterSession,
  type: ResourceType,
  resourceChange: ResourceChange,
): Promise<void> {
  const operations = toOperations(type, resourceChange);
  const { resourceId } = resourceChange.inputs;
  const isLimited = hasDisruptionLimit(operations) || limitsOfOtherResources(session, [resourceId]).length > 0;
  if (!isLimited || type.outsideCib) return;
  const batch = (session.stateOf(Gate).openBatch ??= openBatch(session));
  const change: BatchedChange = { resourceChange, operations };
  batch.changes.push(change);
  const { ofOwnLimits, beside } = await batch.violations;
  const [otherViolation] = beside.get(change) ?? [];
  if (otherViolation) throw disruptionError([otherViolation]);
  const violation = ofOwnLimits.find(({ ids }) => ids.includes(resourceId));
  if (!violation) return;
  const isAllowed = violation.effects.every(
    (effect) => !exceedsLimit({ what: expectedFinalEffect(effect, resourceChange, session) }, violation.limit),
  );
  if (!isAllowed) throw disruptionError([violation]);
}

/**
 * Returns the effect that a simulated stop will amount to by the end of the run. The dry run of a single change does
 * not show that a later step starts the resource again.
 */
function expectedFinalEffect(
  { what, resource }: Effect,
  { inputs, previous, replaced }: ResourceChange,
  session: ClusterSession,
): Effect["what"] {
  if (what !== "stops") return what;
  // The group starts the replacement of a member, and the resources that had to stop with the old member.
  if (replaced !== undefined && "group" in inputs && inputs.group !== undefined) return "restarts";
  // A member that leaves its group but is still declared will run standalone or in another group.
  const [before, after] = [previous, inputs].map((properties) =>
    Array.isArray(properties?.members) ? (properties.members as unknown[]) : [],
  ) as [unknown[], unknown[]];
  const hasLeft = before.includes(resource) && !after.includes(resource);
  return hasLeft && session.program.isDeclared(resource) ? "moves" : what;
}

function toOperations(type: ResourceType, { inputs, previous, replaced, isGone }: ResourceChange): Operation[] {
  const { resourceId } = inputs;
  const common = {
    urn: `${type.name} ${resourceId}`,
    name: resourceId,
    type,
    inputs,
    after: [],
    isReplacement: replaced !== undefined,
  };
  if (isGone) return [{ ...common, verb: "delete" }];
  if (previous) return [{ ...common, verb: "update", previous }];
  return [
    ...(replaced ? [{ ...common, verb: "delete" as const, inputs: replaced }] : []),
    { ...common, verb: "create" },
  ];
}

/**
 * Opens a batch that collects changes during the batch window, and then checks them against a fresh read of the CIB.
 */
function openBatch(session: ClusterSession): GateBatch {
  const changes: BatchedChange[] = [];
  const violations = nextTurn().then(async (): Promise<BatchViolations> => {
    await awaitBatchWindow(session);
    delete session.stateOf(Gate).openBatch;
    session.cibCache.invalidate();
    const operations = changes.flatMap((change) => change.operations);
    const simulate = (subset: readonly Operation[]) => dryRunEffects(session, subset);

    const effects = await simulate(operations);
    return {
      ofOwnLimits: await findViolations(operations, effects, simulate),
      beside: await checkLimitsOfOthers(session, changes, effects, simulate),
    };
  });
  return { changes, violations };
}

/**
 * Returns, by change, its violations of the limits of other resources. The map is empty if the batch as a whole has
 * none.
 */
async function checkLimitsOfOthers(
  session: ClusterSession,
  changes: readonly BatchedChange[],
  effects: readonly Effect[],
  simulate: (operations: readonly Operation[]) => Promise<readonly Effect[]>,
): Promise<BatchViolations["beside"]> {
  const byChange = new Map<BatchedChange, readonly DisruptionViolation[]>();
  const idOf = ({ resourceChange: coming }: BatchedChange) => coming.inputs.resourceId;
  const allLimits = limitsOfOtherResources(session, []);
  if (allLimits.length === 0) return byChange;
  const { cib } = await observeShared(session);
  const violationsFor = (
    limits: typeof allLimits,
    candidateEffects: readonly Effect[],
    causes: readonly BatchedChange[],
  ) => {
    const deletes = causes.filter(({ resourceChange: coming }) => coming.isGone);
    // Unless all changes are deletes, a later step may start a stopped resource again, so a stop counts as a restart.
    const expectedEffects = candidateEffects.map((effect) =>
      effect.what === "stops" && deletes.length < causes.length ? { ...effect, what: "restarts" as const } : effect,
    );
    return findViolationsOfOthers(cib, limits, expectedEffects, deletes.map(idOf));
  };
  if (violationsFor(allLimits, effects, changes).length === 0) return byChange;
  for (const change of changes)
    byChange.set(
      change,
      violationsFor(
        // The resource's own limit is checked separately, by `findViolations`.
        limitsOfOtherResources(session, [idOf(change)]),
        changes.length === 1 ? effects : await simulate(change.operations),
        [change],
      ),
    );
  return byChange;
}

/**
 * Returns the limits of all resources except the changed ones. A destroy has no limits, because it also deletes the
 * resources that declare them.
 */
function limitsOfOtherResources(
  session: ClusterSession,
  changed: readonly string[],
): (readonly [id: string, most: Disruption])[] {
  const declaredLimits = session.program.disruptionLimits();
  if (declaredLimits.length === 0 || session.pulumi.isDestroy()) return [];
  return declaredLimits.flatMap(([id, declared]) => {
    const limit = effectiveDisruptionLimit(declared)!;
    return changed.includes(id) || limit === disruptions.at(-1) ? [] : [[id, limit] as const];
  });
}

/**
 * Returns the violations that the effects of a change cause for the limits of other resources.
 *
 * @param deletedIds the resources that the change deletes. Stopping these does not violate the limit of their group.
 */
export function findViolationsOfOthers(
  cib: Cib,
  limits: ReturnType<typeof limitsOfOtherResources>,
  effects: readonly Effect[],
  deletedIds: readonly string[],
): DisruptionViolation[] {
  return limits.flatMap(([id, limit]): DisruptionViolation[] => {
    const contentId = cib.clones.get(id)?.content ?? id;
    const coveredIds = [id, contentId, ...(cib.groups.get(contentId)?.members ?? [])];
    const isDisturbed = effects.some(
      (effect) =>
        coveredIds.includes(effect.resource) && !deletedIds.includes(effect.resource) && exceedsLimit(effect, limit),
    );
    return isDisturbed ? [{ ids: [id], limit, effects }] : [];
  });
}
