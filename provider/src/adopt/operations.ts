/** The operations of a resource, as far as they are not what the agent advises: pcs writes all of these into the configuration. */
import type { Cib, Operation, Primitive } from "../model/cib";
import { parseDuration, sameDuration } from "../model/duration";
import type { Action } from "../model/metadata";
import { configurationOf } from "../model/settings";
import { child, descendants } from "../model/xml";
import {
  checkLevel,
  checkLevelOf,
  monitorOf,
  operationOf,
  usualTimeout,
  withCheckLevel,
} from "../plan/operations";
import { monitorRole, recurringMonitors, sameRole } from "../plan/monitors";
import type { Inputs } from "./declaration";
import { partsOfOperation } from "./parts";
import { plainValues, spelledDuration } from "./spelling";

/** By agent, as pcs spells it: what it advises. */
export type AgentActions = ReadonlyMap<string, readonly Action[]>;

interface Operations {
  readonly inputs: Inputs;
  readonly left: readonly string[];
}

/** Of a resource that takes `operations`. */
export function operationsInput(
  primitive: Primitive,
  agents: AgentActions,
): Operations {
  const advised = writtenByPcs(primitive, agents);
  const monitors = recurringMonitors(primitive);
  // pcs writes none of the agent's monitors if one is declared, so the program declares all of them or none.
  const hasAdvisedMonitors =
    monitors.every((one) => isAdvised(one, advised)) &&
    monitors.length === advised.filter(({ name }) => name === "monitor").length;
  const own = primitive.operations.filter((one) =>
    monitors.includes(one) ? !hasAdvisedMonitors : !isAdvised(one, advised),
  );
  const declared = own.filter(
    (one) =>
      operationOf(primitive, one.name, one.attributes.role)?.id === one.id,
  );
  const inputOf = (name: string): Inputs | Inputs[] => {
    const all = declared.filter((one) => one.name === name).map(attributesOf);
    return all.length === 1 ? all[0]! : all;
  };
  return {
    inputs: {
      operations: Object.fromEntries(
        declared.map(({ name }) => [name, inputOf(name)]),
      ),
    },
    left: [
      ...own.filter((one) => !declared.includes(one)).map(leftOut),
      ...own
        .map((one) =>
          declared.includes(one)
            ? { ...one, nested: withCheckLevel(one.nested ?? [], one.id, "") }
            : one,
        )
        .flatMap(partsOfOperation),
    ],
  };
}

/**
 * Of a resource that takes `monitorInterval` and `timeouts`.
 *
 * @returns undefined where nothing looks after it again and again, which cannot be said so.
 */
export function timesInput(
  cib: Cib,
  primitive: Primitive,
  agents: AgentActions,
): Operations | undefined {
  const monitor = monitorOf(primitive);
  if (!monitor) return undefined;
  const advised = writtenByPcs(primitive, agents);
  const said = ["start", "stop", "monitor"].map((name) =>
    operationOf(primitive, name),
  );
  const timeouts = said.flatMap((one) => {
    const timeout = one?.attributes.timeout;
    if (!one || timeout === undefined) return [];
    // A monitor that is created without a timeout gets the cluster's default for operations, if there is one.
    const isImplied =
      sameDuration(timeout, usualTimeout(primitive.agent, one.name)) &&
      !(one.name === "monitor" && hasDefaultTimeout(cib));
    return isImplied ? [] : [[one.name, spelledDuration(timeout)] as const];
  });
  const others = primitive.operations.filter(
    (one) =>
      !isAdvised(one, advised) &&
      (!said.some((known) => known?.id === one.id) ||
        Object.keys(one.attributes).some((name) => name !== "timeout")),
  );
  return {
    inputs: {
      monitorInterval: spelledDuration(monitor.interval),
      timeouts: Object.fromEntries(timeouts),
    },
    left: [
      ...others.map(leftOut),
      ...primitive.operations.flatMap(partsOfOperation),
    ],
  };
}

function hasDefaultTimeout(cib: Cib): boolean {
  const defaults = child(configurationOf(cib), "op_defaults");
  return (
    defaults !== undefined &&
    [...descendants(defaults)].some(
      ({ attributes }) => attributes.name === "timeout",
    )
  );
}

function attributesOf({ interval, attributes, nested }: Operation): Inputs {
  const { timeout, role, ...others } = attributes;
  const level = checkLevelOf({ nested });
  return {
    ...(role === undefined ? {} : { role: monitorRole(role) ?? role }),
    ...((parseDuration(interval) ?? 0) > 0
      ? { interval: spelledDuration(interval) }
      : {}),
    ...(timeout === undefined ? {} : { timeout: spelledDuration(timeout) }),
    ...plainValues({
      ...others,
      ...(level === undefined ? {} : { [checkLevel]: level }),
    }),
  };
}

/** Returns the actions of the agent that pcs writes as operations when it creates the resource. */
function writtenByPcs({ agent }: Primitive, agents: AgentActions): Action[] {
  return (agents.get(agent) ?? []).filter(({ name }) =>
    agent.startsWith("stonith:")
      ? name === "monitor"
      : !["meta-data", "status", "validate-all"].includes(name),
  );
}

/** Whether pcs writes it so by itself. */
function isAdvised(
  { id, name, interval, attributes, nested = [] }: Operation,
  advised: readonly Action[],
): boolean {
  const { timeout = "0s", role, ...others } = attributes;
  const usual = name === "monitor" ? "60s" : "0s";
  return (
    Object.keys(others).length === 0 &&
    withCheckLevel(nested, id, "").length === 0 &&
    advised.some(
      (action) =>
        action.name === name &&
        sameDuration(action.attributes.interval ?? usual, interval) &&
        sameDuration(action.attributes.timeout ?? "0s", timeout) &&
        (action.attributes.depth ?? "0") ===
          (checkLevelOf({ nested }) ?? "0") &&
        sameRole(action.attributes.role, role),
    )
  );
}

function leftOut({ name, interval, attributes }: Operation): string {
  const all = { interval, ...attributes };
  const words = Object.entries(all).map((pair) => pair.join("="));
  return `the operation ${name} (${words.join(" ")})`;
}
