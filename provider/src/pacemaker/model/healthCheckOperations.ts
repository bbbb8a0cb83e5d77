/** The operations that an SmtpStack declares for its health check. */
import { agentOperations, type AgentOperations } from "./agentOperations";
import { parseDuration } from "./duration";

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
