/** Converts parts of a primitive in the CIB to inputs, for `pulumi import`. */
import type { Properties } from "../../engine/manifest/inputs";
import type { Primitive } from "../../pacemaker/model/cib";
import { toTypedValues, type Values } from "../../pacemaker/model/values";

/**
 * Returns the imported inputs that FloatingIp and SystemdResource have in common. `monitorInterval` is a placeholder,
 * which the type's `read` handler replaces with the value from the CIB.
 */
export function importedMemberInputs({ group, meta }: Primitive): Properties {
  return { group, meta: importedMeta(meta), monitorInterval: "" };
}

/** Returns the `meta` input, without `target-role`, which the operator controls, and our `pulumi-*` marks. */
export function importedMeta(meta: Values): Properties | undefined {
  return importedValues(
    Object.fromEntries(Object.entries(meta).filter(([name]) => name !== "target-role" && !name.startsWith("pulumi-"))),
  );
}

/** Converts CIB attributes to an input. Returns undefined if there are none, so that the program omits the input. */
export function importedValues(values: Values): Properties | undefined {
  return Object.keys(values).length > 0 ? toTypedValues(values) : undefined;
}
