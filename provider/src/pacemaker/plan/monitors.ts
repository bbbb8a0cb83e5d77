/** Matches declared monitors to the recurring monitor operations in the CIB. A resource has one monitor per role. */
import { refusedChange } from "../../common/errors";
import type { ConfiguredOperation, Primitive } from "../model/cib";
import { parseDuration, normalizeRole, type Values } from "../model/values";

/** The roles that a monitor can have, as current versions of Pacemaker spell them. */
const monitorRoles = ["Started", "Stopped", "Promoted", "Unpromoted"];

/** Returns the current spelling of a monitor's role, or undefined if it is not a role. No role means "Started". */
export function canonicalMonitorRole(role = "Started"): string | undefined {
  return monitorRoles.find((candidate) => normalizeRole(candidate) === normalizeRole(role));
}

/** Whether two role names mean the same, such as "Master" and "Promoted". No role means "Started". */
export function sameRole(left = "Started", right = "Started"): boolean {
  return normalizeRole(left) === normalizeRole(right);
}

/** Returns the primitive's monitor operations that have an interval above zero, which excludes probes. */
export function recurringMonitors({ operations }: Primitive): ConfiguredOperation[] {
  return operations.filter(({ name, interval }) => name === "monitor" && (parseDuration(interval) ?? 0) > 0);
}

/** Whether an entry in a list of monitors sets the attributes of the probe. */
export function isProbe({ interval, role }: { readonly interval?: unknown; readonly role?: unknown }): boolean {
  return role === undefined && interval !== undefined && parseDuration(String(interval)) === 0;
}

export function findProbe({ operations }: Primitive): ConfiguredOperation | undefined {
  return operations.find(
    ({ name, interval, attributes: { role } }) => name === "monitor" && isProbe({ interval, role }),
  );
}

/** Returns the primitive's first recurring monitor for a role. The default role is "Started". */
export function findMonitor(primitive: Primitive, role?: string): ConfiguredOperation | undefined {
  return recurringMonitors(primitive).find(({ attributes }) => sameRole(attributes.role, role));
}

/**
 * Returns the monitor in the CIB for each role, or undefined for a role that has none. A monitor without a role also
 * checks the unpromoted instances of a clone, so it and an "Unpromoted" monitor can substitute for each other, unless
 * `roles` includes both.
 */
export function findMonitorsForRoles(
  primitive: Primitive,
  roles: readonly (string | undefined)[],
): (ConfiguredOperation | undefined)[] {
  const exactMatches = roles.map((role) => findMonitor(primitive, role));
  return roles.map((role, index) => {
    if (exactMatches[index]) return exactMatches[index];
    const substitute = sameRole(role, "Started")
      ? findMonitor(primitive, "Unpromoted")
      : sameRole(role, "Unpromoted")
        ? findMonitor(primitive, "Started")
        : undefined;
    return exactMatches.includes(substitute) ? undefined : substitute;
  });
}

/**
 * Rejects a declared monitor without a role if the primitive only has per-role monitors in the CIB, because it is
 * ambiguous which of them is meant.
 *
 * @param except the monitor whose role the program is removing; it does not count as a per-role monitor
 * @throws PacemakerError (conflict) that shows the list of monitors to declare instead
 */
export function assertMonitorUnambiguous(primitive: Primitive, declared: Values, except?: ConfiguredOperation): void {
  if (declared.role !== undefined || Object.keys(declared).length === 0) return;
  if (findMonitor(primitive)) return;
  const perRole = ["Promoted", "Unpromoted"].flatMap((role) => {
    const monitor = findMonitor(primitive, role);
    return monitor ? [{ role, monitor }] : [];
  });
  if (perRole.every(({ monitor }) => monitor === except)) return;
  // In the suggested list, each monitor keeps its current interval, because no two monitors may share an interval.
  const entries = perRole.map(({ role, monitor }) =>
    formatObjectLiteral({ role, ...declared, interval: formatAsSeconds(monitor.interval) }),
  );
  throw refusedChange(
    `${primitive.id} has a monitor per role in the cluster, and operations.monitor names no role. Declare a list with one ` +
      `monitor per role:\n    monitor: [${entries.join(", ")}]\n` +
      `In languages other than TypeScript, pass the list as the monitors input.`,
  );
}

const formatAsSeconds = (interval: string): string => `${(parseDuration(interval) ?? 0) / 1000}s`;

/** Formats values as a TypeScript object literal that the user can paste into a program. */
function formatObjectLiteral(values: Values): string {
  const pairs = Object.entries(values).map(
    ([name, value]) => `${/^\w+$/.test(name) ? name : JSON.stringify(name)}: ${JSON.stringify(value)}`,
  );
  return `{ ${pairs.join(", ")} }`;
}

/** Returns the first interval that is not in `used`, counting up in seconds from pcs's default of 60 s. */
export function unusedInterval(used: readonly string[]): string {
  const usedMs = new Set(used.map((interval) => parseDuration(interval)));
  let seconds = 60;
  while (usedMs.has(seconds * 1000)) seconds += 1;
  return `${seconds}s`;
}

/**
 * Returns the monitors, with a distinct default interval added to each monitor that declares none.
 *
 * @param used the intervals of the resource's other monitors
 */
export function withDefaultIntervals(monitors: readonly Values[], used: readonly string[] = []): Values[] {
  const usedIntervals = [...used, ...monitors.flatMap((monitor) => monitor.interval ?? [])];
  return monitors.map((monitor) => {
    if (monitor.interval !== undefined) return monitor;
    const interval = unusedInterval(usedIntervals);
    usedIntervals.push(interval);
    return { interval, ...monitor };
  });
}

/**
 * Checks that no other monitor of the resource has the declared interval. Pacemaker identifies an operation by its name
 * and interval, and ignores a duplicate.
 *
 * @param otherIntervals the intervals of the monitors that are not being changed
 * @throws PacemakerError (conflict) if the interval is in use
 */
export function assertIntervalUnused({ id }: Primitive, interval: string, otherIntervals: readonly string[]): void {
  if (otherIntervals.some((other) => parseDuration(other) === parseDuration(interval)))
    throw refusedChange(
      `${id} would have two monitors with the interval ${interval}, and Pacemaker runs only one of them. Declare another ` +
        `interval, or declare both monitors in a list.`,
    );
}
