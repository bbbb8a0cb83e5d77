/** Plans changes to the operations (monitor, start, stop, ...) of a primitive, and reads them back for a refresh. */
import { refusedChange } from "../../common/errors";
import type { Cib, ConfiguredOperation, Primitive } from "../model/cib";
import { describeDifference } from "../model/secrets";
import { sameDuration, sameValue, readDeclared, type Values } from "../model/values";
import { unusedId, roleNameTranslator } from "../model/cibEdits";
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
  findMonitor,
  canonicalMonitorRole,
  findMonitorsForRoles,
  findProbe,
  isProbe,
  recurringMonitors,
  assertMonitorUnambiguous,
  assertIntervalUnused,
  sameRole,
  withDefaultIntervals,
} from "./monitors";
import { testsAtLevel } from "../model/healthCheck";

/** The attributes of an operation as a program passes them, before they are converted to strings. */
type InputValues = Readonly<Record<string, string | number | boolean>>;

/** The attributes of one operation, or a list with one monitor per role. */
type OneOrList<Attributes> = Attributes | readonly Attributes[];

/** The declared operations of a resource, by operation name, such as `monitor`. */
export type Operations = Readonly<Record<string, OneOrList<Values>>>;

function isList<Attributes>(declared: OneOrList<Attributes> | undefined): declared is readonly Attributes[] {
  return Array.isArray(declared);
}

function entriesOf<Attributes>(declared: OneOrList<Attributes> | undefined): readonly Attributes[] {
  return isList(declared) ? declared : declared === undefined ? [] : [declared];
}

/**
 * Returns the operations to create a resource with. Monitors in a list get distinct intervals, because pcs would give
 * them all the same default.
 */
export function operationsToCreate(declared: Operations): Operations {
  return Object.fromEntries(
    Object.entries(declared).map(([name, entries]) => [
      name,
      isList(entries) ? withDefaultIntervals(entries) : entries,
    ]),
  );
}

/** How long each operation may take before it counts as failed. The defaults depend on the resource agent. */
export interface Timeouts {
  start?: string | undefined;
  stop?: string | undefined;
  monitor?: string | undefined;
}

/** Converts the `monitorInterval` and `timeouts` inputs to operations. */
export function operationsFromInputs(monitorInterval: string, timeouts: Timeouts | undefined): Operations {
  const { monitor, ...startAndStop } = timeouts ?? {};
  return {
    monitor: { interval: monitorInterval, ...(monitor === undefined ? {} : { timeout: monitor }) },
    ...Object.fromEntries(
      Object.entries(startAndStop).flatMap(([name, timeout]) =>
        timeout === undefined ? [] : [[name, { timeout }] as const],
      ),
    ),
  };
}

/**
 * The start and stop timeouts that these agents advertise, and that pcs writes when it creates a resource. The monitor
 * has no entry, so Pacemaker's default timeout applies to it.
 */
const agentTimeouts: readonly [agent: RegExp, timeouts: Values][] = [
  [/^systemd:/, { start: "100s", stop: "100s" }],
  [/^ocf:heartbeat:IPaddr2$/, { start: "20s", stop: "20s" }],
];

/** Pacemaker's default timeout for operations. */
const defaultTimeout = "20s";

/** Returns the timeout that an operation of this agent has if the program declares none. */
export function impliedOperationTimeout(agent: string, operation: string): string {
  const [, timeouts = {}] = agentTimeouts.find(([pattern]) => pattern.test(agent)) ?? [];
  return timeouts[operation] ?? defaultTimeout;
}

/** Returns the interval of an operation that declares none: pcs's default for a monitor, and zero for all others. */
const defaultInterval = (name: string): string => (name === "monitor" ? "60s" : "0s");

/** Returns the matching operation in the CIB, or undefined, for each declared entry of the operation `name`. */
function matchOperations(
  primitive: Primitive,
  name: string,
  declared: OneOrList<InputValues> | undefined,
): (ConfiguredOperation | undefined)[] {
  if (isList(declared) && declared.some(isProbe)) {
    const recurring = declared.filter((entry) => !isProbe(entry));
    const matches = matchOperations(primitive, name, recurring);
    return declared.map((entry) => (isProbe(entry) ? findProbe(primitive) : matches[recurring.indexOf(entry)]));
  }
  const roles = entriesOf(declared).map(({ role }) => (role === undefined ? undefined : String(role)));
  // A single declared monitor without a role never matches a monitor in the CIB that has a role.
  return name === "monitor" && (isList(declared) || roles[0] !== undefined)
    ? findMonitorsForRoles(primitive, roles)
    : roles.map(() => findOperation(primitive, name));
}

