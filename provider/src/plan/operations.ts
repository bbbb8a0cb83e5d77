import { PacemakerError } from "../common/errors";
import type { Cib, Operation, Primitive } from "../model/cib";
import { sameDuration } from "../model/duration";
import { sameValue } from "../model/values";
import { freeId, wordsFor } from "../model/cibEdits";
import { renderXml, type XmlElement } from "../model/xml";
import {
  addOperation,
  changeOperation,
  deleteByXPath,
  replaceOperation,
  setOperation,
  type PcsCommand,
} from "../pcs/commands";
import {
  monitorOf,
  monitorRole,
  monitorsFor,
  recurringMonitors,
  refuseMonitorWithoutRole,
  refuseSharedInterval,
  sameRole,
  withIntervals,
} from "./monitors";

export { monitorOf };

type Values = Readonly<Record<string, string>>;

/** As a program gives them. */
type Given = Readonly<Record<string, string | number | boolean>>;

/** The attributes of one operation, or a list with one monitor per role. */
type OneOrList<Attributes> = Attributes | readonly Attributes[];

/** By name, such as `monitor`: what is declared of a resource's operations. */
export type Operations = Readonly<Record<string, OneOrList<Values>>>;

function isList<Attributes>(
  declared: OneOrList<Attributes> | undefined,
): declared is readonly Attributes[] {
  return Array.isArray(declared);
}

function entriesOf<Attributes>(
  declared: OneOrList<Attributes> | undefined,
): readonly Attributes[] {
  return isList(declared) ? declared : declared === undefined ? [] : [declared];
}

/** Returns the operations to create a resource with. pcs would give the same default interval to all monitors of a list. */
export function operationsToCreate(declared: Operations): Operations {
  return Object.fromEntries(
    Object.entries(declared).map(([name, one]) => [
      name,
      isList(one) ? withIntervals(one) : one,
    ]),
  );
}

/** How long the operations may take before they count as failed. Each default is the agent's own. */
export interface Timeouts {
  start?: string | undefined;
  stop?: string | undefined;
  monitor?: string | undefined;
}

/** The operations that an interval and timeouts stand for. */
export function operationsFor(
  monitorInterval: string,
  timeouts: Timeouts | undefined,
): Operations {
  const { monitor, ...others } = timeouts ?? {};
  return {
    monitor: {
      interval: monitorInterval,
      ...(monitor === undefined ? {} : { timeout: monitor }),
    },
    ...Object.fromEntries(
      Object.entries(others).flatMap(([name, timeout]) =>
        timeout === undefined ? [] : [[name, { timeout }] as const],
      ),
    ),
  };
}

/** What agents say of themselves, and pcs writes when it creates them. A monitor's has none, and Pacemaker's own holds. */
const agentTimeouts: readonly [agent: RegExp, timeouts: Values][] = [
  [/^systemd:/, { start: "100s", stop: "100s" }],
  [/^ocf:heartbeat:IPaddr2$/, { start: "20s", stop: "20s" }],
];

/** Pacemaker's own. */
const defaultTimeout = "20s";

/** How long an operation may take where a program says nothing of it. */
export function usualTimeout(agent: string, operation: string): string {
  const [, timeouts = {}] =
    agentTimeouts.find(([pattern]) => pattern.test(agent)) ?? [];
  return timeouts[operation] ?? defaultTimeout;
}

/** What pcs gives a monitor, and what everything else has. */
const defaultInterval = (name: string): string =>
  name === "monitor" ? "60s" : "0s";

/** Returns the operation in the CIB for each declared entry of one name. */
function matching(
  found: Primitive,
  name: string,
  declared: OneOrList<Given> | undefined,
): (Operation | undefined)[] {
  const roles = entriesOf(declared).map(({ role }) =>
    role === undefined ? undefined : String(role),
  );
  // A single monitor without a role never stands for one that has a role.
  return name === "monitor" && (isList(declared) || roles[0] !== undefined)
    ? monitorsFor(found, roles)
    : roles.map(() => operationOf(found, name));
}

/**
 * The differences that matter between what is there and what is declared, in words.
 *
 * @throws PacemakerError (conflict) if a monitor needs a role
 */
