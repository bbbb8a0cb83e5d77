/** Decides which recurring monitor in the CIB each declared monitor stands for. A resource has one monitor per role. */
import { PacemakerError } from "../common/errors";
import type { Operation, Primitive } from "../model/cib";
import { parseDuration } from "../model/duration";
import { roleOf } from "../model/values";

type Values = Readonly<Record<string, string>>;

/** The roles that a monitor can have, as current versions of Pacemaker spell them. */
const monitorRoles = ["Started", "Stopped", "Promoted", "Unpromoted"];

/** Returns the current spelling of a monitor's role, or undefined if it is not a role. No role means "Started". */
export function monitorRole(role = "Started"): string | undefined {
  return monitorRoles.find((one) => roleOf(one) === roleOf(role));
}

export function sameRole(one = "Started", other = "Started"): boolean {
  return roleOf(one) === roleOf(other);
}

export function recurringMonitors({ operations }: Primitive): Operation[] {
  return operations.filter(
    ({ name, interval }) =>
      name === "monitor" && (parseDuration(interval) ?? 0) > 0,
  );
}

/** Returns the first recurring monitor for a role. */
export function monitorOf(
  primitive: Primitive,
  role?: string,
): Operation | undefined {
  return recurringMonitors(primitive).find(({ attributes }) =>
    sameRole(attributes.role, role),
  );
}

/**
 * Returns the monitor in the CIB for each role, or undefined where there is none. A monitor without a role also checks the
 * unpromoted instances of a clone, so it and an "Unpromoted" monitor stand in for each other unless both are asked for.
 */
export function monitorsFor(
  primitive: Primitive,
  roles: readonly (string | undefined)[],
): (Operation | undefined)[] {
  const exact = roles.map((role) => monitorOf(primitive, role));
  return roles.map((role, index) => {
    if (exact[index]) return exact[index];
    const other = sameRole(role, "Started")
      ? monitorOf(primitive, "Unpromoted")
      : sameRole(role, "Unpromoted")
        ? monitorOf(primitive, "Started")
        : undefined;
    return exact.includes(other) ? undefined : other;
  });
}

/**
 * Refuses a single monitor without a role for a resource that only has monitors per role: it does not say which one is meant.
 *
 * @param except the monitor whose role the program is removing
 * @throws PacemakerError (conflict), with the list to declare instead
 */
export function refuseMonitorWithoutRole(
  primitive: Primitive,
  declared: Values,
  except?: Operation,
): void {
  if (declared.role !== undefined || Object.keys(declared).length === 0) return;
  if (monitorOf(primitive)) return;
  const perRole = ["Promoted", "Unpromoted"].flatMap((role) => {
    const monitor = monitorOf(primitive, role);
    return monitor ? [{ role, monitor }] : [];
  });
  if (perRole.every(({ monitor }) => monitor === except)) return;
  // Each monitor keeps its own interval, because no two may have the same one.
  const entries = perRole.map(({ role, monitor }) =>
    asCode({ role, ...declared, interval: withUnit(monitor.interval) }),
  );
  throw new PacemakerError(
    "conflict",
    `${primitive.id} has a monitor per role in the cluster, and operations.monitor names no role. Declare a list with one ` +
      `monitor per role:\n    monitor: [${entries.join(", ")}]\n` +
      `In other languages than TypeScript, give the list as the input monitors. Nothing was changed.`,
  );
}

const withUnit = (interval: string): string =>
  `${(parseDuration(interval) ?? 0) / 1000}s`;

function asCode(values: Values): string {
  const pairs = Object.entries(values).map(
    ([name, value]) =>
      `${/^\w+$/.test(name) ? name : JSON.stringify(name)}: ${JSON.stringify(value)}`,
  );
  return `{ ${pairs.join(", ")} }`;
}

/** Returns the first interval, from pcs's default of 60 s upwards, that is not among the given ones. */
export function unusedInterval(used: readonly string[]): string {
  const taken = new Set(used.map((interval) => parseDuration(interval)));
  let seconds = 60;
  while (taken.has(seconds * 1000)) seconds += 1;
  return `${seconds}s`;
}

/**
 * Gives an interval to each monitor that declares none.
 *
 * @param used the intervals of the resource's other monitors
 */
export function withIntervals(
  monitors: readonly Values[],
  used: readonly string[] = [],
): Values[] {
  const taken = [...used, ...monitors.flatMap((one) => one.interval ?? [])];
  return monitors.map((monitor) => {
    if (monitor.interval !== undefined) return monitor;
    const interval = unusedInterval(taken);
    taken.push(interval);
    return { interval, ...monitor };
  });
}

/**
 * Refuses a declared interval that another monitor of the resource has. Pacemaker identifies an operation by its name and
 * interval, and ignores the second one.
 *
 * @param others the intervals of the monitors that stay as they are
 * @throws PacemakerError (conflict)
 */
export function refuseSharedInterval(
  { id }: Primitive,
  interval: string,
  others: readonly string[],
): void {
  if (others.some((one) => parseDuration(one) === parseDuration(interval)))
    throw new PacemakerError(
      "conflict",
      `${id} would have two monitors with the interval ${interval}, and Pacemaker runs only one of them. Declare another ` +
        `interval, or declare both monitors in a list. Nothing was changed.`,
    );
}
