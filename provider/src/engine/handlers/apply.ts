/** Pulumi's `create` and `update`, and the steps that they share. */
import { tolerateCheckIfHeld } from "../waits/operatorHold";
import { findStoppedMembers, findCommonStartedNode } from "../waits/start";
import { observe, observeShared } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import type { Inputs, Properties } from "../manifest/inputs";
import { leaveAbandonedGroup } from "../changes/marks/abandonedGroup";
import { confirmNodeSetup } from "../changes/nodeSetup";
import { providerText } from "../sdk/providerText";
import type { ClusterSession } from "../session/clusterSession";
import { errorWithoutStack, messageOf, toJson, isPartialError, withoutHiddenInputs } from "../lifecycle/boundary";
import {
  incomplete,
  changedInputs,
  hasAddedHosts,
  hasNewNodes,
  isUnfinished,
  touchesCluster,
} from "../lifecycle/changedInputs";
import { changeKey, setupKey, asInputs, type HandlerContext } from "../lifecycle/context";
import { applyAsOwner } from "../lifecycle/foreignObjects";
import { waitsField } from "../changes/marks/startBlockers";
import { reapplyDependents } from "../changes/marks/reapplyDependents";
import {
  IncompleteChangeError,
  referenceNames,
  type Applied,
  type Request,
  type ResourceType,
} from "../lifecycle/resourceType";
import { predecessorOf } from "../lifecycle/replacements";
import { assertTextsSurvive } from "./cibText";
import { assertAddressMayFloat } from "../lifecycle/floatingAddress";
import { identityField } from "../../pacemaker/nodes/identity";
import { followOutdatedMarks } from "../files/marks";
import { recordChangeStart } from "../../pacemaker/transaction/batchWindow";
import { enforceMaxDisruption } from "../preview/disruption/preApplyGate";
import { stackField, releaseMarks, renameMarks } from "../lifecycle/ownerMarks";
import { confirmOwner } from "../lifecycle/renames";
import { HalfAppliedError } from "../files/rollout";
import { releaseDroppedHolds } from "../changes/marks/replacementHolds";
import { hasStaleActiveNode, needsReconcile } from "./pendingWork";
import { needsConnectionTrial, tryConnection } from "./changedConnection";

/** Lets every type record what it later compares with. The connection of a `Cluster` may not lead to a cluster yet. */
export async function beforeChange(
  session: ClusterSession,
  { deployment, type }: HandlerContext,
  unprovenId?: string,
): Promise<void> {
  if (type.ownsConnection) return;
  for (const observer of deployment.resourceTypes.values())
    await observer.beforeAnyChange?.({ session, needsCluster: !type.outsideCib, unprovenId });
}

/** Applies the change. If the resource is left stopped for a dependent that Pulumi will not update, it applies that too. */
export function applyChange(
  session: ClusterSession,
  context: HandlerContext,
  inputs: Inputs,
  previous: Inputs | undefined,
): Promise<Applied<Properties>> {
  const { type, urn } = context;
  return session.pulumi.keepAliveDuring(async () => {
    // The preflight check is skipped while the cluster does not answer.
    await assertTextsSurvive(session, type, inputs);
    await assertAddressMayFloat(session, type, inputs);
    const former = previous ?? predecessorOf(session, inputs);
    await beforeChange(session, context, !former || former[incomplete] === true ? inputs.resourceId : undefined);
    const applied = await applyAsOwner(type, { session, inputs, previous, urn }).catch((error: unknown) => {
      if (!(error instanceof IncompleteChangeError)) throw error;
      const state = { ...(previous ?? inputs), ...error.outputs };
      throw partialError(type, state, messageOf(error.reason));
    });
    if (type.traits.setsUpNodes)
      await confirmNodeSetup(session, setupKey(type, inputs), (applied.outputs?.pendingNodes ?? []) as string[]);
    if (type.traits.container || type.traits.constrains) await followOutdatedMarks(session);
    if (previous && "group" in previous && !("group" in inputs)) await leaveAbandonedGroup(session, inputs.resourceId);
    const isStaged = applied.isStaged === true && !(await reapplyDependents(session, inputs));
    return { ...applied, isStaged };
  });
}

/** What to do if the resource does not become ready. */
interface OnFailure {
  /** Undoes the change if the `rollback` input is set. It returns the words for the resulting state. */
  readonly rollBack?: () => Promise<string>;
  /** For an adopted object: the resources that were stopped before, and may stay so. */
  readonly stoppedBefore?: readonly string[];
}

