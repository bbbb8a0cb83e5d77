/**
 * Keeps the values that resource agents write into the CIB themselves out of an adopted program. These values change
 * with a failover or with the hardware, so a program that declared them would write stale values back.
 */
import type { Cib, Primitive } from "../../pacemaker/model/cib";
import { parseBoolean, type Values } from "../../pacemaker/model/values";
import { omit } from "./spelling";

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