/**
 * Returns one line of text for each declared operation attribute that has a different value in the CIB.
 *
 * @throws PacemakerError (conflict) if a monitor is declared without a role, but the CIB only has per-role monitors
 */
export function operationDifferences(primitive: Primitive, declared: Operations): string[] {
  return Object.entries(declared).flatMap(([name, entries]) => {
    if (name === "monitor" && !isList(entries)) assertMonitorUnambiguous(primitive, entries);
    const operations = matchOperations(primitive, name, entries);
    return entriesOf(entries).flatMap((values, index) => {
      const operation = operations[index];
      const label = isList(entries) && values.role !== undefined ? `${values.role} ${name}` : name;
      if (isList(entries) && !operation) return [`it has no ${isProbe(values) ? "operation for its probe" : label}`];
      return Object.entries(values)
        .filter(([key, value]) => !sameValue(key, operationAttribute(operation, key), value))
        .map(([key, value]) => `its ${label} ${describeDifference(key, operationAttribute(operation, key), value)}`);
    });
  });
}

/**
 * Returns the commands that make the primitive's operations match the declaration. Operations and attributes that were
 * never declared are not touched.
 *
 * @throws PacemakerError (conflict) if a declared monitor needs a role, or has the same interval as another monitor
 */
export function planOperations(
  cib: Cib,
  primitive: Primitive,
  declared: Operations,
  previous: Operations = {},
): PcsCommand[] {
  const names = new Set([...Object.keys(declared), ...Object.keys(previous)]);
  return [...names].flatMap((name) => {
    const [declaredEntries, previousEntries] = [declared[name], previous[name]];
    if (name === "monitor") return planMonitors(cib, primitive, declaredEntries, previousEntries);
    const operation = findOperation(primitive, name);
    const values = changedValues(
      primitive,
      name,
      operation,
      entriesOf(declaredEntries)[0],
      entriesOf(previousEntries)[0],
    );
    return isEmpty(values) ? [] : [writeOperationCommand(cib, primitive, name, operation, values)];
  });
}

const isEmpty = (values: Values): boolean => Object.keys(values).length === 0;

/** Returns the commands that delete, update and add recurring monitors to go from `previous` to `declared`. */
function planMonitors(
  cib: Cib,
  primitive: Primitive,
  declared: OneOrList<Values> | undefined,
  previous: OneOrList<Values> | undefined,
): PcsCommand[] {
  const previousMonitors = matchOperations(primitive, "monitor", previous);
  const declaredMonitors = matchOperations(primitive, "monitor", declared);
  const hasList = isList(declared) || isList(previous);
  if (declared !== undefined && !isList(declared)) {
    assertMonitorUnambiguous(primitive, declared, hasList ? undefined : previousMonitors[0]);
    // If the role of a single monitor changes, it is still the same monitor.
    if (!hasList) declaredMonitors[0] ??= previousMonitors[0];
  }
  const previousValuesOf = (operation: ConfiguredOperation | undefined): Values | undefined =>
    operation && entriesOf(previous)[previousMonitors.indexOf(operation)];
  const dropped = previousMonitors.filter(
    (monitor): monitor is ConfiguredOperation => monitor !== undefined && !declaredMonitors.includes(monitor),
  );
  // A monitor that is removed from a list is deleted. If the program declares no monitor at all, the existing monitors
  // are kept.
  const deleted = dropped.filter((monitor) => hasList && declared !== undefined && !monitor.isForeign);

  const updates = [
    ...entriesOf(declared).flatMap((values, index) => {
      const operation = declaredMonitors[index];
      const previousValues = previousValuesOf(operation);
      return operation
        ? [{ operation, values: changedValues(primitive, "monitor", operation, values, previousValues) }]
        : [];
    }),
    ...dropped
      .filter((operation) => !deleted.includes(operation))
      .map((operation) => {
        // A monitor that is no longer declared keeps its role, because it would otherwise stop checking the instances
        // in that role.
        const { role } = operation.attributes;
        const kept: Values = role === undefined ? {} : { role };
        return { operation, values: changedValues(primitive, "monitor", operation, kept, previousValuesOf(operation)) };
      }),
  ].filter(({ values }) => !isEmpty(values));
  const missing = entriesOf(declared).filter(
    (values, index) => !declaredMonitors[index] && (isList(declared) || !isEmpty(values)),
  );

  const intervalUpdates = updates.filter(({ values }) => "interval" in values);
  const unchangedIntervals = recurringMonitors(primitive)
    .filter((monitor) => !deleted.includes(monitor) && !intervalUpdates.some(({ operation }) => operation === monitor))
    .map(({ interval }) => interval);
  const newIntervals = [...intervalUpdates.map(({ values }) => values), ...missing].flatMap(
    ({ interval }) => interval ?? [],
  );
  for (const interval of newIntervals) assertIntervalUnused(primitive, interval, unchangedIntervals);
  return [
    ...deleted.map(({ id }) => deleteByXPath(`/cib/configuration/resources//op[@id="${id}"]`)),
    ...updates.map(({ operation, values }) => writeOperationCommand(cib, primitive, "monitor", operation, values)),
    ...withDefaultIntervals(missing, [...unchangedIntervals, ...newIntervals]).map((values) =>
      writeOperationCommand(cib, primitive, "monitor", undefined, values),
    ),
  ];
}

