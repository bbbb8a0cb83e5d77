/** Pulumi's `create`: creates the object, or adopts an identical one, and waits until it is ready. */
import { findStoppedMembers } from "../waits/start";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { recordChangeStart } from "../../pacemaker/transaction/batchWindow";
import type { Properties } from "../manifest/inputs";
import { enforceMaxDisruption } from "../preview/disruption/preApplyGate";
import { applyChange, finishChange, partialError } from "./apply";
import { isPartialError, messageOf, withoutHiddenInputs } from "../lifecycle/boundary";
import { asInputs, changeKey, type HandlerContext } from "../lifecycle/context";
import { stackField } from "../lifecycle/ownedParts";
import { releaseMarks } from "../lifecycle/ownerMarks";
import { confirmOwner } from "../lifecycle/renames";
import { predecessorOf } from "../lifecycle/replacements";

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
