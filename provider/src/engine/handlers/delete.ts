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
import { objectKey } from "../lifecycle/resourceType";
import { isForgotten, withAccessAdvice } from "../lifecycle/unreachable";
import { assertGateMayGo } from "./gate";
import { presentSession } from "./presentSession";
import type { ClusterSession } from "../session/clusterSession";
import { assertStoredCluster } from "./storedCluster";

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
