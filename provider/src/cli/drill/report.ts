/** Defines the report of a drill and formats it as text and JSON. */
import { formatTable } from "../format/table";
import type { ClientOutages, Outage } from "./outage";
import type { Phase } from "./phases";
import { PacemakerError } from "../../common/errors";

/** The faults that a drill can inject: the values of `--kind`. */
export const drillKinds = ["standby", "kill", "hang", "stop-node", "cut", "fence"] as const;
export type DrillKind = (typeof drillKinds)[number];

/** Whether the fault affects only the service. The other faults take the whole node out of service. */
export function isServiceFault(kind: DrillKind): boolean {
  return kind === "kill" || kind === "hang";
}

/** @param target the id of the group or the address, once that is known */
export function refusedDrill(kind: DrillKind, reason: string, target?: string): PacemakerError {
  const subject = target === undefined ? "" : `${target}: `;
  return new PacemakerError("conflict", `${subject}cannot run the drill "${kind}": ${reason}. Nothing was done.`);
}

/** The settings of a stack's `healthCheck`. */
export interface HangDetectionSettings {
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly failures: number;
  readonly isHot: boolean;
}

/**
 * Returns the longest time until the health check acts on a hang: one monitor interval plus the timeout of each
 * attempt. In hot standby it also waits, from the end of the first attempt, for the next monitor on another node.
 */
export function hangDetectionMs(check: HangDetectionSettings): number {
  const { intervalMs, timeoutMs, failures, isHot } = check;
  const laterAttemptsMs = (failures - 1) * timeoutMs;
  return intervalMs + timeoutMs + Math.max(laterAttemptsMs, isHot ? intervalMs : 0);
}

/** The outcome of the test messages that were sent during a drill. */
export interface MailReport {
  readonly sent: number;
  /** The messages that the server accepted. These must not be lost. */
  readonly accepted: number;
  readonly refused: number;
  /** The messages whose session broke before the reply. A real client would send them again. */
  readonly unanswered: number;
  /** The number of accepted messages that are still queued, by node. */
  readonly queued: Readonly<Record<string, number>>;
  /** The number of accepted messages that are in none of the queues that could be read. */
  readonly delivered: number;
  /** The hosts whose queue could not be read. */
  readonly unread: readonly string[];
}

/** What the boot ids of the nodes show after a fencing. */
export interface FencingReport {
  /** The node that was fenced. */
  readonly node: string;
  readonly restarted: readonly string[];
  readonly unchanged: readonly string[];
  /** The nodes that did not answer within the time limit. */
  readonly silent: readonly string[];
}

/** Whether the fenced machine has restarted, and no other. */
export const isFencingProven = ({ node, restarted, silent }: FencingReport): boolean =>
  restarted.length === 1 && restarted[0] === node && silent.length === 0;

export interface DrillReport extends ClientOutages {
  readonly kind: DrillKind;
  readonly target: string;
  readonly address: string;
  readonly port: number;
  /** Whether the client has waited for an SMTP greeting. */
  readonly greets: boolean;
  /** The node that ran the target before the fault. */
  readonly from: string;
  /** The node that served clients after the fault. */
  readonly to: string;
  /** When the fault was injected, in milliseconds since the epoch. */
  readonly fault: number;
  /** Set to the cause if the client was not served at the end of the drill, or its mail would have been refused. */
  readonly downAtEnd?: string | undefined;
  /** The messages of the errors, if the drill has failed after it began to inject the fault. */
  readonly errors?: readonly string[];
  /**
   * Set to the time limit if a hang caused no failover within it. The outage then lasted until the drill reverted the
   * fault.
   */
  readonly noFailoverWithinMs?: number;
  /** Set to the cause if the node greeted clients after the failover, but would not have accepted their mail. */
  readonly refusesMail?: string | undefined;
  /** The phases of `failoverOutage`. */
  readonly phases: readonly Phase[];
  readonly probes: number;
  readonly failedProbes: number;
  readonly sessionsReset: number;
  /** How many connection attempts were refused with a TCP reset. The drill makes 50 attempts per second. */
  readonly connectionsRefused: number;
  /** The longest time that a client which does not give up has waited for its answer, or for its failure. */
  readonly longestWaitMs: number;
  readonly mail?: MailReport | undefined;
  readonly fencing?: FencingReport;
  /** The settings of this cluster that limit how long it takes to detect each kind of fault. */
  readonly bounds: {
    readonly monitorIntervalMs?: number | undefined;
    readonly tokenMs?: number | undefined;
    readonly consensusMs?: number | undefined;
    /** Whether systemd knows the service's main process, and therefore notices when it exits. */
    readonly hasMainProcess?: boolean | undefined;
    /** Whether systemd notifies Pacemaker when the main process exits. */
    readonly reportsCrashes?: boolean | undefined;
    /** The settings of the health check, if one runs on the node. */
    readonly healthCheck?: HangDetectionSettings | undefined;
  };
}

