/** The objects in the CIB that make up the `healthCheck` of an SmtpStack. */
import type { Cib, Primitive } from "./cib";

/** The OCF provider of the agents that this package installs. Each check has an agent of its own, named like the check. */
export const agentProvider = "pulumi-pacemaker";

export const healthCheckDefaults = {
  interval: "5s",
  timeout: "3s",
  failures: 3,
} as const;

/** The values of the transient node attribute that a check publishes under its own id. */
export type CheckResult = "passed" | "failing" | "failed" | "banned";

export function checkAgent(check: string): string {
  return `ocf:${agentProvider}:${check}`;
}

/** The location constraint that keeps the address off a node that the check has banned. */
export function banConstraint(check: string): {
  readonly id: string;
  readonly rule: string;
  readonly score: string;
} {
  return {
    id: `location-${check}-banned`,
    rule: `${check} eq banned`,
    score: "-INFINITY",
  };
}

export function isHealthCheck({
  id,
  agent,
}: Pick<Primitive, "id" | "agent">): boolean {
  return agent === checkAgent(id);
}

/** The primitive that checks a service, if there is one. */
export function healthCheckOf(
  cib: Pick<Cib, "primitives" | "memo">,
  service: string,
): Primitive | undefined {
  return cib.memo(checksByService, cib.primitives).get(service);
}

function checksByService(
  primitives: Cib["primitives"],
): Map<string | undefined, Primitive> {
  const checks = [...primitives.values()].filter(isHealthCheck);
  return new Map(checks.map((check) => [check.options.service, check]));
}
