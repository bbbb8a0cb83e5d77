/**
 * Converts the operations of a primitive to inputs. pcs writes the operations that the agent advises into the CIB by
 * itself, so the program declares only those that differ.
 */
import type { Cib, ConfiguredOperation, Primitive } from "../../pacemaker/model/cib";
import { parseDuration, sameDuration, toTypedValues } from "../../pacemaker/model/values";
import { isPackageAgent } from "../../pacemaker/model/healthCheck";
import type { AgentAction } from "../../pacemaker/model/metadata";
import { configurationOf } from "../../pacemaker/model/settings";
import { child, descendants } from "../../pacemaker/model/xml";
import {
  checkLevelAttribute,
  checkLevelOf,
  findOperation,
  impliedOperationTimeout,
  withCheckLevel,
} from "../../pacemaker/plan/operations";
import {
  canonicalMonitorRole,
  recurringMonitors,
  sameRole,
  findMonitor,
  findProbe,
} from "../../pacemaker/plan/monitors";
import { durationWithUnit, type Inputs } from "./declaration";
import { describeOperationSets } from "./parts";

/** The actions in the metadata of each agent, keyed by the agent's name as pcs spells it. */
export type AgentActions = ReadonlyMap<string, readonly AgentAction[]>;

interface OperationInputs {
  readonly inputs: Inputs;
  /** Notes on the operations, or parts of them, that the inputs cannot express. */
  readonly left: readonly string[];
}

/** Builds the `operations` input of a Primitive or a StonithDevice. */
export function convertOperations(primitive: Primitive, agentActions: AgentActions): OperationInputs {
  const advised = advisedActions(primitive, agentActions);
  const monitors = recurringMonitors(primitive);
  // pcs writes none of the agent's monitors if one is declared, so the program declares all of them or none.
  const hasAdvisedMonitors =
    monitors.every((monitor) => isAdvised(monitor, advised)) &&
    monitors.length === advised.filter(({ name }) => name === "monitor").length;
  // Of several operations with the same name (for monitors, the same role), only the first can be declared.
  const customized = primitive.operations.filter((operation) =>
    monitors.includes(operation) ? !hasAdvisedMonitors : !isAdvised(operation, advised),
  );
  const declared = customized.filter(
    (operation) => findOperation(primitive, operation.name, operation.attributes.role)?.id === operation.id,
  );
  const probe = isPackageAgent(primitive) && !hasAdvisedMonitors && monitors.length > 0 && findProbe(primitive);
  if (probe) declared.push(probe);
  const inputForName = (name: string): Inputs | Inputs[] => {
    const entries = declared.filter((operation) => operation.name === name).map(toOperationInput);
    return entries.length === 1 ? entries[0]! : entries;
  };
  return {
    inputs: { operations: Object.fromEntries(declared.map(({ name }) => [name, inputForName(name)])) },
    left: [
      ...customized.filter((operation) => !declared.includes(operation)).map(describeOperation),
      ...customized
        .map((operation) =>
          declared.includes(operation)
            ? { ...operation, nested: withCheckLevel(operation.nested ?? [], operation.id, "") }
            : operation,
        )
        .flatMap(describeOperationSets),
    ],
  };
}

/**
 * Builds the `monitorInterval` and `timeouts` inputs of a FloatingIp or a SystemdResource.
 *
 * @returns undefined if the primitive has no recurring monitor, which these inputs cannot express.
 */
export function convertMonitorAndTimeouts(
  cib: Cib,
  primitive: Primitive,
  agentActions: AgentActions,
): OperationInputs | undefined {
  const monitor = findMonitor(primitive);
  if (!monitor) return undefined;
  const advised = advisedActions(primitive, agentActions);
  const supported = ["start", "stop", "monitor"].map((name) => findOperation(primitive, name));
  const timeouts = supported.flatMap((operation) => {
    const timeout = operation?.attributes.timeout;
    if (!operation || timeout === undefined) return [];
    // A monitor that is created without a timeout gets the timeout from op_defaults, if one is set.
    const isDefault =
      sameDuration(timeout, impliedOperationTimeout(primitive.agent, operation.name)) &&
      !(operation.name === "monitor" && hasDefaultTimeout(cib));
    return isDefault ? [] : [[operation.name, durationWithUnit(timeout)] as const];
  });
  const unsupported = primitive.operations.filter(
    (operation) =>
      !isAdvised(operation, advised) &&
      (!supported.some((candidate) => candidate?.id === operation.id) ||
        Object.keys(operation.attributes).some((name) => name !== "timeout")),
  );
  return {
    inputs: { monitorInterval: durationWithUnit(monitor.interval), timeouts: Object.fromEntries(timeouts) },
    left: [...unsupported.map(describeOperation), ...primitive.operations.flatMap(describeOperationSets)],
  };
}

/** Whether any set in op_defaults has a timeout. */
function hasDefaultTimeout(cib: Cib): boolean {
  const defaults = child(configurationOf(cib), "op_defaults");
  return defaults !== undefined && [...descendants(defaults)].some(({ attributes }) => attributes.name === "timeout");
}

/** Converts an operation to an entry of the `operations` input. */
function toOperationInput({ name, interval, attributes, nested }: ConfiguredOperation): Inputs {
  const { timeout, role, ...others } = attributes;
  const level = checkLevelOf({ nested });
  return {
    ...(role === undefined ? {} : { role: canonicalMonitorRole(role) ?? role }),
    ...(name === "monitor" || (parseDuration(interval) ?? 0) > 0 ? { interval: durationWithUnit(interval) } : {}),
    ...(timeout === undefined ? {} : { timeout: durationWithUnit(timeout) }),
    ...toTypedValues({ ...others, ...(level === undefined ? {} : { [checkLevelAttribute]: level }) }),
  };
}

/** Returns the actions of the agent that pcs writes as operations when it creates the resource. */
function advisedActions({ agent }: Primitive, agentActions: AgentActions): AgentAction[] {
  return (agentActions.get(agent) ?? []).filter(({ name }) =>
    agent.startsWith("stonith:") ? name === "monitor" : !["meta-data", "status", "validate-all"].includes(name),
  );
}

/** Whether the operation equals one that the agent advises, so that pcs would create it without being told to. */
function isAdvised(
  { id, name, interval, attributes, nested = [] }: ConfiguredOperation,
  advised: readonly AgentAction[],
): boolean {
  const { timeout = "0s", role, ...others } = attributes;
  const defaultInterval = name === "monitor" ? "60s" : "0s";
  return (
    Object.keys(others).length === 0 &&
    withCheckLevel(nested, id, "").length === 0 &&
    advised.some(
      (action) =>
        action.name === name &&
        sameDuration(action.attributes.interval ?? defaultInterval, interval) &&
        sameDuration(action.attributes.timeout ?? "0s", timeout) &&
        (action.attributes.depth ?? "0") === (checkLevelOf({ nested }) ?? "0") &&
        sameRole(action.attributes.role, role),
    )
  );
}

/** Describes an operation for a note, such as "the operation start (interval=0s timeout=30s)". */
function describeOperation({ name, interval, attributes }: ConfiguredOperation): string {
  const settings = { interval, ...attributes };
  const pairs = Object.entries(settings).map((pair) => pair.join("="));
  return `the operation ${name} (${pairs.join(" ")})`;
}
