import { table } from "../format/table";
import type { Outage } from "./outage";
import type { Phase } from "./phases";

export const kinds = ["standby", "kill", "hang", "stop-node", "cut"] as const;
export type Kind = (typeof kinds)[number];

/** Whether the fault hits the service alone. All other kinds take the whole node away. */
export function isServiceFault(kind: Kind): boolean {
  return kind === "kill" || kind === "hang";
}

/** The settings of a stack's `healthCheck`. */
export interface CheckSettings {
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly failures: number;
  readonly isHot: boolean;
}

/**
 * The longest time that the check waits before it acts on a hang: for its next monitor, and then for each attempt. In hot standby
 * it also waits, from the end of the first attempt, for the next monitor of another node.
 */
export function hangDetectionMs(check: CheckSettings): number {
  const { intervalMs, timeoutMs, failures, isHot } = check;
  const laterAttempts = (failures - 1) * timeoutMs;
  return (
    intervalMs + timeoutMs + Math.max(laterAttempts, isHot ? intervalMs : 0)
  );
}

/** What became of the messages that were sent during a drill. */
export interface MailReport {
  readonly sent: number;
  /** The server has taken them on: these must not be lost. */
  readonly accepted: number;
  readonly refused: number;
  /** The session broke before an answer: a client sends such a message again. */
  readonly unanswered: number;
  /** Of those accepted, by node: what lies in its queue. */
  readonly queued: Readonly<Record<string, number>>;
  /** Of those accepted: what lies in no queue any more, of those that could be read. */
  readonly delivered: number;
  /** The hosts whose queue could not be read. */
  readonly unread: readonly string[];
}

export interface DrillReport {
  readonly kind: Kind;
  readonly target: string;
  readonly address: string;
  readonly port: number;
  readonly from: string;
  readonly to: string;
  /** Milliseconds since the epoch. */
  readonly fault: number;
  readonly outage?: Outage | undefined;
  /** Set if nothing ended a hang for this long. The outage then lasted until the drill took the fault back. */
  readonly noFailoverWithinMs?: number;
  /** The longest pause after it was put back. */
  readonly onReturn?: Outage | undefined;
  readonly phases: readonly Phase[];
  readonly probes: number;
  readonly failedProbes: number;
  readonly sessionsReset: number;
  readonly mail?: MailReport | undefined;
  /** What bounds each kind, as it is set on this cluster, in milliseconds. */
  readonly bounds: {
    readonly monitorIntervalMs?: number | undefined;
    readonly tokenMs?: number | undefined;
    readonly consensusMs?: number | undefined;
    /** Whether systemd knows the service's main process, and so sees it end. */
    readonly hasMainProcess?: boolean | undefined;
    /** Whether systemd tells Pacemaker when that process ends. */
    readonly reportsCrashes?: boolean | undefined;
    /** Of a health check that runs on the node. */
    readonly healthCheck?: CheckSettings | undefined;
  };
}

export const milliseconds = (outage: Outage | undefined): number =>
  outage ? Math.round(outage.to - outage.from) : 0;

/** The report for programs: times in milliseconds; `outageBeganMs` is that after the fault. */
export function asJson(report: DrillReport): object {
  const { fault, outage, onReturn, phases, ...others } = report;
  return {
    ...others,
    fault: new Date(fault).toISOString(),
    outageMs: milliseconds(outage),
    ...(outage && { outageBeganMs: Math.round(outage.from - fault) }),
    onReturnMs: milliseconds(onReturn),
    phases: Object.fromEntries(
      phases.map(({ name, from, to }) => [
        name,
        Math.round((to - from) * 1000),
      ]),
    ),
  };
}

const seconds = (value: number): string => `${(value / 1000).toFixed(2)} s`;

/** Where the stack went, for the title of a report. */
export function describeMove(report: DrillReport): string {
  const { from, to, noFailoverWithinMs } = report;
  return noFailoverWithinMs === undefined
    ? `from ${from} to ${to}`
    : `on ${from}: no failover within ${noFailoverWithinMs / 1000} s`;
}

/** The report for a person. */
export function asText(report: DrillReport): string {
  const { kind, target, address, port, mail } = report;
  const rows = [
    ["outage, as a client saw it", seconds(milliseconds(report.outage))],
    ...report.phases.map(({ name, from: begin, to: end }) => [
      `  ${name}`,
      seconds((end - begin) * 1000),
    ]),
    ["after it was put back", seconds(milliseconds(report.onReturn))],
    ["sessions reset", String(report.sessionsReset)],
    ...(mail ? mailRows(mail) : []),
    ...boundRows(report),
  ];
  return (
    `${kind}: ${target} (${address}:${port}) ${describeMove(report)}\n` +
    table(["", ""], rows).split("\n").slice(1).join("\n")
  );
}

function mailRows(mail: MailReport): string[][] {
  return [
    [
      "mail",
      `${mail.sent} sent, ${mail.accepted} accepted, ${mail.refused} refused, ${mail.unanswered} without an answer`,
    ],
    [
      "  delivered, or on its way",
      mail.unread.length === 0
        ? String(mail.delivered)
        : `${mail.delivered}, or in the queue of ${mail.unread.join(", ")}, which could not be read`,
    ],
    ...Object.entries(mail.queued).map(([node, count]) => [
      `  in the queue of ${node}`,
      String(count),
    ]),
  ];
}

/** Which setting bounds the detection, and where it is set. */
function boundRows({ kind, bounds }: DrillReport): string[][] {
  if (kind === "hang") return [hangRow(bounds.healthCheck)];
  if (kind === "kill" && bounds.reportsCrashes)
    return [["detected", "at once: systemd reports the crash to Pacemaker"]];
  if (kind === "kill")
    return bounds.monitorIntervalMs === undefined
      ? []
      : [
          [
            "detected within",
            `${seconds(bounds.monitorIntervalMs)}: the monitor's interval (monitorInterval)`,
          ],
          ...(bounds.hasMainProcess === false
            ? [
                [
                  "  once systemd sees it",
                  "when the last of its processes has ended: the unit knows no main process (PIDFile=, see docs/postfix.md)",
                ],
              ]
            : []),
        ];
  if (kind === "cut")
    return bounds.tokenMs === undefined
      ? []
      : [
          [
            "detected within",
            `${seconds(bounds.tokenMs + (bounds.consensusMs ?? 0))}: corosync's token and consensus (pcs cluster config update totem token=MS)`,
          ],
        ];
  return [["detected", "at once: the cluster itself is told"]];
}

function hangRow(check: CheckSettings | undefined): string[] {
  if (!check)
    return [
      "detected",
      "not by Pacemaker: systemd counts a hung service as active, and no health check runs (healthCheck)",
    ];
  const { intervalMs, timeoutMs, failures } = check;
  return [
    "detected within",
    `${seconds(hangDetectionMs(check))}: the health check (healthCheck: interval ${intervalMs / 1000} s, ` +
      `timeout ${timeoutMs / 1000} s, failures ${failures})`,
  ];
}
