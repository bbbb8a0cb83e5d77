/** Pulumi's `delete`, which is also the first half of a replacement. */
import type { Inputs, Properties } from "../manifest/inputs";
import { removeGateMarks } from "../changes/gate";
import { withdrawNodeSetup } from "../changes/nodeSetup";
import { enforceMaxDisruption } from "../preview/disruption/preApplyGate";
import { beforeChange } from "./apply";
import { isPartialError, withoutHiddenInputs } from "../lifecycle/boundary";
import { asInputs, setupKey, type HandlerContext } from "../lifecycle/context";
import { holdDependentsOnReplace } from "../changes/marks/replacementHolds";
import { assertMayReplace, staysWithOwner } from "../lifecycle/foreignObjects";
import { releaseMarks, renameMarks } from "../lifecycle/ownerMarks";
import { isRenamed } from "../lifecycle/renames";
import { successorOf } from "../lifecycle/replacements";
import { objectKey, type ResourceType } from "../lifecycle/resourceType";
import { isForgotten, withAccessAdvice, forgetCommand } from "../lifecycle/unreachable";
import { assertGateMayGo } from "./gate";
import { presentSession } from "./presentSession";
import type { ClusterSession } from "../session/clusterSession";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { identityOf } from "../../pacemaker/nodes/identity";
import { PacemakerError } from "../../common/errors";
import { compareIdentities } from "../../pacemaker/model/identity";

export async function deleteResource(context: HandlerContext, properties: Properties): Promise<void> {
  const stored = asInputs(withoutHiddenInputs(properties));
  if (isForgotten(context, stored)) return;
  const session = await presentSession(context, stored);
  const state = { ...stored, connection: session.connection };
  if (await isRenamed(context, state)) return renameMarks(session, context.type, state);
  await deleteObject(context, session, context.type.ownsConnection ? stored : state).catch((error: unknown) => {
    throw withAccessAdvice(error, session, stored);
  });
}

async function deleteObject(context: HandlerContext, session: ClusterSession, state: Inputs): Promise<void> {
  const { deployment, type, urn } = context;
  const id = state.resourceId;
  await session.journal.deleteOrder.track(objectKey(type, id), async () => {
    await assertStoredCluster(session, type, state);
    if (await staysWithOwner(session, type, state)) return;
    const next = successorOf(session, state);
    await (next ? assertMayReplace(session, type, state) : assertGateMayGo(context, session));
    await enforceMaxDisruption(
      session,
      type,
      next ? { inputs: asInputs(next), replaced: state } : { inputs: state, isGone: true },
    );
    // Any other delete comes after the creates and updates of its run.
    if (next) await beforeChange(session, context);
    if (next) holdDependentsOnReplace(session, state, next);
    session.journal.created.forget(id);
    await deployment.changedResources.track(
      id,
      "deleted",
      () => session.pulumi.keepAliveDuring(() => type.delete({ session, state, urn, isRollback: false })),
      isPartialError,
    );
    if (type.traits.waitsForConstraints && !next) await removeGateMarks(session, id);
    if (type.traits.setsUpNodes && next?.resourceId !== id) await withdrawNodeSetup(session, setupKey(type, state));
    // A replacement with the same id may find its object in place, and then keeps the mark.
    await (next?.resourceId === id ? renameMarks : releaseMarks)(session, type, state);
  });
}

/** A host name or an address may have passed to another cluster, which has an object with the same id. */
async function assertStoredCluster(session: ClusterSession, type: ResourceType, state: Inputs): Promise<void> {
  if (!state.__cluster) return;
  if (!type.outsideCib) await observeShared(session);
  if (compareIdentities(state.__cluster, await identityOf(session)) !== "different") return;
  if (!(await type.read({ session, state }))) return;
  throw new PacemakerError(
    "conflict",
    `${state.resourceId}: it was not deleted, because ${state.connection.hosts.join(", ")} now lead to other machines than ` +
      `those that it was deployed on. If they have taken their place, run "pulumi refresh" first. If not, remove the ` +
      `resources from the state only:\n    ${forgetCommand(session.pulumi, state.connection)}`,
  );
}