export function operationDifferences(
  found: Primitive,
  declared: Operations,
): string[] {
  return Object.entries(declared).flatMap(([name, given]) => {
    if (name === "monitor" && !isList(given))
      refuseMonitorWithoutRole(found, given);
    const operations = matching(found, name, given);
    return entriesOf(given).flatMap((values, index) => {
      const operation = operations[index];
      const label =
        isList(given) && values.role !== undefined
          ? `${values.role} ${name}`
          : name;
      if (isList(given) && !operation) return [`it has no ${label}`];
      return Object.entries(values)
        .filter(
          ([key, value]) => !sameValue(key, valueOf(operation, key), value),
        )
        .map(
          ([key, value]) =>
            `its ${label} ${key} is ${valueOf(operation, key) ?? "not set"}, declared is ${value}`,
        );
    });
  });
}

/**
 * What is to be done so that the operations are as declared; what was never declared stays.
 *
 * @throws PacemakerError (conflict) if a monitor needs a role, or another interval
 */
export function operationChanges(
  cib: Cib,
  found: Primitive,
  declared: Operations,
  previous: Operations = {},
): PcsCommand[] {
  const names = new Set([...Object.keys(declared), ...Object.keys(previous)]);
  return [...names].flatMap((name) => {
    const [now, before] = [declared[name], previous[name]];
    if (name === "monitor") return monitorChanges(cib, found, now, before);
    const operation = operationOf(found, name);
    const values = changedValues(
      found,
      name,
      operation,
      entriesOf(now)[0],
      entriesOf(before)[0],
    );
    return isEmpty(values) ? [] : [change(cib, found, name, operation, values)];
  });
}

const isEmpty = (values: Values): boolean => Object.keys(values).length === 0;

/** Changes, adds and deletes recurring monitors. */
function monitorChanges(
  cib: Cib,
  found: Primitive,
  declared: OneOrList<Values> | undefined,
  previous: OneOrList<Values> | undefined,
): PcsCommand[] {
  const before = matching(found, "monitor", previous);
  const current = matching(found, "monitor", declared);
  const hasList = isList(declared) || isList(previous);
  if (declared !== undefined && !isList(declared)) {
    refuseMonitorWithoutRole(found, declared, hasList ? undefined : before[0]);
    // If the role of a single monitor changes, it is still the same monitor.
    if (!hasList) current[0] ??= before[0];
  }
  const previousOf = (operation: Operation | undefined): Values | undefined =>
    operation && entriesOf(previous)[before.indexOf(operation)];
  const dropped = before.filter(
    (one): one is Operation => one !== undefined && !current.includes(one),
  );
  // A monitor that is removed from a list is deleted. If the program declares no monitor at all, they stay.
  const deleted = dropped.filter(
    (one) => hasList && declared !== undefined && !one.isForeign,
  );

  const updates = [
    ...entriesOf(declared).flatMap((values, index) => {
      const operation = current[index];
      const last = previousOf(operation);
      return operation
        ? [
            {
              operation,
              values: changedValues(found, "monitor", operation, values, last),
            },
          ]
        : [];
    }),
    ...dropped
      .filter((operation) => !deleted.includes(operation))
      .map((operation) => {
        // It keeps its role, because it would otherwise stop checking the instances in that role.
        const { role } = operation.attributes;
        const kept: Values = role === undefined ? {} : { role };
        return {
          operation,
          values: changedValues(
            found,
            "monitor",
            operation,
            kept,
            previousOf(operation),
          ),
        };
      }),
  ].filter(({ values }) => !isEmpty(values));
  const missing = entriesOf(declared).filter(
    (values, index) =>
      !current[index] && (isList(declared) || !isEmpty(values)),
  );

  const retimed = updates.filter(({ values }) => "interval" in values);
  const unchangedIntervals = recurringMonitors(found)
    .filter(
      (one) =>
        !deleted.includes(one) &&
        !retimed.some(({ operation }) => operation === one),
    )
    .map(({ interval }) => interval);
  const newIntervals = [
    ...retimed.map(({ values }) => values),
    ...missing,
  ].flatMap(({ interval }) => interval ?? []);
  for (const interval of newIntervals)
    refuseSharedInterval(found, interval, unchangedIntervals);
  return [
    ...deleted.map(({ id }) =>
      deleteByXPath(`/cib/configuration/resources//op[@id="${id}"]`),
    ),
    ...updates.map(({ operation, values }) =>
      change(cib, found, "monitor", operation, values),
    ),
    ...withIntervals(missing, [...unchangedIntervals, ...newIntervals]).map(
      (values) => change(cib, found, "monitor", undefined, values),
    ),
  ];
}

