/** Pulumi's `delete`, which is also the first half of a replacement. */
import { withdrawNodeSetup } from "../operations/nodeSetup";
import { enforceMaxDisruption } from "../preview/disruption/preApplyGate";
import { isPartialError, withoutHiddenInputs } from "./boundary";
import { asInputs, setupKey, type HandlerContext } from "./context";
import { holdDependentsOnReplace } from "../marks/operations/replacementHolds";
import { isRenamed } from "./renames";
import { successorOf } from "./replacements";
import { objectKey, type Properties } from "./resourceType";

export async function deleteResource(context: HandlerContext, properties: Properties): Promise<void> {
  const { deployment, type, urn } = context;
  const stored = asInputs(withoutHiddenInputs(properties));
  const session = type.ownsConnection
    ? deployment.session(stored.connection)
    : deployment.currentSession(stored.connection);
  const state = { ...stored, connection: session.connection };
  const id = state.resourceId;
  if (isRenamed(context, state)) return;
  await session.journal.deleteOrder.track(objectKey(type, id), async () => {
    const next = successorOf(session, state);
    await enforceMaxDisruption(
      session,
      type,
      next ? { inputs: asInputs(next), replaced: state } : { inputs: state, isGone: true },
    );
    if (next) holdDependentsOnReplace(session, state, next);
    session.journal.created.forget(id);
    await deployment.changedResources.track(
      id,
      "deleted",
      () => session.pulumi.keepAliveDuring(() => type.delete({ session, state, urn, isRollback: false })),
      isPartialError,
    );
    if (type.traits.setsUpNodes && next?.resourceId !== id) await withdrawNodeSetup(session, setupKey(type, state));
  });
}
