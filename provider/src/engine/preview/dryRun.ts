/**
 * The dry run: calls the real resource handlers on a shadow cluster, in the order that Pulumi would use, to find out
 * what a program's changes would do.
 */
import type { Properties, Inputs } from "../manifest/inputs";
import type { Prediction } from "../manifest/typeFacts";
import { parseRestartDurations, computeEffects, type Effect } from "./effects";
import { isClusterUnreachableError } from "../../inspect/preflight/preflight";
import {
  indexPredecessors,
  comesBefore,
  createsDependency,
  type Operation,
  type OperationResult,
  type DryRunResult,
} from "./operation";
import { createShadowCluster, type ShadowCluster } from "./shadow/cluster";
import { withPlacementAlternatives } from "./alternatives";
import type { ShadowState } from "./shadow/state";
import { stoppedUnitEffects } from "./shadow/systemd";
import { simulateTakeover } from "./shadow/takeover";
import { unmanagedAddressEffects } from "./unmanaged";
import { parseCib, type Cib } from "../../pacemaker/model/cib";
import { child, parseXml, renderXml, type XmlElement } from "../../pacemaker/model/xml";
import { withoutHiddenInputs } from "../lifecycle/boundary";
import type { Connection } from "../../common/connection";
import { holdDependentsOnReplace } from "../changes/marks/replacementHolds";
import { changedInputs, hasAddedHosts, isUnfinished, touchesCluster } from "../lifecycle/changedInputs";
import { holdsUnknown } from "../lifecycle/schema";
import { describeResource, buildManifest } from "../manifest/manifest";
import { type ResourceType, objectKey, referenceNames } from "../lifecycle/resourceType";
import type { ClusterSession } from "../session/clusterSession";
import { asInputs } from "../lifecycle/context";
import { applyAsOwner, staysWithOwner } from "../lifecycle/foreignObjects";
import { assertAddressMayFloat } from "../lifecycle/floatingAddress";
import { warnOfUnlistedMembers } from "../lifecycle/validate";
import { fillSecretsFromCib, withHiddenAsUnknown } from "./secrets";
import { locateOperations, belongsToOtherCluster, hostsOf } from "./otherClusters";
import { explainStoppedResources } from "./stoppedResources";
import { needsPackageFile } from "../lifecycle/providedFiles";
import { errorMessage } from "../../common/errors";
import { indexConfiguration } from "../../pacemaker/model/attributes";

/**
 * Performs Pulumi's planned operations on a shadow copy of the cluster. The real cluster is not changed.
 *
 * @param options `runsPreflight` is for resources that Pulumi has not checked. `isMuted` discards the handlers'
 *   warnings.
 * @throws PacemakerError if the cluster cannot be copied.
 */
