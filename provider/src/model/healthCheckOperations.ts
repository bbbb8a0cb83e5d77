/** The operations that an SmtpStack declares for its health check. */
import { parseDuration } from "./duration";

export interface CheckTimes {
  readonly interval: string;
  /** In seconds. */
  readonly timeout: number;
  readonly failures: number;
}

/** The explicit on-fail values keep operation defaults, and a failed stop, from fencing a node because of the check. */
export function checkOperations(times: CheckTimes) {
  return {
    monitor: {
      interval: times.interval,
      timeout: monitorTimeout(times),
      "on-fail": "restart",
    },
    start: { "on-fail": "restart" },
    stop: { "on-fail": "ignore" },
  } as const;
}

/**
 * The timeout of the check's monitor operation. One operation holds up to `failures` dialogues, each of which waits at most
 * five times, and then waits for the results of the other nodes.
 */
function monitorTimeout({ interval, timeout, failures }: CheckTimes): string {
  const forSlowNodes = 90;
  const forOtherNodes = parseDuration(interval)! / 1000 + timeout;
  return `${failures * 5 * timeout + forOtherNodes + forSlowNodes}s`;
}
