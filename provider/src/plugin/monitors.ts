/**
 * The input `monitors`, which exists only in the plugin's schema. It holds the list that a TypeScript program gives as
 * `operations.monitor`. The generated SDKs type `operations` as a map of maps, so no list may appear there.
 */
import { isRpcSecret, unwrapRpcSecret } from "@pulumi/pulumi/runtime/rpc";
import { holdsUnknown } from "../lifecycle/schema";
import { kindOf } from "./typeTokens";
import { isObject, wrapped } from "./secrets";
import type { Properties } from "../lifecycle/resourceType";
import { resourceTypes } from "../resources/registry";

/** Whether resources of a type, such as "Primitive", have the input `monitors`. */
export function takesMonitors(type: string): boolean {
  const names: readonly string[] =
    resourceTypes.get(kindOf(type))?.inputNames ?? [];
  return names.includes("operations");
}

/** Whether `operations.monitor` is a list, which the plugin's schema does not allow. Secrets must be unwrapped. */
export function hasListInOperations({ operations }: Properties): boolean {
  return isObject(operations) && Array.isArray(operations.monitor);
}

/** Returns the properties with a list in `operations.monitor` moved to `monitors`. Secrets stay secret. */
export function withMonitorsApart(properties: Properties): Properties {
  const { operations, ...others } = properties;
  const all: unknown = unwrapRpcSecret(operations);
  if (!isObject(all) || !Array.isArray(unwrapRpcSecret(all.monitor)))
    return properties;
  const { monitor, ...rest } = all;
  const mark = (value: unknown): unknown =>
    isRpcSecret(operations) ? wrapped(value) : value;
  return {
    ...others,
    ...(Object.keys(rest).length > 0 ? { operations: mark(rest) } : {}),
    monitors: mark(monitor),
  };
}

/**
 * Returns the checked inputs with the program's own `operations` and `monitors` if one of them holds an unknown value. The handlers'
 * form does not say which of the two an unknown value came from.
 */
export function withUnknownMonitors(
  checked: Properties,
  { operations, monitors }: Properties,
): Properties {
  if (monitors === undefined || !holdsUnknown([operations, monitors]))
    return checked;
  const inputs: Properties = { ...checked, operations, monitors };
  if (operations === undefined) delete inputs.operations;
  return inputs;
}

/**
 * Returns the properties whose secrets say what is secret in a result. Secrets in a list are matched by position, and a refresh drops
 * the monitors that the cluster has lost. If that shifts a list with a secret, the whole list becomes secret.
 */
export function secretPlaces(
  given: Properties,
  result: Properties,
): Properties {
  const places = withMonitorsApart(given);
  const { monitors } = places;
  const isShifted =
    Array.isArray(monitors) &&
    Array.isArray(result.monitors) &&
    monitors.length !== result.monitors.length;
  return isShifted && holdsSecret(monitors)
    ? { ...places, monitors: wrapped(monitors) }
    : places;
}

function holdsSecret(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return isRpcSecret(value) || Object.values(value).some(holdsSecret);
}
