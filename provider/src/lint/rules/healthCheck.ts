/** The lint rule that recommends a `healthCheck` for an SmtpStack, and the check's detection time for other rules. */
import type { Primitive } from "../../model/cib";
import { parseDuration } from "../../model/duration";
import { healthCheckDefaults, healthCheckOf } from "../../model/healthCheck";
import { isDisabled } from "../../marks/staged";
import { findPostfixStacks, type PostfixStack } from "../../postfix/stacks";
import type { LintEvidence, LintRule } from "../evidence";
import { spoolOfService } from "./spool";
import { findMonitor } from "../../plan/monitors";

export const healthCheckRules = {
  "no-health-check": (evidence) =>
    findPostfixStacks(evidence.cib)
      .filter((stack) => fitsSmtpStack(evidence, stack))
      .filter(({ service }) => !healthCheckOf(evidence.cib, service.id))
      .map(({ service }) => ({
        object: service.id,
        why: "Pacemaker does not notice when Postfix hangs, and notices a crash only at the next monitor: no mail is accepted in the meantime.",
        otherwise: `Declare "healthCheck: { acceptsMail: true }" on its SmtpStack.`,
      })),
} satisfies Record<string, LintRule>;

/**
 * Whether a Postfix service has the structure of an SmtpStack, the only class with a `healthCheck` input: the service
 * is a systemd unit, and its group, if any, begins with the IPaddr2 address, or with a spool and that address.
 */
function fitsSmtpStack(evidence: LintEvidence, { service, addresses: [address] }: PostfixStack): boolean {
  const group = evidence.cib.groups.get(service.group ?? "");
  const beginsWithSpool = group?.members[0] === spoolOfService(evidence, service)?.id;
  return (
    service.agent.startsWith("systemd:") &&
    address?.agent === "ocf:heartbeat:IPaddr2" &&
    (!group || (group.members[beginsWithSpool ? 1 : 0] === address.id && !group.parent))
  );
}

/**
 * Returns the longest time that the health check of a service takes to detect a failure, in milliseconds. Returns
 * undefined if the service has no enabled health check.
 */
export function healthCheckDetectionMs({ cib }: LintEvidence, service: Primitive): number | undefined {
  const check = healthCheckOf(cib, service.id);
  const monitor = check && findMonitor(check);
  if (!check || !monitor) return undefined;
  const clone = cib.clones.get(check.parent?.id ?? "");
  if (isDisabled(check) || (clone && isDisabled(clone))) return undefined;
  const { timeout = healthCheckDefaults.timeout, failures = healthCheckDefaults.failures } = check.options;
  // All retries run within one monitor operation, so the interval counts only once.
  return (parseDuration(monitor.interval) ?? 0) + Number(failures) * (parseDuration(timeout) ?? 0);
}