export const outageDurationMs = (outage: Outage | undefined): number =>
  outage ? Math.round(outage.to - outage.from) : 0;

export const totalOutageMs = (gaps: readonly Outage[]): number =>
  gaps.reduce((sum, gap) => sum + outageDurationMs(gap), 0);

/** Whether the drill has shown what it was meant to show, and has left the service running. */
export const hasDrillPassed = ({ downAtEnd, errors, fencing, noFailoverWithinMs, refusesMail }: DrillReport): boolean =>
  [downAtEnd, errors, noFailoverWithinMs, refusesMail].every((finding) => finding === undefined) &&
  (!fencing || isFencingProven(fencing));

/** Returns the report for `--json`. Durations are in milliseconds, and the beginnings are relative to the fault. */
export function drillReportToJson(report: DrillReport): object {
  const { downAtEnd, fault, gaps, outage, failoverOutage, onReturn, phases, ...others } = report;
  return {
    ...(downAtEnd !== undefined && { downAtEnd }),
    ...others,
    fault: new Date(fault).toISOString(),
    outageMs: outageDurationMs(outage),
    ...(outage && { outageBeganMs: Math.round(outage.from - fault) }),
    totalOutageMs: totalOutageMs(gaps),
    gaps: gaps.map((gap) => ({ beganMs: Math.round(gap.from - fault), durationMs: outageDurationMs(gap) })),
    failoverOutageMs: outageDurationMs(failoverOutage),
    onReturnMs: outageDurationMs(onReturn),
    phases: Object.fromEntries(phases.map(({ name, from, to }) => [name, Math.round((to - from) * 1000)])),
  };
}

export const formatSeconds = (durationMs: number): string => `${(durationMs / 1000).toFixed(2)} s`;

/** The words with which a report begins if the service is down at the end of the drill. */
export const downHeading = ({ greets }: DrillReport): string => (greets ? "MAIL IS DOWN" : "THE SERVICE IS DOWN");

/** Describes between which nodes the stack moved, or that it did not fail over, for the title of a report. */
export function describeFailover(report: DrillReport): string {
  const { from, to, noFailoverWithinMs, fencing } = report;
  if (fencing && !isFencingProven(fencing)) return `on ${from}: the fencing of ${fencing.node} is not proven`;
  if (report.errors) return `${from === to ? `on ${from}` : `from ${from} to ${to}`}: the drill did not finish`;
  if (fencing && from === to) return `stays on ${from}`;
  return noFailoverWithinMs === undefined
    ? `from ${from} to ${to}`
    : `on ${from}: no failover within ${noFailoverWithinMs / 1000} s`;
}

/** Formats the report as a title and a table for the terminal. */
export function formatDrillReport(report: DrillReport): string {
  const { kind, target, address, port, mail } = report;
  const rows = [
    ...outageRows(report),
    ...report.phases.map(({ name, from: begin, to: end }) => [`  ${name}`, formatSeconds((end - begin) * 1000)]),
    ...(report.refusesMail === undefined ? [] : [["mail is still refused", report.refusesMail]]),
    ["outage after reverting the fault", formatSeconds(outageDurationMs(report.onReturn))],
    ["connections refused", String(report.connectionsRefused)],
    ["sessions reset", String(report.sessionsReset)],
    ["longest wait of a client", formatSeconds(report.longestWaitMs)],
    ...(mail ? mailRows(mail) : []),
    ...(report.fencing ? fencingRows(report.fencing) : detectionRows(report)),
  ];
  return (
    (report.downAtEnd === undefined ? "" : `${downHeading(report)}: ${report.downAtEnd}\n`) +
    `${kind}: ${target} (${address}:${port}) ${describeFailover(report)}\n` +
    formatTable(["", ""], rows).split("\n").slice(1).join("\n")
  );
}

