/** Splits a failover into timed phases, using the logs of Pacemaker and Postfix. */

/** A log entry of pacemaker-controld about a resource operation. */
export interface LoggedOperation {
  /** The time of the entry, in seconds since the epoch. */
  readonly at: number;
  readonly node: string;
  readonly resource: string;
  /** The operation's name, such as "start", "stop" or "monitor". */
  readonly task: string;
  /** Whether the entry records the request of the operation ("asked") or its result ("done"). */
  readonly stage: "asked" | "done";
}

export interface FailoverLog {
  readonly operations: readonly LoggedOperation[];
  /** The time and node of each "daemon started" entry of a Postfix master process. */
  readonly daemons: readonly { readonly at: number; readonly node: string }[];
}

/**
 * Parses the `journalctl --output=short-unix` lines of pacemaker-controld and postfix/master. Pacemaker 2.0 to 3.0 use
 * the same wording: "Requesting local execution of stop operation for X on N" and "Result of stop operation for X on N:
 * ok".
 */
export function parseFailoverLog(text: string): FailoverLog {
  const operations: LoggedOperation[] = [];
  const daemons: { at: number; node: string }[] = [];
  for (const line of text.split("\n")) {
    const [, time = "", node = "", message = ""] = /^(\d+\.\d+) (\S+) (.*)$/.exec(line) ?? [];
    const at = Number(time);
    if (/ daemon started /.test(message) && !/-drain(-\S+)?$/.test(message)) daemons.push({ at, node });
    const [, entryType, task = "", resource = "", operationNode = ""] =
      /(Requesting local execution|Result) of (\w+) operation for (\S+) on ([^\s:]+)/.exec(message) ?? [];
    if (entryType)
      operations.push({
        at,
        node: operationNode,
        resource,
        task,
        stage: entryType === "Result" ? "done" : "asked",
      });
  }
  const byTime = (a: { at: number }, b: { at: number }): number => a.at - b.at;
  return { operations: operations.sort(byTime), daemons: daemons.sort(byTime) };
}

export const phaseNames = ["detect", "stop", "address", "start", "banner"] as const;

export interface Phase {
  readonly name: (typeof phaseNames)[number];
  /** The start of the phase. Both `from` and `to` are in seconds since the epoch. */
  readonly from: number;
  readonly to: number;
}

export interface Failover {
  /** When the fault was injected, in seconds since the epoch. */
  readonly fault: number;
  /** When a client was served again, in seconds since the epoch. */
  readonly served: number;
  /** The id of the address resource. */
  readonly address: string;
  /** The id of the service resource. Undefined if only the address moves. */
  readonly service?: string | undefined;
  /** The ids of all resources that move with the address. */
  readonly members?: readonly string[];
  readonly history: FailoverLog;
}

/**
 * Splits the time from the fault to the next greeting into phases. A phase that did not occur is omitted; for example,
 * a service that restarts on the same node keeps its address.
 *
 * - `detect` ends when Pacemaker requests the first start or stop.
 * - `stop` ends when the last resource has stopped.
 * - `address` ends when the address is up.
 * - `start` ends when the service's process is running.
 * - `banner` ends when a client is greeted.
 */
export function computeFailoverPhases(failover: Failover): Phase[] {
  const { fault, served, address, service, members = [], history } = failover;
  const operations = history.operations.filter(
    ({ at, resource, task }) =>
      at >= fault &&
      at <= served &&
      [address, service, ...members].includes(resource) &&
      (task === "start" || task === "stop"),
  );
  const lastCompletedAt = (task: string, resource?: string): number | undefined =>
    operations
      .filter((operation) => operation.stage === "done" && operation.task === task)
      .filter((operation) => resource === undefined || operation.resource === resource)
      .at(-1)?.at;
  const serviceStartedAt =
    history.daemons.filter(({ at }) => at >= fault && at <= served).at(-1)?.at ?? lastCompletedAt("start", service);
  const phaseEnds: [Phase["name"], number | undefined][] = [
    ["detect", operations.find(({ stage }) => stage === "asked")?.at],
    ["stop", lastCompletedAt("stop")],
    ["address", lastCompletedAt("start", address)],
    ["start", serviceStartedAt],
    ["banner", served],
  ];
  const phases: Phase[] = [];
  let from = fault;
  for (const [name, to] of phaseEnds) {
    if (to === undefined || to <= from) continue;
    phases.push({ name, from, to });
    from = to;
  }
  return phases;
}
