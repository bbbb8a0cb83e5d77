/**
 * The input `monitors`, which exists only in the plugin's schema. It holds the list that a TypeScript program gives as
 * `operations.monitor`. The generated SDKs type `operations` as a map of maps, so no list may appear there.
 */
import { isRpcSecret, unwrapRpcSecret } from "@pulumi/pulumi/runtime/rpc";
import { holdsUnknown } from "../../engine/lifecycle/schema";
import { isProperties, type Properties } from "../../engine/manifest/inputs";
import { classNameToTypeName } from "./typeTokens";
import { wrapSecret, findSecretWrappers } from "./secrets";
import { resourceTypes } from "../../registry";

/** Whether resources of a type, such as "Primitive", have the input `monitors`. */
export function takesMonitors(className: string): boolean {
  const names: readonly string[] = resourceTypes.get(classNameToTypeName(className))?.inputNames ?? [];
  return names.includes("operations");
}

/** Whether `operations.monitor` is a list, which the plugin's schema does not allow. Secrets must be unwrapped. */
export function hasListInOperations({ operations }: Properties): boolean {
  return isProperties(operations) && Array.isArray(operations.monitor);
}

/** Returns the properties with a list in `operations.monitor` moved to `monitors`. Secrets stay secret. */
export function extractMonitorsInput(properties: Properties): Properties {
  const { operations, ...others } = properties;
  const unwrappedOperations: unknown = unwrapRpcSecret(operations);
  if (!isProperties(unwrappedOperations) || !Array.isArray(unwrapRpcSecret(unwrappedOperations.monitor)))
    return properties;
  const { monitor, ...rest } = unwrappedOperations;
  const keepSecret = (value: unknown): unknown => (isRpcSecret(operations) ? wrapSecret(value) : value);
  return {
    ...others,
    ...(Object.keys(rest).length > 0 ? { operations: keepSecret(rest) } : {}),
    monitors: keepSecret(monitor),
  };
}

/**
 * Returns the checked inputs, with the program's original `operations` and `monitors` if either contains an unknown
 * value. The handlers merge the two inputs, so their result does not show which of them was unknown.
 */
export function withUnknownMonitors(checked: Properties, { operations, monitors }: Properties): Properties {
  if (monitors === undefined || !holdsUnknown([operations, monitors])) return checked;
  const inputs: Properties = { ...checked, operations, monitors };
  if (operations === undefined) delete inputs.operations;
  return inputs;
}

/**
 * Returns the properties from which to copy secret marks to a result. Secrets in a list are matched by position, and a
 * refresh drops monitors that are missing in the CIB. If that changes the length of a list that contains a secret, the
 * whole list becomes secret.
 */
export function secretTemplate(given: Properties, result: Properties): Properties {
  const template = extractMonitorsInput(given);
  const { monitors } = template;
  const isShifted =
    Array.isArray(monitors) && Array.isArray(result.monitors) && monitors.length !== result.monitors.length;
  return isShifted && findSecretWrappers(monitors).length > 0
    ? { ...template, monitors: wrapSecret(monitors) }
    : template;
}