/**
 * Returns the attributes to write to one operation. An empty string removes the attribute. A start or stop timeout that
 * is no longer declared is reset to the agent's default, if that is known.
 */
function changedValues(
  primitive: Primitive,
  name: string,
  operation: ConfiguredOperation | undefined,
  declared: Values = {},
  previous: Values = {},
): Record<string, string> {
  const defaults = agentTimeouts.find(([agent]) => agent.test(primitive.agent))?.[1] ?? {};
  const resets = Object.keys(previous)
    // The interval is never removed, because every operation needs one. A start or stop timeout is kept if the agent's
    // default is not known here, because a slow agent would fail with Pacemaker's default of 20 s.
    .filter(
      (key) =>
        !(key in declared) && key !== "interval" && (key !== "timeout" || name === "monitor" || name in defaults),
    )
    .map((key) => [key, key === "timeout" ? (defaults[name] ?? "") : ""]);
  const desired = [...Object.entries(declared), ...(resets as [key: string, value: string][])];
  return Object.fromEntries(
    desired.filter(([key, value]) => {
      const actual = operationAttribute(operation, key);
      return !sameValue(key, value === "" ? (actual ?? "") : actual, value);
    }),
  );
}

/**
 * Returns the command that writes attributes to one operation, using pcs if that is safe and XML otherwise.
 *
 * @param operation the existing operation, or undefined to add a new one
 * @param values the attributes to write; an empty string removes the attribute
 */
function writeOperationCommand(
  cib: Cib,
  primitive: Primitive,
  name: string,
  operation: ConfiguredOperation | undefined,
  values: Values,
): PcsCommand {
  const { id } = primitive;
  const spellForSchema = roleNameTranslator(cib);
  // When the operation is written as XML, a removed timeout is set to Pacemaker's default instead. Otherwise the
  // timeout of another operation of the same name would apply.
  const xmlValues = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [
      key,
      key === "timeout" && value === ""
        ? defaultTimeout
        : spellForSchema(key, key === "role" ? (canonicalMonitorRole(value) ?? value) : value),
    ]),
  );
  const { [checkLevelAttribute]: level, ...attributes } = xmlValues;
  const newOperationId = idForXmlOperation(cib, primitive, name, operation, values);
  if (newOperationId !== undefined)
    return addOperation(
      id,
      renderXml({
        name: "op",
        attributes: {
          id: newOperationId,
          name,
          ...withoutEmpty({
            interval: operation?.interval ?? defaultInterval(name),
            ...operation?.attributes,
            ...attributes,
          }),
        },
        children: applyCheckLevel(
          (operation?.nested ?? []).map((element) => copyWithNewIds(cib, element, newOperationId)),
          newOperationId,
          level,
        ),
      }),
    );
  if (!operation) return setOperation(id, name, { interval: defaultInterval(name), ...withoutEmpty(values) });
  // `pcs resource update` is only safe for a simple operation. It derives the id from the interval, changes the first
  // of several operations with the same name, drops nested elements, and removes attributes that are not repeated. It
  // also treats a different role as a different operation, and pcs versions spell roles differently.
  const canUsePcs =
    operation.nested === undefined &&
    primitive.template === undefined &&
    !("role" in { ...operation.attributes, ...values }) &&
    primitive.operations.filter((other) => other.name === name).length === 1;
  if (!canUsePcs) return updateOperationAsXml(operation, xmlValues);
  const { timeout, ...rest } = operation.attributes;
  return setOperation(
    id,
    name,
    withoutEmpty({ interval: operation.interval, ...rest, ...(timeout === undefined ? {} : { timeout }), ...values }),
  );
}

