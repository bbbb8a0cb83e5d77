/**
 * Handles the cluster properties that Pacemaker 3.0.2 renamed. That version accepts both names, and the new name takes
 * precedence.
 */
import type { Values } from "./values";

const renamedProperties: readonly (readonly [old: string, current: string])[] = [
  ["stonith-enabled", "fencing-enabled"],
  ["stonith-action", "fencing-action"],
  ["stonith-max-attempts", "fencing-max-attempts"],
  ["stonith-timeout", "fencing-timeout"],
  ["stonith-watchdog-timeout", "fencing-watchdog-timeout"],
  ["fence-reaction", "fencing-reaction"],
  ["stop-orphan-actions", "cancel-removed-actions"],
  ["stop-orphan-resources", "stop-removed-resources"],
];

/** The CRM feature set of Pacemaker 3.0.2, the first version that accepts the new names. */
const renamingFeatureSet = "3.20.5";

/**
 * Returns the old and the new name of a renamed property, in that order. For any other property, returns its only name.
 */
export function propertyNames(name: string): readonly string[] {
  return renamedProperties.find((names) => names.includes(name)) ?? [name];
}

/**
 * Returns the properties without the overridden ones: if a property is set under both its old and its new name, the
 * name that the cluster's Pacemaker version ignores is dropped.
 *
 * @param cib the CIB as XML text, from which the cluster's feature set is read
 */
export function withoutOverriddenProperties(values: Values, cib: string): Record<string, string> {
  const ignored = renamedProperties
    .filter((names) => names.every((name) => name in values))
    .map(([old, current]) => (acceptsNewPropertyNames(cib) ? old : current));
  return Object.fromEntries(Object.entries(values).filter(([name]) => !ignored.includes(name)));
}

/** Whether the Pacemaker version that wrote this CIB accepts the new property names, such as `fencing-enabled`. */
export function acceptsNewPropertyNames(cib: string): boolean {
  const [, featureSet = ""] = /<cib\b[^>]*\scrm_feature_set="([^"]*)"/.exec(cib) ?? [];
  return featureSet.localeCompare(renamingFeatureSet, "en", { numeric: true }) >= 0;
}

/**
 * Looks up a cluster property under its old and its new name. Returns the value and the name under which it is set, or
 * the given name if the property is not set.
 *
 * @param values the cluster properties, as returned by `withoutOverriddenProperties`
 */
export function findProperty(
  values: Values,
  name: string,
): { readonly name: string; readonly value: string | undefined } {
  const nameInUse = propertyNames(name).find((candidate) => candidate in values) ?? name;
  return { name: nameInUse, value: values[nameInUse] };
}
