/** Pulumi's `read`, which serves `pulumi refresh` and imports. */
import { toJson, withoutHiddenInputs } from "../lifecycle/boundary";
import { asInputs, type HandlerContext } from "../lifecycle/context";
import { isForgotten, withAccessAdvice } from "../lifecycle/unreachable";
import type { Properties } from "../manifest/inputs";
import { presentSession } from "./presentSession";
import { compareIdentities, looksSame } from "../../pacemaker/model/identity";
import { identityField, identityOf } from "../../pacemaker/nodes/identity";

/** Returns a result without an id if the object no longer exists. Pulumi then removes the resource from the state. */
export async function read(
  context: HandlerContext,
  id: string,
  stored: Properties,
): Promise<{ id?: string; props?: Properties; inputs?: Properties }> {
  const state = asInputs(withoutHiddenInputs(stored));
  if (isForgotten(context, state)) return {};
  const { type } = context;
  const session = await presentSession(context, state);
  const current = await type.read({ session, state }).catch((error: unknown) => {
    throw withAccessAdvice(error, session, state);
  });
  if (current === undefined) return {};
  // A state without an identity gets one in its next update, so that a refresh after an upgrade changes nothing. New boot
  // ids also wait for that, so that a refresh after a restart of the nodes changes nothing.
  const isOutdated = state.__cluster && !looksSame(compareIdentities(state.__cluster, await identityOf(session)));
  const props = toJson({ ...state, ...current, ...(isOutdated && (await identityField(session))) });
  const declared = type.declaredInputs?.(props) ?? props;
  const inputs = Object.fromEntries(
    type.inputNames.filter((name) => declared[name] !== undefined).map((name) => [name, declared[name]]),
  );
  return { id, props, inputs };
}