/** Waits until the resource is ready, and returns its state. */
export async function finishChange(
  context: HandlerContext,
  inputs: Inputs,
  applied: Applied<Properties>,
  { rollBack, stoppedBefore = [] }: OnFailure,
): Promise<Properties> {
  const { deployment, type, urn } = context;
  const session = deployment.session(inputs.connection);
  const waits = waitsField(session, type, inputs);
  const state = { ...inputs, ...applied.outputs, ...waits };
  const records = recordedFields(context, session, inputs);
  try {
    const outputs = applied.isStaged
      ? stagedOutputs(session, inputs, urn)
      : await awaitReady(type, { session, inputs, applied });
    return toJson({ ...state, ...outputs, ...(await records) });
  } catch (error) {
    if (await acceptAsStopped(session, inputs, stoppedBefore, error)) return toJson({ ...state, ...(await records) });
    // `awaitReady` may have corrected the outputs, so they are read again.
    const failed = { ...inputs, ...applied.outputs, ...(await records) };
    if (inputs.rollback !== true || !rollBack) throw partialError(type, failed, messageOf(error));
    const outcome = await session.pulumi.keepAliveDuring(rollBack).catch((second: unknown) => {
      throw partialError(type, failed, `${messageOf(error)}\nUndoing the change failed as well: ${messageOf(second)}`);
    });
    throw errorWithoutStack(
      `${messageOf(error)}\nrollback: ${inputs.resourceId} is ${outcome}; nothing else was undone.`,
    );
  }
}

/** Returns the hidden fields of the state that a later run without the program needs: its cluster, and its secret inputs. */
export async function recordedFields(
  { deployment, type }: HandlerContext,
  session: ClusterSession,
  inputs: Inputs,
): Promise<Properties> {
  const identity = type.ownsConnection ? {} : await identityField(session);
  return { ...identity, __secrets: deployment.secretPaths.get(changeKey(type, inputs)) };
}

/**
 * Calls the type's `awaitReady`. While an operator holds the resource, for example in maintenance mode, Pacemaker does not
 * carry out the change. A failed check of an address, a port or an SMTP dialogue is then only a warning.
 */
export async function awaitReady(
  type: ResourceType,
  request: Request<Inputs> & { applied: Applied<Properties> },
): Promise<Properties> {
  try {
    return await type.awaitReady(request);
  } catch (error) {
    if (type.hasCibId === false) throw error;
    const { session, inputs } = request;
    const id = inputs.resourceId;
    const members = (inputs.members ?? [id]) as string[];
    const status = await tolerateCheckIfHeld(session, id, members, error);
    if (!status) throw error;
    const activeNode = findCommonStartedNode(status, type.placedResources(inputs));
    return activeNode === undefined ? {} : { activeNode };
  }
}

/** Marks a resource that was created stopped as incomplete, if `--target` may leave out what would start it. */
function stagedOutputs(
  { pulumi, reporter }: ClusterSession,
  { resourceId, group }: Inputs,
  urn: string | undefined,
): Properties {
  if (typeof group !== "string") {
    if (!pulumi.isTargeted()) return {};
    reporter.warn(
      resourceId,
      `stays stopped until the constraints that the program declares for it are created. If they are not among the targets of this run, the next ` +
        `"pulumi up" without targets starts it.`,
    );
    return { [incomplete]: true };
  }
  const isIncluded = pulumi.includesGroup(group, urn);
  if (isIncluded) return {};
  reporter.warn(
    resourceId,
    isIncluded === false
      ? `stays stopped: its group ${group} is not among the targets of this run. The next "pulumi up" without targets starts it.`
      : `stays stopped until its group ${group} starts it. If this run leaves the group out, the next "pulumi up" without targets starts it.`,
  );
  return { [incomplete]: true };
}

/** Returns true, with a warning, if the only resources that fail to start were stopped before the adoption too. */
async function acceptAsStopped(
  session: ClusterSession,
  { resourceId }: Inputs,
  stoppedBefore: readonly string[],
  error: unknown,
): Promise<boolean> {
  const isStartFailure = error instanceof PacemakerError && ["cluster", "timeout"].includes(error.kind);
  if (!isStartFailure || stoppedBefore.length === 0) return false;
  const stopped = findStoppedMembers(await observe(session), resourceId);
  if (stopped.length === 0 || stopped.some((id) => !stoppedBefore.includes(id))) return false;
  session.reporter.warn(
    resourceId,
    `is adopted although it is not fully started: ${stopped.join(", ")} did not run before the adoption either.\n${error.message}`,
  );
  return true;
}

/** Returns an error that makes Pulumi store the resource although the call failed. The next `pulumi up` updates it. */
export function partialError(type: ResourceType, state: Inputs, message: string): Error {
  return Object.assign(errorWithoutStack(message), {
    id: state.resourceId,
    // Pulumi stores only these properties, and needs `__provider` to find the handlers again.
    properties: toJson({ ...state, [incomplete]: true, __provider: providerText(type.name) }),
    reasons: [message],
  });
}

// Pulumi's `create`: creates the object, or adopts an identical one, and waits until it is ready.