/** Returns an operation's nested elements with the check level applied, or unchanged if `level` is undefined. */
const applyCheckLevel = (
  nested: readonly XmlElement[],
  operationId: string,
  level: string | undefined,
): readonly XmlElement[] => (level === undefined ? nested : withCheckLevel(nested, operationId, level));

/**
 * Returns a deep copy of an element for use in another operation. Each id is replaced by an unused id that starts with
 * `operationId`.
 */
function copyWithNewIds(cib: Cib, element: XmlElement, operationId: string): XmlElement {
  const { attributes, children } = element;
  const { id } = attributes;
  return {
    ...element,
    attributes: id === undefined ? attributes : { ...attributes, id: unusedId(cib, `${operationId}-${id}`) },
    children: children.map((child) => copyWithNewIds(cib, child, operationId)),
  };
}

/**
 * Returns the cibadmin command that changes an existing operation. The whole element is replaced if an attribute is
 * removed or the check level changes.
 */
function updateOperationAsXml(
  { id, name, interval, attributes, nested = [] }: ConfiguredOperation,
  { [checkLevelAttribute]: level, ...values }: Values,
): PcsCommand {
  if (level === undefined && !Object.values(values).includes("")) return changeOperation(id, values);
  const mergedAttributes = { id, name, interval, ...attributes, ...values };
  return replaceOperation(
    id,
    renderXml({ name: "op", attributes: withoutEmpty(mergedAttributes), children: applyCheckLevel(nested, id, level) }),
  );
}

function withoutEmpty(values: Values): Record<string, string> {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== ""));
}

/**
 * Returns the id for a new operation that must be added as XML, or undefined if none is needed. XML is needed to
 * override or extend the operations of a template, which must not be changed itself. It is also needed for a new
 * operation with a role, because pcs versions spell roles differently, and for a probe or a monitor beside one, because
 * pcs would replace the other.
 *
 * @throws PacemakerError (conflict) if the operations belong to another resource (id-ref), because the primitive cannot
 *   have its own operation next to those
 */
function idForXmlOperation(
  cib: Cib,
  primitive: Primitive,
  name: string,
  operation: ConfiguredOperation | undefined,
  values: Values,
): string | undefined {
  const sharesOperations = primitive.source?.element.children.some(
    (part) => part.name === "operations" && "id-ref" in part.attributes,
  );
  if (sharesOperations || (operation?.isForeign && primitive.template === undefined))
    throw refusedChange(
      `${primitive.id}: its operations belong to another resource (id-ref), so changing its ${name} would change that resource too. ` +
        `Give it operations of its own, or change the program to the operations that the cluster has.`,
    );
  if (operation && !operation.isForeign) return undefined;
  if (name === "monitor" && isProbe(values)) return unusedId(cib, `${primitive.id}-probe`);
  const role = values.role ?? operation?.attributes.role;
  const hasRole = !sameRole(role, "Started");
  if (primitive.template === undefined && !hasRole && !(name === "monitor" && findProbe(primitive))) return undefined;
  const suffix = hasRole ? (canonicalMonitorRole(role) ?? "own").toLowerCase() : "own";
  return unusedId(cib, `${primitive.id}-${name}-${suffix}`);
}

