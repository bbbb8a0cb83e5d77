/** The lint rule that recommends a `healthCheck` for an SmtpStack, and the check's detection time for other rules. */
import type { Primitive } from "../../model/cib";
import { parseDuration } from "../../model/duration";
import { healthCheckDefaults, healthCheckOf } from "../../model/healthCheck";
import { isDisabled } from "../../model/staging";
import { monitorOf } from "../../plan/operations";
import { postfixStacksIn, type PostfixStack } from "../../postfix/stacks";
import type { Evidence, Rule } from "../evidence";

export const healthCheckRules = {
  "no-health-check": (evidence) =>
    postfixStacksIn(evidence.cib)
      .filter((stack) => fitsSmtpStack(evidence, stack))
      .filter(({ service }) => !healthCheckOf(evidence.cib, service.id))
      .map(({ service }) => ({
        object: service.id,
        why: "Pacemaker does not notice when Postfix hangs, and notices a crash only at the next monitor: no mail is taken meanwhile.",
        otherwise: `Declare "healthCheck: {}" on its SmtpStack.`,
      })),
} satisfies Record<string, Rule>;

/**
 * Whether a Postfix service has the structure of an SmtpStack, the only class with a `healthCheck` input: the service
 * is a systemd unit, and its group, if any, begins with the IPaddr2 address.
 */
function fitsSmtpStack(
  { cib }: Evidence,
  { service, addresses: [address] }: PostfixStack,
): boolean {
  const group = cib.groups.get(service.group ?? "");
  return (
    service.agent.startsWith("systemd:") &&
    address?.agent === "ocf:heartbeat:IPaddr2" &&
    (!group || (group.members[0] === address.id && !group.parent))
  );
}

/**
 * Returns the longest time that the health check of a service takes to detect a failure, in milliseconds. Returns
 * undefined if the service has no enabled health check.
 */
export function noticedByCheckAfter(
  { cib }: Evidence,
  service: Primitive,
): number | undefined {
  const check = healthCheckOf(cib, service.id);
  const monitor = check && monitorOf(check);
  if (!check || !monitor) return undefined;
  const clone = cib.clones.get(check.parent?.id ?? "");
  if (isDisabled(check) || (clone && isDisabled(clone))) return undefined;
  const {
    timeout = healthCheckDefaults.timeout,
    failures = healthCheckDefaults.failures,
  } = check.options;
  // All retries run within one monitor operation, so the interval counts only once.
  return (
    (parseDuration(monitor.interval) ?? 0) +
    Number(failures) * (parseDuration(timeout) ?? 0)
  );
}