/** What to set (a value) and what to take away (an empty value). */
function changedValues(
  found: Primitive,
  name: string,
  operation: Operation | undefined,
  declared: Values = {},
  previous: Values = {},
): Record<string, string> {
  const defaults =
    agentTimeouts.find(([agent]) => agent.test(found.agent))?.[1] ?? {};
  const gone = Object.keys(previous)
    // An operation without an interval is none. What the agent advises for its starts and stops is not known here, and with
    // Pacemaker's 20 s a slow one would fail.
    .filter(
      (key) =>
        !(key in declared) &&
        key !== "interval" &&
        (key !== "timeout" || name === "monitor" || name in defaults),
    )
    .map((key) => [key, key === "timeout" ? (defaults[name] ?? "") : ""]);
  const wanted = [
    ...Object.entries(declared),
    ...(gone as [key: string, value: string][]),
  ];
  return Object.fromEntries(
    wanted.filter(([key, value]) => {
      const actual = valueOf(operation, key);
      return !sameValue(key, value === "" ? (actual ?? "") : actual, value);
    }),
  );
}

function change(
  cib: Cib,
  found: Primitive,
  name: string,
  operation: Operation | undefined,
  values: Values,
): PcsCommand {
  const { id } = found;
  const words = wordsFor(cib);
  // Beside others, an operation keeps a timeout of its own: the others' would count otherwise.
  const whole = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [
      key,
      key === "timeout" && value === ""
        ? defaultTimeout
        : words(key, key === "role" ? (monitorRole(value) ?? value) : value),
    ]),
  );
  const { [checkLevel]: level, ...attributes } = whole;
  const own = ownOperation(cib, found, name, operation, values.role);
  if (own !== undefined)
    return addOperation(
      id,
      renderXml({
        name: "op",
        attributes: {
          ...{ id: own, name },
          ...withoutEmpty({
            interval: operation?.interval ?? defaultInterval(name),
            ...operation?.attributes,
            ...attributes,
          }),
        },
        children: nestedWith(
          (operation?.nested ?? []).map((one) => copied(cib, one, own)),
          ...([own, level] as const),
        ),
      }),
    );
  if (!operation)
    return setOperation(id, name, {
      interval: defaultInterval(name),
      ...withoutEmpty(values),
    });
  // pcs, which names it after its interval, changes the first of several, and loses what is nested in it. What it does not
  // name, it takes away. To it, another role is another operation, and its versions have other words for them.
  const isOnly =
    operation.nested === undefined &&
    found.template === undefined &&
    !("role" in { ...operation.attributes, ...values }) &&
    found.operations.filter((one) => one.name === name).length === 1;
  if (!isOnly) return changeByXml(operation, whole);
  const { timeout, ...rest } = operation.attributes;
  return setOperation(
    id,
    name,
    withoutEmpty({
      interval: operation.interval,
      ...rest,
      ...(timeout === undefined ? {} : { timeout }),
      ...values,
    }),
  );
}

const nestedWith = (
  nested: readonly XmlElement[],
  holder: string,
  level: string | undefined,
): readonly XmlElement[] =>
  level === undefined ? nested : withCheckLevel(nested, holder, level);

/** The same once more, in something else: with ids of its own. */
function copied(cib: Cib, element: XmlElement, holder: string): XmlElement {
  const { attributes, children } = element;
  const { id } = attributes;
  return {
    ...element,
    attributes:
      id === undefined
        ? attributes
        : { ...attributes, id: freeId(cib, `${holder}-${id}`) },
    children: children.map((one) => copied(cib, one, holder)),
  };
}

function changeByXml(
  { id, name, interval, attributes, nested = [] }: Operation,
  { [checkLevel]: level, ...values }: Values,
): PcsCommand {
  if (level === undefined && !Object.values(values).includes(""))
    return changeOperation(id, values);
  const all = { id, name, interval, ...attributes, ...values };
  return replaceOperation(
    id,
    renderXml({
      name: "op",
      attributes: withoutEmpty(all),
      children: nestedWith(nested, id, level),
    }),
  );
}

function withoutEmpty(values: Values): Record<string, string> {
  return Object.fromEntries(
    Object.entries(values).filter(([, value]) => value !== ""),
  );
}

/**
 * Returns the id of the operation if it has to be added as XML. That is so for a primitive with a template, which is not to be
 * changed, and for a new operation with a role, because versions of pcs spell roles differently.
 *
 * @throws PacemakerError (conflict) where it is another resource's, since there is no place for one of its own beside those.
 */
