/**
 * Describes the parts of a CIB object that no input can express. They stay in the cluster, but the program would not
 * recreate them, so it lists them in a comment.
 */
import type { AttributeSet } from "../../pacemaker/model/attributes";
import type { Clone, Group, ConfiguredOperation, Primitive } from "../../pacemaker/model/cib";
import { parseSettingSet } from "../../pacemaker/model/settings";
import { children, type XmlElement } from "../../pacemaker/model/xml";
import { formatRedactedPairs } from "../../pacemaker/model/secrets";
import type { Values } from "../../pacemaker/model/values";

/** The fields of an attribute set that are needed to describe it. */
interface SetSummary {
  readonly id: string;
  /** Whether the set applies only under a rule. */
  readonly isRuled: boolean;
  readonly values: Values;
}

/** Returns a note for each of `names` that is set in `values`. These are temporary settings that operators control. */
export function describeOperatorSettings(values: Values, names: readonly string[]): string[] {
  return names.flatMap((name) =>
    name in values ? [`${name}=${values[name]}, which is controlled by the operator`] : [],
  );
}

/**
 * Returns a note that lists the values of the set, with secrets masked, or no note if the set is empty.
 *
 * @param ownerSuffix Says what the values belong to, if not to the object itself, such as " of the recipient x".
 */
function describeSet({ id, isRuled, values }: SetSummary, ownerSuffix = ""): string[] {
  return Object.keys(values).length === 0
    ? []
    : [
        formatRedactedPairs(values) +
          ownerSuffix +
          (isRuled ? `, which applies only while the rule of ${id} matches` : ""),
      ];
}

/**
 * Describes what a primitive, group or clone has that cannot be declared: its description, attribute sets with a rule,
 * and the instance attributes of a group or clone.
 */
export function describeUndeclaredParts({ kind, source }: Primitive | Group | Clone): string[] {
  if (!source) return [];
  const { element, metaSets, optionSets } = source;
  const { description = "" } = element.attributes;
  const isRuled = (set: AttributeSet) => set.kind === "rule";
  const describeSets = (sets: readonly AttributeSet[], ownerSuffix?: string) =>
    sets.flatMap((set) => describeSet({ ...set, isRuled: isRuled(set) }, ownerSuffix));
  return [
    ...(description === "" ? [] : [formatRedactedPairs({ description })]),
    ...(kind === "primitive"
      ? describeSets(optionSets.filter(isRuled))
      : describeSets(optionSets, " for all the resources that it contains")),
    ...describeSets(metaSets.filter(isRuled)),
  ];
}

/** Describes the attribute sets nested in an operation, such as the one that holds OCF_CHECK_LEVEL. */
export function describeOperationSets({ name, interval, nested = [] }: ConfiguredOperation): string[] {
  return nested
    .map(parseSettingSet)
    .flatMap((set) => describeSet(set, ` of the operation ${name} (interval=${interval})`));
}

/**
 * Describes the attribute sets of an alert or recipient that are not declared. Only the first set of instance
 * attributes and the first set of meta attributes without a rule are declared.
 */
export function describeUndeclaredAlertSets(element: XmlElement, ownerSuffix = ""): string[] {
  return ["instance_attributes", "meta_attributes"].flatMap((elementName) => {
    const sets = children(element, elementName).map(parseSettingSet);
    const declared = sets.find(({ isRuled }) => !isRuled);
    return sets.filter((set) => set !== declared).flatMap((set) => describeSet(set, ownerSuffix));
  });
}