export async function create(context: HandlerContext, news: Properties): Promise<{ id: string; outs: Properties }> {
  const { deployment, type } = context;
  const session = deployment.session(asInputs(news).connection);
  const inputs = asInputs({ ...withoutHiddenInputs(news), ...stackField(session, type) });
  const id = inputs.resourceId;
  const { journal } = session;
  recordChangeStart(session, changeKey(type, inputs));
  journal.replacements.beginCreate(id);
  session.program.recordDeclared(id);
  // For a replacement, the delete has checked the limit.
  if (!predecessorOf(session, inputs)) await enforceMaxDisruption(session, type, { inputs });

  // An adopted resource may stay stopped if it was stopped before, unless it is adopted in order to change it.
  const stoppedBefore =
    inputs.adopt === "update" || type.outsideCib ? [] : findStoppedMembers(await observeShared(session), id);
  const apply = (): ReturnType<typeof applyChange> =>
    applyChange(session, context, inputs, undefined).catch((error: unknown) => {
      // If the object was created, it must get into the state, or no destroy would remove it.
      throw journal.created.has(id) && !isPartialError(error) ? partialError(type, inputs, messageOf(error)) : error;
    });
  const applied = await deployment.changedResources.track(id, "created", apply, isPartialError);
  // The connection in the outputs of a Cluster has the host keys that its input may lack.
  confirmOwner(context, { ...inputs, ...applied.outputs });

  const rollBack = async (): Promise<string> => {
    journal.recordRollback(id);
    const state = { ...inputs, ...applied.outputs };
    await type.delete({ session, state, isRollback: true });
    await releaseMarks(session, type, state);
    return "no longer in the cluster";
  };
  // A rollback never deletes an adopted object.
  const onFailure = applied.existed ? { stoppedBefore } : { rollBack };
  return { id, outs: await finishChange(context, inputs, applied, onFailure) };
}

// Pulumi's `update`: changes the object in place, and waits until it is ready.

export async function update(
  context: HandlerContext,
  olds: Properties,
  news: Properties,
): Promise<{ outs: Properties }> {
  const { deployment, type } = context;
  const session = deployment.session(asInputs(news).connection);
  const inputs = asInputs({ ...withoutHiddenInputs(news), ...stackField(session, type) });
  const previous = asInputs(withoutHiddenInputs(olds));
  recordChangeStart(session, changeKey(type, inputs));
  if (needsConnectionTrial(type, previous, inputs)) await tryConnection(session, type, previous, inputs);
  await renameMarks(session, type, previous);
  await releaseDroppedHolds(session, previous, inputs);
  const hasWork =
    type.appliesEveryUpdate === true ||
    hasNewNodes(type, previous, inputs) ||
    hasAddedHosts(type, previous, inputs) ||
    isUnfinished(type, previous) ||
    needsReconcile(session, type, inputs) ||
    touchesCluster(changedInputs(type, previous, inputs));
  if (!hasWork) {
    const state = await updateStateOnly(session, type, inputs, previous);
    // The cluster is not contacted for a change of `maxDisruption`, for example.
    const isTried = needsConnectionTrial(type, previous, inputs);
    return { outs: isTried ? toJson({ ...state, ...(await recordedFields(context, session, inputs)) }) : state };
  }

  await enforceMaxDisruption(session, type, { inputs, previous });
  const { pushCount } = session.cibCache;
  const apply = (): ReturnType<typeof applyChange> =>
    applyChange(session, context, inputs, previous).catch((error: unknown) => {
      // A rollout undoes its own changes of the CIB, and says so if it could not.
      const isPartlyDone = type.traits.managesFiles
        ? error instanceof HalfAppliedError
        : session.cibCache.pushCount !== pushCount;
      // The old state is marked incomplete, so that the next update finishes the change or reverts it.
      throw isPartlyDone && !isPartialError(error) ? partialError(type, previous, messageOf(error)) : error;
    });
  const applied = await deployment.changedResources.track(inputs.resourceId, "updated", apply, isPartialError);
  session.journal.updates.markClean(referenceNames(type, inputs));

  const rollBack = async (): Promise<string> => {
    const request = { session, inputs: { ...previous, connection: inputs.connection } };
    const current = { ...inputs, ...applied.outputs };
    const reverted = await type.apply({ ...request, previous: current });
    await awaitReady(type, { ...request, applied: reverted });
    return "as it was before";
  };
  // If the previous change failed too, there is no working state to return to. An adoption has changed nothing.
  const onFailure = previous[incomplete] === true || applied.isForeign ? {} : { rollBack };
  return { outs: await finishChange(context, inputs, applied, onFailure) };
}

/** Returns the new state for a change that does not affect the cluster, such as a new SSH key. */
async function updateStateOnly(
  session: ClusterSession,
  type: ResourceType,
  inputs: Inputs,
  previous: Inputs,
): Promise<Properties> {
  const outputs: Properties = {
    ...Object.fromEntries(Object.entries(previous).filter(([name]) => !type.inputNames.includes(name))),
    ...type.record?.({ session, inputs, previous }),
  };
  const state = { ...previous, ...inputs };
  if (hasStaleActiveNode(session, type, state)) outputs.activeNode = (await type.read({ session, state }))?.activeNode;
  delete outputs.waits;
  return toJson({ ...outputs, ...inputs, ...waitsField(session, type, inputs) });
}