function ownOperation(
  cib: Cib,
  found: Primitive,
  name: string,
  operation: Operation | undefined,
  declaredRole: string | undefined,
): string | undefined {
  const isBorrowed = found.source?.element.children.some(
    (part) => part.name === "operations" && "id-ref" in part.attributes,
  );
  if (isBorrowed || (operation?.isForeign && found.template === undefined))
    throw new PacemakerError(
      "conflict",
      `${found.id}: its operations are another resource's (id-ref), and a change of its ${name} would be one of that. ` +
        `Give it operations of its own, or change the program to the operations that the cluster has. Nothing was changed.`,
    );
  if (operation && !operation.isForeign) return undefined;
  const role = declaredRole ?? operation?.attributes.role;
  const hasRole = !sameRole(role, "Started");
  if (found.template === undefined && !hasRole) return undefined;
  const suffix = hasRole ? (monitorRole(role) ?? "own").toLowerCase() : "own";
  return freeId(cib, `${found.id}-${name}-${suffix}`);
}

/** The operation of that name that a program declares: of several monitors, that one. */
export function operationOf(found: Primitive, name: string, role?: string) {
  return name === "monitor"
    ? monitorOf(found, role)
    : found.operations.find((operation) => operation.name === name);
}

function valueOf(
  operation: Operation | undefined,
  key: string,
): string | undefined {
  if (key === checkLevel) return operation && checkLevelOf(operation);
  return key === "interval" ? operation?.interval : operation?.attributes[key];
}

/** pcs takes it among an operation's own values, and the configuration has it among what is nested in that. */
export const checkLevel = "OCF_CHECK_LEVEL";

const isCheckLevel = ({ attributes }: XmlElement): boolean =>
  attributes.name === checkLevel;

export function checkLevelOf({
  nested = [],
}: Pick<Operation, "nested">): string | undefined {
  return nested.flatMap(({ children }) => children).find(isCheckLevel)
    ?.attributes.value;
}

/** What is nested in an operation, with another check level; with none where that is empty. */
export function withCheckLevel(
  nested: readonly XmlElement[],
  holder: string,
  level: string,
): XmlElement[] {
  const others = nested.flatMap((set) => {
    const left = set.children.filter((one) => !isCheckLevel(one));
    if (left.length === set.children.length) return [set];
    return left.length > 0 ? [{ ...set, children: left }] : [];
  });
  if (level === "") return others;
  const id = `${holder}-${checkLevel}`;
  const pair = {
    ...{ name: "nvpair", children: [] },
    attributes: { id, name: checkLevel, value: level },
  };
  const set = { id: `${holder}-check-level` };
  return [
    ...others,
    { name: "instance_attributes", attributes: set, children: [pair] },
  ];
}

/** The declared operations for the state: as declared where they mean the same. */
export function readOperations(
  found: Primitive,
  declared: Readonly<Record<string, OneOrList<Given>>> | undefined,
): Record<string, Given | Given[]> | undefined {
  if (declared === undefined) return undefined;
  return Object.fromEntries(
    Object.entries(declared).flatMap(
      ([name, given]): [string, Given | Given[]][] => {
        const operations = matching(found, name, given);
        if (isList(given)) {
          const list = given.flatMap((values, index) =>
            operations[index] ? [readOperation(operations[index], values)] : [],
          );
          return list.length > 0 ? [[name, list]] : [];
        }
        const read = readOperation(operations[0], given);
        return Object.keys(read).length > 0 || Object.keys(given).length === 0
          ? [[name, read]]
          : [];
      },
    ),
  );
}

function readOperation(
  operation: Operation | undefined,
  declared: Given,
): Given {
  return Object.fromEntries(
    Object.entries(declared).flatMap(([key, value]) => {
      const actual = valueOf(operation, key);
      if (actual === undefined) return [];
      return [[key, sameValue(key, actual, String(value)) ? value : actual]];
    }),
  );
}

/** The declared timeouts for the state. */
export function readTimeouts(
  found: Primitive,
  declared: Timeouts | undefined,
): Timeouts | undefined {
  if (declared === undefined) return undefined;
  return Object.fromEntries(
    Object.entries(declared).flatMap(([name, value]) => {
      const actual = valueOf(operationOf(found, name), "timeout");
      if (actual === undefined) return [];
      return [[name, sameValue("timeout", actual, value) ? value : actual]];
    }),
  );
}

/** The monitor interval for the state: as declared where it means the same. */
export function readInterval(found: Primitive, declared: string): string {
  const actual = monitorOf(found)?.interval ?? "0s";
  return sameDuration(actual, declared) ? declared : actual;
}
