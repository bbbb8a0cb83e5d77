/** Pulumi's `update`: changes the object in place, and waits until it is ready. */
import { HalfAppliedError } from "../files/rollout";
import { recordChangeStart } from "../../pacemaker/transaction/batchWindow";
import type { Inputs, Properties } from "../manifest/inputs";
import { enforceMaxDisruption } from "../preview/disruption/preApplyGate";
import type { ClusterSession } from "../session/clusterSession";
import { recordedFields, applyChange, awaitReady, finishChange, partialError } from "./apply";
import { isPartialError, messageOf, toJson, withoutHiddenInputs } from "../lifecycle/boundary";
import {
  changedInputs,
  hasAddedHosts,
  hasNewNodes,
  incomplete,
  isUnfinished,
  touchesCluster,
} from "../lifecycle/changedInputs";
import { asInputs, changeKey, type HandlerContext } from "../lifecycle/context";
import { releaseDroppedHolds } from "../changes/marks/replacementHolds";
import { waitsField } from "../changes/marks/droppedConstraints";
import { stackField } from "../lifecycle/ownedParts";
import { renameMarks } from "../lifecycle/ownerMarks";
import { hasStaleActiveNode, needsReconcile } from "./pendingWork";
import { referenceNames, type ResourceType } from "../lifecycle/resourceType";
import { needsConnectionTrial, tryConnection } from "./changedConnection";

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
