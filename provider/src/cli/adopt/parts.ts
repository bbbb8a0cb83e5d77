/**
 * Describes the parts of a CIB object that a program leaves out, so that it can list them in a comment. Some no input
 * can express. Others a resource agent writes itself: they change with a failover or with the hardware, so a program
 * that declared them would write stale values back.
 */
import type { AttributeSet } from "../../pacemaker/model/attributes";
import type { Clone, Group, ConfiguredOperation, Primitive, Cib } from "../../pacemaker/model/cib";
import { parseSettingSet } from "../../pacemaker/model/settings";
import { children, type XmlElement } from "../../pacemaker/model/xml";
import { formatRedactedPairs } from "../../pacemaker/model/secrets";
import { parseBoolean, type Values } from "../../pacemaker/model/values";
import { omit } from "./declaration";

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

/** Name patterns of the node attributes and cluster properties that agents maintain. */
const agentValuePatterns: readonly RegExp[] = [
  /^master-/, // promotion scores; pgsqlms (from PAF) stores them as permanent attributes
  /-data-status$/, // pgsql
  /_REPL_INFO$/, // mysql, mariadb and redis
  /^db2hadr-/, // db2
  /^(hana|lpa)_/, // SAPHana, SAPHanaController, and the hooks that SAP HANA calls
  /^azure[-_](events|sap)/, // azure-events, azure-events-az and azure-sap-zone
  /^rmq-node-attr-/, // rabbitmq-cluster
  /^#health-/,
];

/**
 * The utilization attributes that agents can measure: NodeUtilization for nodes, and the virtual machine agents for
 * their guests. Without such an agent, they were set by an operator.
 */
const measurableAttributes = ["cpu", "host_memory", "hv_memory"];

/** For each virtual machine agent, the default of its `autoset_utilization_*` options. */
const autosetDefaults: Readonly<Record<string, boolean>> = {
  "ocf:heartbeat:VirtualDomain": true,
  "ocf:heartbeat:Xen": false,
};

interface FilteredValues {
  /** The values that the program should declare. */
  readonly declarable: Record<string, string>;
  /** A note that names the omitted values, for a comment in the program. Empty if none were omitted. */
  readonly left: readonly string[];
}

/** Removes the node attributes or cluster properties that agents maintain. */
export function withoutAgentValues(values: Values): FilteredValues {
  return omitAgentValues(
    values,
    Object.keys(values).filter((name) => agentValuePatterns.some((pattern) => pattern.test(name))),
  );
}

/** Removes the measured attributes from a node's utilization if the cluster has a NodeUtilization resource. */
export function withoutMeasuredNodeUtilization(cib: Cib, utilization: Values): FilteredValues {
  const isMeasured = [...cib.primitives.values()].some(({ agent }) => agent === "ocf:heartbeat:NodeUtilization");
  return omitAgentValues(utilization, isMeasured ? measurableAttributes.filter((name) => name in utilization) : []);
}

/** Removes the attributes from a resource's utilization that its virtual machine agent sets or unsets automatically. */
export function withoutMeasuredResourceUtilization({ agent, options }: Primitive, utilization: Values): FilteredValues {
  const autosetDefault = autosetDefaults[agent];
  const isEnabled = (option: string, fallback = false): boolean =>
    options[option] === undefined ? fallback : parseBoolean(options[option]) === true;
  const isSetByAgent = (name: string): boolean =>
    isEnabled(`autoset_utilization_${name}`, autosetDefault) || isEnabled(`unset_utilization_${name}`);
  return omitAgentValues(
    utilization,
    autosetDefault === undefined
      ? []
      : measurableAttributes.filter((name) => name in utilization && isSetByAgent(name)),
  );
}

function omitAgentValues(values: Values, agentValueNames: readonly string[]): FilteredValues {
  return {
    declarable: omit(values, ...agentValueNames),
    left: agentValueNames.length === 0 ? [] : [`${agentValueNames.join(", ")}, which a resource agent sets`],
  };
}
