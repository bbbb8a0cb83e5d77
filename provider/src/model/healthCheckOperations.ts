/** The operations that an SmtpStack declares for its health check. */
import { parseDuration } from "./duration";

export interface HealthCheckTiming {
  readonly interval: string;
  /** The timeout of each wait in an SMTP dialogue, in seconds. */
  readonly timeout: number;
  readonly failures: number;
}

/**
 * Returns the operations of a health check primitive. They set `on-fail` explicitly, so that neither the operation
 * defaults nor a failed stop can fence a node because of the check.
 */
export function healthCheckOperations(timing: HealthCheckTiming) {
  return {
    monitor: { interval: timing.interval, timeout: monitorTimeout(timing), "on-fail": "restart" },
    start: { "on-fail": "restart" },
    stop: { "on-fail": "ignore" },
  } as const;
}

/**
 * Returns the timeout of the health check's monitor operation. One monitor runs up to `failures` SMTP dialogues, each
 * with at most five waits, and then waits for the results of the other nodes.
 */
function monitorTimeout({ interval, timeout, failures }: HealthCheckTiming): string {
  const slowNodeMarginSeconds = 90;
  const otherNodesWaitSeconds = parseDuration(interval)! / 1000 + timeout;
  return `${failures * 5 * timeout + otherNodesWaitSeconds + slowNodeMarginSeconds}s`;
}