/** How many gaps the table lists one by one. */
const maxListedGaps = 10;

/** Returns the rows above the phases. The last of them is the outage that the phases divide. */
function outageRows({ fault, gaps, outage, failoverOutage }: DrillReport): string[][] {
  const label = "outage seen by the client";
  const secondsOf = (one: Outage | undefined): string => formatSeconds(outageDurationMs(one));
  const failoverRow = ["outage before reverting the fault", secondsOf(failoverOutage)];
  if (gaps.length <= 1) {
    const isOnReturn = gaps.length === 1 && outage?.from !== failoverOutage?.from;
    return [[label, secondsOf(outage)], ...(isOnReturn ? [failoverRow] : [])];
  }
  const shorter = [...gaps].sort((a, b) => outageDurationMs(b) - outageDurationMs(a)).slice(maxListedGaps);
  return [
    [label, `${formatSeconds(totalOutageMs(gaps))} in ${gaps.length} gaps, the longest ${secondsOf(outage)}`],
    ...gaps
      .filter((gap) => !shorter.includes(gap))
      .map((gap) => [`  ${formatSeconds(Math.max(0, gap.from - fault))} after the fault`, secondsOf(gap)]),
    ...(shorter.length > 0 ? [[`  in ${shorter.length} more`, formatSeconds(totalOutageMs(shorter))]] : []),
    failoverRow,
  ];
}

function fencingRows(fencing: FencingReport): string[][] {
  const { node, restarted, unchanged, silent } = fencing;
  const advice = unchanged.includes(node)
    ? `correct the address or the plug of ${node}, and reboot ${node}: Pacemaker takes it for fenced`
    : "check the addresses, plugs and consoles of these machines. A slow boot needs more --seconds";
  return [
    ["fenced", node],
    ["restarted (new boot id)", restarted.join(", ") || "none"],
    ["kept running", unchanged.join(", ") || "none"],
    ...(silent.length > 0 ? [["no answer", silent.join(", ")]] : []),
    ...(isFencingProven(fencing) ? [] : [["what to do", advice]]),
  ];
}

function mailRows(mail: MailReport): string[][] {
  return [
    [
      "mail",
      `${mail.sent} sent, ${mail.accepted} accepted, ${mail.refused} refused, ${mail.unanswered} without an answer`,
    ],
    [
      "  delivered or in transit",
      mail.unread.length === 0
        ? String(mail.delivered)
        : `${mail.delivered}, or in the queue of ${mail.unread.join(", ")}, which could not be read`,
    ],
    ...Object.entries(mail.queued).map(([node, count]) => [`  in the queue of ${node}`, String(count)]),
  ];
}

/** Returns the table rows that say how soon the fault is detected, and which setting controls that time. */
function detectionRows({ kind, bounds }: DrillReport): string[][] {
  if (kind === "fence") return [];
  if (kind === "hang") return [hangDetectionRow(bounds.healthCheck)];
  if (kind === "kill" && bounds.reportsCrashes)
    return [["detected", "at once: systemd reports the crash to Pacemaker"]];
  if (kind === "kill")
    return bounds.monitorIntervalMs === undefined
      ? []
      : [
          ["detected within", `${formatSeconds(bounds.monitorIntervalMs)}: the monitor's interval (monitorInterval)`],
          ...(bounds.hasMainProcess === false
            ? [
                [
                  "  once systemd sees it",
                  "when the last of its processes has exited: systemd does not know the unit's main process (healthCheck or reportCrashes corrects that, see docs/internals/health-check.md#a-killed-master-on-debian-12)",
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
            `${formatSeconds(bounds.tokenMs + (bounds.consensusMs ?? 0))}: corosync's token and consensus (pcs cluster config update totem token=MS)`,
          ],
        ];
  return [["detected", "at once: the cluster is notified directly"]];
}

function hangDetectionRow(check: HangDetectionSettings | undefined): string[] {
  if (!check)
    return [
      "detected",
      "not by Pacemaker: systemd counts a hung service as active, and no health check runs (healthCheck)",
    ];
  const { intervalMs, timeoutMs, failures } = check;
  return [
    "detected within",
    `${formatSeconds(hangDetectionMs(check))}: the health check (healthCheck: interval ${intervalMs / 1000} s, ` +
      `timeout ${timeoutMs / 1000} s, failures ${failures})`,
  ];
}