export async function dryRun(
  session: ClusterSession,
  planned: readonly Operation[],
  { runsPreflight = false, isMuted = false } = {},
): Promise<DryRunResult> {
  const { connection } = session;
  for (const { urn } of planned) session.deployment.recordStackOf(urn);
  const shadow = await createShadowCluster(session, isMuted);
  const operations = await locateOperations(session, planned);
  const cib = parseCib(shadow.initial.text);
  const prepared = operations.map((operation) => prepareOperation(operation, cib, connection));
  declareProgram(shadow, prepared);
  const unchangedIds = operations
    .filter((operation) => !hasWork(operation) && operation.type.hasCibId !== false)
    .filter((operation) => !belongsToOtherCluster(operation))
    .map(({ inputs }) => String(inputs.resourceId));
  shadow.session.program.recordUnchanged(unchangedIds, (id) => cib.ids.has(id));
  const started = new Map<Operation, Promise<OperationResult>>();
  const possiblePredecessors = indexPredecessors(operations);
  const runOperation = (index: number): Promise<OperationResult> => {
    const { operation, inputs } = prepared[index]!;
    const running = started.get(operation);
    if (running) return running;
    const predecessors = [...possiblePredecessors(operation)].filter((position) =>
      comesBefore(operations[position]!, operation),
    );
    const result = (async (): Promise<OperationResult> => {
      // Yield first, so that this promise is stored before any predecessor starts. Each operation then runs only once.
      await Promise.resolve();
      const earlierResults = await Promise.all(predecessors.map(runOperation));
      const failed = earlierResults.find(({ outcome }) => outcome === "refused" || outcome === "not reached");
      if (failed)
        return {
          operation,
          outcome: "not reached",
          why: `${failed.operation.name} must be applied first, but is ${failed.outcome}`,
        };
      const unsimulated = earlierResults.find(
        (other) =>
          (other.outcome === "not looked at" || other.operation.fileChanges !== undefined) &&
          !belongsToOtherCluster(other.operation) &&
          createsDependency(other.operation, operation) &&
          // The package's own agents need not be installed for a dry run.
          !(other.operation.type.providedFiles && needsPackageFile(operation)) &&
          // A resource that the cluster already has is taken over, which does not wait for its files.
          !(other.operation.type.providedFiles && cib.primitives.has(String(inputs.resourceId))),
      );
      if (unsimulated)
        return {
          operation,
          outcome: "not looked at",
          why: unsimulated.operation.fileChanges
            ? `it needs a file that ${unsimulated.operation.name} has yet to install`
            : `it depends on ${unsimulated.operation.name}, which is not simulated either`,
          unseen: "stop",
        };
      if (operation.verb === "delete" && isRenamed(operation, operations)) return { operation, outcome: "unchanged" };
      try {
        // This asks the real cluster: the copy loses the addresses that an earlier operation releases.
        if (operation.verb !== "delete" && hasWork(operation) && !belongsToOtherCluster(operation))
          await assertAddressMayFloat(session, operation.type, inputs);
        if (runsPreflight) await operation.type.preflight({ session: shadow.session, inputs, previous: undefined });
        return { operation, ...(await simulateOperation(shadow, cib, prepared[index]!, operations)) };
      } catch (error) {
        return {
          operation,
          // An unreachable node means that the result is unknown, not that the change is refused.
          outcome: runsPreflight && isClusterUnreachableError(error) ? "not looked at" : "refused",
          why: errorMessage(error),
        };
      }
    })();
    started.set(operation, result);
    return result;
  };
  const results = await Promise.all(prepared.map((_, index) => runOperation(index)));
  return { shadow, results, stopped: await explainStoppedResources(shadow, results) };
}

/** Returns the net effect on each resource of all transitions that the shadow cluster has run. */
export function shadowEffects(shadow: ShadowCluster): Effect[] {
  const { initial, now, pending, transitions, foundRunning } = shadow;
  // Actions that were blocked before the dry run are not caused by the program, so they are left out.
  const alreadyBlocked = new Set(pending.flatMap(({ resource, blocked }) => (blocked ? [resource] : [])));
  return [
    ...computeEffects(
      new Map([...initial.status.resources, ...foundRunning]),
      now().status.resources,
      transitions.flat().filter(({ resource, blocked }) => !blocked || !alreadyBlocked.has(resource)),
      parseRestartDurations(initial.text),
    ),
    ...unmanagedAddressEffects(shadow),
  ];
}

/**
 * Returns the effects for display. Adds alternative target nodes, and the systemd units that are stopped outside
 * Pacemaker.
 */
export async function effectsForDisplay(shadow: ShadowCluster): Promise<Effect[]> {
  const effects = shadowEffects(shadow);
  // If the alternative nodes cannot be computed, report the effects without them.
  const placed = await withPlacementAlternatives(shadow, effects).catch(() => effects);
  return [...placed, ...stoppedUnitEffects(shadow.skippedCommands)];
}

/** Performs a dry run that logs nothing, and returns only its effects. */
export async function dryRunEffects(session: ClusterSession, operations: readonly Operation[]): Promise<Effect[]> {
  return shadowEffects((await dryRun(session, operations, { isMuted: true })).shadow);
}

/**
 * Whether the deleted resource is only renamed: a create with another URN takes over the same CIB object. See
 * engine/lifecycle/renames.ts.
 */
