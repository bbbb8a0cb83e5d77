/** The objects and operations in the CIB that make up the `healthCheck` of an SmtpStack. */
import type { Cib, Primitive } from "./cib";
import type { Placement } from "./placement";
import { parseDuration } from "./values";

/**
 * The OCF provider name of the agents that this package installs. Each resource has its own agent, named after its id.
 */
export const ocfProviderName = "pulumi-pacemaker";

export const healthCheckDefaults = {
  interval: "5s",
  timeout: "3s",
  failures: 3,
  acceptsMail: true,
  network: true,
} as const;

/** Returns the transient node attribute that one of our agents sets for as long as it does not work itself. */
export const brokenAttributeOf = (id: string): string => `${id}_broken`;

/** The values of that attribute, and what they mean. */
export const agentFaults: ReadonlyMap<string, string> = new Map([
  ["no-python", "Python cannot be started"],
  ["timeout", "it was killed before it had finished"],
  ["error", "it ends with an error"],
]);

/** What a health check has published about a node beside its verdict. */
export interface Standing {
  /** Whether the node is only doubted. node/pulumi_pacemaker/decision/grades.py has the grades. */
  readonly isDoubted: boolean;
  /** Why the node is not sound, such as "fails: eth1 has no carrier". The agent of release 0.4.0 publishes no reason. */
  readonly reason: string | undefined;
}

const firstFailingGrade = 4;

export function standingOf({ nodes }: Placement, check: string, node: string): Standing {
  const { attributes } = nodes.find(({ name }) => name === node) ?? {};
  return {
    isDoubted: Number(attributes?.get(`${check}_grade`)?.value) < firstFailingGrade,
    reason: attributes?.get(`${check}_reason`)?.value || undefined,
  };
}

const portsAttribute = "listening-ports";

/** Tells the check the stack's `listeningPorts`. Unlike a parameter, a meta attribute changes without a restart. */
export function healthCheckMeta(ports: readonly number[]): Values | undefined {
  // A single port is a number, as `adopt` reads it.
  return ports.every((port) => port === 25)
    ? undefined
    : { [portsAttribute]: ports.length > 1 ? ports.join() : ports[0]! };
}

/** Reads the stack's `listeningPorts` from the meta attributes of its health check, in a CIB or in a program. */
export function listeningPortsIn(meta: unknown): number[] | undefined {
  return (meta as Values | undefined)?.[portsAttribute]?.toString().match(/\d+/g)?.map(Number);
}

/** Returns the default of `healthCheck.port`. */
export const defaultCheckPort = (ports: readonly number[]): number => (ports.includes(25) ? 25 : (ports[0] ?? 25));

/** Returns the agent that this package installs for the resource with this id, such as a health check. */
export function packageAgent(id: string): string {
  return `ocf:${ocfProviderName}:${id}`;
}

/** Returns the location constraint that keeps the floating IP off a node that the health check has banned. */
export function healthCheckBanConstraint(check: string): {
  readonly id: string;
  readonly rule: string;
  readonly score: string;
} {
  return { id: `location-${check}-banned`, rule: `${check} eq banned`, score: "-INFINITY" };
}

/**
 * Returns the colocation with which a stack prefers the nodes that can run its check. The check's clone is the dependent
 * resource, because the scheduler keeps a resource off the nodes that are closed to its dependents, unless no other node
 * is left. The score is the highest that still lets the check run on the other nodes too.
 *
 * Its `withResource` is Postfix in cold standby, and the address in hot standby. The scheduler considers the check after
 * that resource, and so gives up the check first if no node can run both.
 *
 * @param isReplicated Whether the stack follows a promoted DRBD replica. The score must then leave DRBD's promotion
 *   scores above zero, or Pacemaker 2.1.5 does not promote the last node.
 */
export function healthCheckPreference(
  check: string,
  isReplicated = false,
): { readonly id: string; readonly score: number } {
  return { id: `colocation-${check}`, score: isReplicated ? 999 : 999_999 };
}

