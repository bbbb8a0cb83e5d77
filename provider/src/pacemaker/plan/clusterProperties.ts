/** Plans changes to cluster properties. */
import { refusedChange } from "../../common/errors";
import type { Cib } from "../model/cib";
import { parseDuration, isDurationAttribute, sameValue } from "../model/values";
import {
  findProperty,
  acceptsNewPropertyNames,
  propertyNames,
  withoutOverriddenProperties,
} from "../model/propertyNames";
import { bootstrapPropertySetId, propertySets, unconditionalValues, type SettingSet } from "../model/settings";
import { deleteByXPath, modifySectionSet, setProperties, type PcsCommand } from "../pcs/commands";
import { planOwnedValues, type DeclaredValues, type OwnedValues, type ValueChanges } from "./values";
import { unusedId } from "../model/cibEdits";

export interface PropertiesPlan extends ValueChanges {
  readonly commands: readonly PcsCommand[];
}

/**
 * Plans the changes that set the declared cluster properties, and restore those that are no longer declared.
 *
 * @param owned the properties that this resource already manages
 * @param declaredElsewhere the names that another resource of the program declares, which are not removed or restored
 * @throws PacemakerError (conflict) if a declared property was set outside Pulumi to a different value or under a rule
 */
export function planClusterProperties(
  cib: Cib,
  declared: DeclaredValues,
  owned?: OwnedValues,
  declaredElsewhere?: ReadonlySet<string>,
): PropertiesPlan {
  const sets = propertySets(cib);
  assertNotSetUnderRule(cib, sets, declared);
  const existing = unconditionalValues(sets);
  const plan = planOwnedValues(existing, declared, owned, declaredElsewhere);
  if (acceptsNewPropertyNames(cib.text)) assertNoAliasConflict(cib, existing, declared, plan.changes, owned);
  return { ...plan, commands: writePropertyCommands(cib, sets, declared.what, plan.changes) };
}

/**
 * Checks properties that Pacemaker knows under both an old and a new name, and throws if the other name has a different
 * value. A declared old name would have no effect. A declared new name would override a value that was set outside
 * Pulumi, which requires `adopt` like any other such change.
 */
function assertNoAliasConflict(
  cib: Cib,
  existing: Readonly<Record<string, string>>,
  { what, values, adopts }: DeclaredValues,
  changes: Readonly<Record<string, string>>,
  owned: OwnedValues | undefined,
): void {
  const after = Object.fromEntries(Object.entries({ ...existing, ...changes }).filter(([, value]) => value !== ""));
  const effectiveBefore = withoutOverriddenProperties(existing, cib.text);
  const effectiveAfter = withoutOverriddenProperties(after, cib.text);
  for (const [name, value] of Object.entries(values)) {
    const differs = (other: ReturnType<typeof findProperty>): boolean =>
      other.name !== name && !sameValue(name, other.value, value);
    const winner = findProperty(effectiveAfter, name);
    if (differs(winner))
      throw refusedChange(
        `${what}: ${name}=${value} would have no effect, because ${winner.name}=${winner.value} overrides it. Both are names of ` +
          `one property. Declare only ${winner.name}, or run "pcs property unset ${winner.name}".`,
      );
    const current = findProperty(effectiveBefore, name);
    const isOwned = propertyNames(name).some((alias) => alias in (owned?.values ?? {}));
    if (differs(current) && !isOwned && !adopts)
      throw refusedChange(
        `${what}: ${name}=${value} would override ${current.name}=${current.value}, which the cluster has. Both are names of one ` +
          `property. Change the program to that value, or set adopt to "update" to change the cluster.`,
      );
  }
}

/**
 * Throws if a declared property is also in a set with a rule, because one of the two values would override the other.
 */
function assertNotSetUnderRule(cib: Cib, sets: readonly SettingSet[], { what, values }: DeclaredValues): void {
  const names = Object.keys(values).flatMap((name) =>
    acceptsNewPropertyNames(cib.text) ? propertyNames(name) : [name],
  );
  for (const { id, isRuled, values: setValues } of sets) {
    const name = names.find((candidate) => candidate in setValues);
    if (isRuled && name !== undefined)
      throw refusedChange(
        `${what}: ${name} is also set under a rule, in the set ${id}, and one value would override the other. Remove it from that set ` +
          `("cibadmin --delete --xpath \\"//nvpair[@id='${sets.find((set) => set.id === id)!.ids[name]}']\\""), or do not declare it.`,
      );
  }
}

/**
 * Returns the commands that write property changes. If the CIB has several property sets, or its only set has a rule,
 * they edit `cib-bootstrap-options` as XML, because that set takes precedence.
 *
 * @throws PacemakerError (conflict) if that set is needed, but is missing or has a rule
 */
function writePropertyCommands(
  cib: Cib,
  sets: readonly SettingSet[],
  label: string,
  changes: Readonly<Record<string, string>>,
): PcsCommand[] {
  if (Object.keys(changes).length === 0) return [];
  const [firstSet, ...otherSets] = sets;
  // pcs writes to the first set in the XML regardless of precedence, so it is only safe with at most one set, without a
  // rule.
  if (!firstSet) return [setProperties(changes)];
  if (otherSets.length === 0 && !firstSet.isRuled) {
    const forPcs = Object.entries(changes).filter((change) => !isDurationThatPcsRefuses(change));
    return [
      ...(forPcs.length > 0 ? [setProperties(Object.fromEntries(forPcs))] : []),
      ...writeAsXml(cib, firstSet, Object.entries(changes).filter(isDurationThatPcsRefuses)),
    ];
  }
  const bootstrapSet = sets.find(({ id }) => id === bootstrapPropertySetId);
  if (!bootstrapSet || bootstrapSet.isRuled)
    throw refusedChange(
      `${label}: the cluster's properties are in several sets (${sets.map(({ id }) => id).join(", ")}), and there is no ` +
        `${bootstrapPropertySetId} without a rule, which would take precedence over them. Create it ("pcs property set" does so on a cluster ` +
        `that has no other sets), and run this again.`,
    );
  return writeAsXml(cib, bootstrapSet, Object.entries(changes));
}

type Change = readonly [name: string, value: string];

/**
 * In a property, pcs accepts only whole seconds, minutes and hours. The watchdog timeout is left to pcs in any form,
 * because pcs compares it with the configuration of sbd.
 */
function isDurationThatPcsRefuses([name, value]: Change): boolean {
  if (!isDurationAttribute(name) || propertyNames("stonith-watchdog-timeout").includes(name)) return false;
  return parseDuration(value) !== undefined && !/^\d+(s|sec|m|min|h|hr)?$/.test(value);
}

function writeAsXml(cib: Cib, set: SettingSet, changes: readonly Change[]): PcsCommand[] {
  const removals = changes
    .filter(([, value]) => value === "")
    .map(([name]) => deleteByXPath(`//cluster_property_set[@id="${set.id}"]/nvpair[@name="${name}"]`));
  const pairs = changes
    .filter(([, value]) => value !== "")
    .map(([name, value]) => ({ id: set.ids[name] ?? unusedId(cib, `${set.id}-${name}`), name, value }));
  return pairs.length > 0
    ? [...removals, modifySectionSet("crm_config", "cluster_property_set", set.id, pairs)]
    : removals;
}