function isRenamed({ urn, type, inputs, cluster }: Operation, operations: readonly Operation[]): boolean {
  return operations.some(
    (other) =>
      other.verb === "create" &&
      other.urn !== urn &&
      objectKey(other.type, other.inputs.resourceId) === objectKey(type, inputs.resourceId) &&
      other.cluster === cluster,
  );
}

/** An operation with its inputs and state converted for the shadow session. */
interface PreparedOperation {
  readonly operation: Operation;
  readonly inputs: Inputs;
  readonly previous: Inputs | undefined;
  readonly isUnchanged: boolean;
}

function prepareOperation(operation: Operation, cib: Cib, connection: Connection): PreparedOperation {
  const { type, verb } = operation;
  const fill = (given: Properties): Properties => ({
    ...withoutHiddenInputs(fillSecretsFromCib(cib, given)),
    connection,
  });
  const inputs = fill(operation.inputs);
  const previous = operation.previous && fill(operation.previous);
  return {
    operation,
    inputs: asInputs(withHiddenAsUnknown(type, inputs)),
    previous: previous && asInputs(withHiddenAsUnknown(type, previous)),
    // A secret that is hidden on both sides is unchanged, but an unknown value always counts as changed.
    isUnchanged: !hasWork({ type, verb, inputs, previous }),
  };
}

/** Records in the shadow session the facts about the program that `check` and `diff` record in a real run. */
function declareProgram({ session }: ShadowCluster, prepared: readonly PreparedOperation[]): void {
  const { program } = session;
  const declared = prepared.filter(({ operation }) => operation.verb !== "delete" && !belongsToOtherCluster(operation));
  const { exclusiveValues, constraints, inventory } = buildManifest(
    declared.map(({ operation, inputs }) => describeResource(operation.type, inputs)),
  );
  // Without the list of declared ids, a constraint that is updated could not tell that one of its resources is deleted.
  const deletes = prepared.some(({ operation }) => operation.verb === "delete" && !operation.isReplacement);
  program.merge({ exclusiveValues, constraints, ...(deletes && { inventory }) });
  for (const {
    operation: { type },
    inputs,
  } of declared) {
    program.add(type, inputs);
    warnOfUnlistedMembers(session, inputs.resourceId);
    // A setting that moves from one resource to another must stay in the CIB.
    if (type.claims && !holdsUnknown(inputs)) program.claim(`${type.name} ${inputs.resourceId}`, type.claims(inputs));
  }
  for (const { operation, inputs } of declared) {
    if (!operation.isReplacement) continue;
    const deletion = prepared.find(({ operation: other }) => other.verb === "delete" && other.urn === operation.urn);
    if (!deletion) continue;
    session.journal.replacements.record(deletion.inputs, inputs);
    holdDependentsOnReplace(session, deletion.inputs, inputs);
  }
}

/**
 * Whether the operation has work to do on the cluster. A change of `connection` or `maxDisruption`, for example, is
 * only stored in the state.
 */
export function hasWork({
  type,
  verb,
  inputs,
  previous,
}: Pick<Operation, "type" | "verb" | "inputs"> & { readonly previous?: Properties | undefined }): boolean {
  if (verb !== "update" || !previous) return verb !== "same";
  return (
    isUnfinished(type, previous) ||
    hasAddedHosts(type, previous, inputs) ||
    touchesCluster(changedInputs(type, previous, inputs))
  );
}

/**
 * Runs the handler of one operation on the shadow cluster, unless the operation cannot be simulated. Returns the
 * outcome.
 */