/** Whether the primitive is a health check, or one of the resources in stackAgents.ts. */
export function isPackageAgent({ id, agent }: Pick<Primitive, "id" | "agent">): boolean {
  return agent === packageAgent(id);
}

export function isHealthCheck(primitive: Pick<Primitive, "id" | "agent" | "options">): boolean {
  return isPackageAgent(primitive) && primitive.options.task === undefined;
}

/** Returns the health check primitive of a service, if the service has one. */
export function healthCheckOf(cib: Pick<Cib, "primitives" | "memo">, service: string): Primitive | undefined {
  return cib.memo(checksByService, cib.primitives).get(service);
}

function checksByService(primitives: Cib["primitives"]): Map<string | undefined, Primitive> {
  const checks = [...primitives.values()].filter(isHealthCheck);
  return new Map(checks.map((check) => [check.options.service, check]));
}

// The operations that an SmtpStack declares for its health check.

export interface HealthCheckTiming {
  readonly interval: string;
  /** The timeout of each wait in an SMTP dialogue, in seconds. */
  readonly timeout: number;
  readonly failures: number;
  readonly acceptsMail?: boolean;
  readonly network?: boolean;
  /** Whether the stack has `waitForQuorum: false`. */
  readonly hasGate?: boolean;
}

/**
 * The monitor's `OCF_CHECK_LEVEL` has `acceptsMail` in its tens, and in its ones 1 for `network`, or 2 with a gate too.
 * They are no parameters of the agent, because the preview would compare those with the metadata of the agent that an
 * earlier release has installed.
 */
export function testsAtLevel(level: number): { acceptsMail: boolean; network: boolean } {
  return { acceptsMail: level >= 10, network: level % 10 > 0 };
}

export const keepsGateAtLevel = (level: number): boolean => level % 10 === 2;

/** Returns the operations of a health check primitive. */
export function healthCheckOperations(timing: HealthCheckTiming): AgentOperations {
  const level = (timing.acceptsMail ? 10 : 0) + (timing.hasGate ? 2 : timing.network ? 1 : 0);
  return agentOperations({
    interval: timing.interval,
    timeout: monitorTimeout(timing),
    ...(level > 0 && { OCF_CHECK_LEVEL: level }),
  });
}

/**
 * Returns the timeout of the health check's monitor operation. One monitor runs up to `failures` SMTP dialogues, each
 * with at most five waits, and then waits for the results of the other nodes. With `acceptsMail` there may be one
 * more attempt, and each has up to twelve waits, and three of at least 20 s for MAIL and RCPT.
 */
function monitorTimeout({ interval, timeout, failures, acceptsMail }: HealthCheckTiming): string {
  const slowNodeMarginSeconds = 90;
  const otherNodesWaitSeconds = parseDuration(interval)! / 1000 + timeout;
  const attemptsSeconds = acceptsMail
    ? (failures + 1) * (12 * timeout + 3 * Math.max(timeout, 20))
    : failures * 5 * timeout;
  return `${attemptsSeconds + otherNodesWaitSeconds + slowNodeMarginSeconds}s`;
}

// The operations that all agents of this package have.

export type Values = Record<string, string | number | boolean>;

export type AgentOperations = { monitor: [recurring: Values, probe: Values]; start: Values; stop: Values };

/**
 * Sets `on-fail` for each operation, so that a failure of the agent moves and fences nothing, whatever the operation
 * defaults say, and so that its monitor goes on.
 *
 * A probe does not inherit the `on-fail` of the monitor. With "ignore", Pacemaker would carry on with a transition whose
 * probe has found the agent running or missing.
 */
export function agentOperations(monitor: Values, stop: Values = {}): AgentOperations {
  const ignored = { "on-fail": "ignore" };
  return {
    monitor: [
      { ...monitor, ...ignored },
      { interval: "0s", "on-fail": "restart" },
    ],
    start: ignored,
    stop: { ...stop, ...ignored },
  };
}
