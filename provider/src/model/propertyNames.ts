/** Cluster properties that Pacemaker 3.0.2 renamed. It accepts both names, and the new one takes precedence. */

type Values = Readonly<Record<string, string>>;

const renamed: readonly (readonly [old: string, current: string])[] = [
  ["stonith-enabled", "fencing-enabled"],
  ["stonith-action", "fencing-action"],
  ["stonith-max-attempts", "fencing-max-attempts"],
  ["stonith-timeout", "fencing-timeout"],
  ["stonith-watchdog-timeout", "fencing-watchdog-timeout"],
  ["fence-reaction", "fencing-reaction"],
  ["stop-orphan-actions", "cancel-removed-actions"],
  ["stop-orphan-resources", "stop-removed-resources"],
];

/** The feature set of Pacemaker 3.0.2. */
const renamedIn = "3.20.5";

/** All names of the property with this name, the oldest first. */
export function propertyNames(name: string): readonly string[] {
  return renamed.find((names) => names.includes(name)) ?? [name];
}

/**
 * Where a property is set under both of its names, leaves out the one that the cluster's Pacemaker ignores.
 *
 * @param cib the CIB's text, which has the feature set of the cluster
 */
export function withoutOverridden(
  values: Values,
  cib: string,
): Record<string, string> {
  const ignored = renamed
    .filter((names) => names.every((name) => name in values))
    .map(([old, current]) => (knowsNewNames(cib) ? old : current));
  return Object.fromEntries(
    Object.entries(values).filter(([name]) => !ignored.includes(name)),
  );
}

/** Whether the Pacemaker that wrote this CIB accepts the new names. */
export function knowsNewNames(cib: string): boolean {
  const [, featureSet = ""] =
    /<cib\b[^>]*\scrm_feature_set="([^"]*)"/.exec(cib) ?? [];
  return featureSet.localeCompare(renamedIn, "en", { numeric: true }) >= 0;
}

/**
 * Looks a property up under each of its names. The result has the name under which it is set, or else the given name.
 *
 * @param values the properties, without overridden ones
 */
export function findProperty(
  values: Values,
  name: string,
): { readonly name: string; readonly value: string | undefined } {
  const found = propertyNames(name).find((one) => one in values) ?? name;
  return { name: found, value: values[found] };
}
