/** The detection time of a health check, for the rules on outages. */
import type { Primitive } from "../../../pacemaker/model/cib";
import { parseDuration } from "../../../pacemaker/model/duration";
import { healthCheckDefaults, healthCheckOf } from "../../../pacemaker/model/healthCheck";
import { isDisabled } from "../../../pacemaker/marks/staged";
import type { LintEvidence } from "../evidence";
import { findMonitor } from "../../../pacemaker/plan/monitors";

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