async function simulateOperation(
  shadow: ShadowCluster,
  firstCib: Cib,
  { operation, inputs, previous, isUnchanged }: PreparedOperation,
  operations: readonly Operation[],
): Promise<Prediction> {
  const { now, session, installAgents } = shadow;
  const { type, verb, urn, inputs: given, cluster = "same" } = operation;
  if (cluster !== "same")
    return {
      outcome: "not looked at",
      why: `it is in another cluster (${hostsOf(given)?.join(", ")})`,
      ...(verb === "same" ? {} : { elsewhere: hostsOf(given) ?? [] }),
      ...(verb === "delete" &&
        cluster === "unknown" && {
          why: `its hosts (${hostsOf(given)?.join(", ")}) do not say whether they are this cluster`,
          unseen: "stop",
        }),
    };
  if (verb === "delete" && (await staysWithOwner(session, type, inputs))) return { outcome: "unchanged" };
  if (type.outsideCib) {
    const agents = isUnchanged || verb === "delete" ? [] : (type.outsideCib.installedAgents?.(given) ?? []);
    if (agents.length > 0) await installAgents(agents);
    return type.outsideCib.predict({
      verb,
      isUnchanged,
      isReviewed: operation.fileChanges !== undefined,
      status: now().status,
      inputs: given,
      previous: operation.previous,
      declared: operations
        .filter((other) => other.type.name === type.name && other.verb !== "delete" && !belongsToOtherCluster(other))
        .map((other) => other.inputs),
    });
  }
  const unknown = [inputs, previous ?? {}]
    .flatMap((one) => Object.entries(one))
    .find(([, value]) => holdsUnknown(value));
  if (isUnchanged && unknown) return { outcome: "unchanged" };
  if (unknown && type.isPassive)
    return {
      outcome: "not looked at",
      why: "it contains a secret, or a value that is unknown until other resources are created",
      unseen: "none",
    };
  if (unknown)
    return {
      outcome: "not looked at",
      why: `its ${unknown[0]} is a secret, or is unknown until other resources are created`,
      unseen: "stop",
    };

  if (verb === "delete") {
    await type.delete({ session, state: inputs, urn, isRollback: false });
    return { outcome: "deleted" };
  }
  // An unchanged object is applied again if it lost its reference to a resource that has since been recreated.
  const names = referenceNames(type, inputs);
  const allTargetsExist = describeResource(type, inputs).constrains.every((id) =>
    firstCib.memo(indexElements, now()).byId.has(id),
  );
  if (
    isUnchanged &&
    !(allTargetsExist && session.journal.updates.isDirty(names)) &&
    type.blocksStart?.({ session, inputs }) !== true
  )
    return { outcome: "unchanged" };
  const isSpread = verb === "create" && type.isSpreadOverCib?.(firstCib, inputs);
  const renderCurrentXml = () =>
    isSpread ? renderConfigurationXml(now(), firstCib) : renderObjectXml(now(), firstCib, type, inputs.resourceId);
  const before = renderCurrentXml();
  await applyAsOwner(type, { session, inputs, previous: verb === "same" ? (previous ?? inputs) : previous });
  await simulateTakeover(shadow, [inputs.resourceId, ...describeResource(type, inputs).contents]);
  session.journal.updates.markClean(names);
  const isNew = before === undefined || session.journal.startBlockers.wasWrittenByDelete(inputs.resourceId);
  if (isNew && verb === "create") return { outcome: "created" };
  const after = renderCurrentXml();
  // A resource without a CIB element cannot be compared, so it counts as changed.
  const isSame = before !== undefined && before === after;
  return { outcome: !isSame ? "changed" : verb === "create" ? "taken over" : "unchanged" };
}

/** Returns the XML of the resource's element or CIB section, or undefined if the configuration does not have it. */
function renderObjectXml(
  state: ShadowState,
  { memo }: Cib,
  { cibSection }: ResourceType,
  id: string,
): string | undefined {
  const { configuration, byId } = memo(indexElements, state);
  const element = cibSection === undefined ? byId.get(id) : child(configuration, cibSection);
  return element && renderXml(element);
}

function renderConfigurationXml(state: ShadowState, { memo }: Cib): string | undefined {
  const { configuration } = memo(indexElements, state);
  return configuration && memo(renderXml, configuration);
}

interface ElementIndex {
  readonly configuration: XmlElement | undefined;
  readonly byId: ReadonlyMap<string, XmlElement>;
}

function indexElements(state: ShadowState): ElementIndex {
  const configuration = child(parseXml(state.text), "configuration");
  return { configuration, byId: configuration ? indexConfiguration(configuration).elements : new Map() };
}