/** Returns the primitive's operation with this name. For `monitor`, returns the recurring monitor for `role`. */
export function findOperation(primitive: Primitive, name: string, role?: string) {
  return name === "monitor"
    ? findMonitor(primitive, role)
    : primitive.operations.find((operation) => operation.name === name);
}

/** Returns an attribute of an operation, including `interval` and the nested `OCF_CHECK_LEVEL`. */
function operationAttribute(operation: ConfiguredOperation | undefined, key: string): string | undefined {
  if (key === checkLevelAttribute) return operation && checkLevelOf(operation);
  return key === "interval" ? operation?.interval : operation?.attributes[key];
}

/** pcs accepts this name like any attribute of an operation, but the CIB stores it as a nested instance attribute. */
export const checkLevelAttribute = "OCF_CHECK_LEVEL";

const isCheckLevel = ({ attributes }: XmlElement): boolean => attributes.name === checkLevelAttribute;

export function checkLevelOf({ nested = [] }: Pick<ConfiguredOperation, "nested">): string | undefined {
  return nested.flatMap(({ children }) => children).find(isCheckLevel)?.attributes.value;
}

/** Returns an operation's nested elements with `OCF_CHECK_LEVEL` set to `level`, or removed if `level` is empty. */
export function withCheckLevel(nested: readonly XmlElement[], operationId: string, level: string): XmlElement[] {
  const otherSets = nested.flatMap((set) => {
    const remaining = set.children.filter((pair) => !isCheckLevel(pair));
    if (remaining.length === set.children.length) return [set];
    return remaining.length > 0 ? [{ ...set, children: remaining }] : [];
  });
  if (level === "") return otherSets;
  const id = `${operationId}-${checkLevelAttribute}`;
  const pair = { name: "nvpair", children: [], attributes: { id, name: checkLevelAttribute, value: level } };
  const set = { id: `${operationId}-check-level` };
  return [...otherSets, { name: "instance_attributes", attributes: set, children: [pair] }];
}

/**
 * Reads the declared operations from the CIB for a refresh. An equivalent value keeps its declared spelling, and
 * anything missing from the CIB is omitted.
 */
export function readOperations(
  primitive: Primitive,
  declared: Readonly<Record<string, OneOrList<InputValues>>> | undefined,
): Record<string, InputValues | InputValues[]> | undefined {
  if (declared === undefined) return undefined;
  return Object.fromEntries(
    Object.entries(declared).flatMap(([name, entries]): [string, InputValues | InputValues[]][] => {
      const operations = matchOperations(primitive, name, entries);
      if (isList(entries)) {
        const list = entries.flatMap((values, index) =>
          operations[index] ? [readOperation(operations[index], values)] : [],
        );
        return list.length > 0 ? [[name, list]] : [];
      }
      const actualValues = readOperation(operations[0], entries);
      return Object.keys(actualValues).length > 0 || Object.keys(entries).length === 0 ? [[name, actualValues]] : [];
    }),
  );
}

function readOperation(operation: ConfiguredOperation | undefined, declared: InputValues): InputValues {
  return readDeclared(declared, (key) => operationAttribute(operation, key));
}

/** Reads the declared timeouts from the CIB for a refresh. An equivalent duration keeps its declared spelling. */
export function readTimeouts(primitive: Primitive, declared: Timeouts | undefined): Timeouts | undefined {
  const actualOf = (name: string): string | undefined => operationAttribute(findOperation(primitive, name), "timeout");
  return declared && readDeclared({ ...declared }, actualOf, (_, actual, value) => sameValue("timeout", actual, value));
}

/**
 * Reads the monitor interval from the CIB for a refresh. An equivalent duration keeps its declared spelling. Returns
 * "0s" if there is no recurring monitor.
 */
export function readMonitorInterval(primitive: Primitive, declared: string): string {
  const actual = findMonitor(primitive)?.interval ?? "0s";
  return sameDuration(actual, declared) ? declared : actual;
}

/** Whether the primitive is a health check with `acceptsMail`. */
export function checksIntake(check: Primitive | undefined): boolean {
  return check?.operations.some((operation) => testsAtLevel(Number(checkLevelOf(operation))).acceptsMail) ?? false;
}
