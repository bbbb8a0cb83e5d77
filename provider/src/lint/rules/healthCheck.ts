/** The `healthCheck` of an SmtpStack: where it is missing, and what it does for the other rules. */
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

/** Only an SmtpStack has the input. Its service is a systemd unit, and its group begins with the address. */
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

/** How long the health check of a service may take to notice a failure, in milliseconds; undefined if no enabled check watches it. */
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
  // The retries follow one another within one monitor operation, so the interval counts once.
  return (
    (parseDuration(monitor.interval) ?? 0) +
    Number(failures) * (parseDuration(timeout) ?? 0)
  );
}
