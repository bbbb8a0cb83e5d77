/** Pulumi's `read`, which serves `pulumi refresh` and imports. */
import { toJson, withoutHiddenInputs } from "./boundary";
import { asInputs, type HandlerContext } from "./context";
import type { Properties } from "./resourceType";

/** Returns a result without an id if the object no longer exists. Pulumi then removes the resource from the state. */
export async function read(
  { deployment, type }: HandlerContext,
  id: string,
  stored: Properties,
): Promise<{ id?: string; props?: Properties; inputs?: Properties }> {
  const state = asInputs(withoutHiddenInputs(stored));
  const session = deployment.session(state.connection);
  const current = await type.read({ session, state });
  if (current === undefined) return {};
  const props = toJson({ ...state, ...current });
  const declared = type.declaredInputs?.(props) ?? props;
  const inputs = Object.fromEntries(
    type.inputNames.filter((name) => declared[name] !== undefined).map((name) => [name, declared[name]]),
  );
  return { id, props, inputs };
}
