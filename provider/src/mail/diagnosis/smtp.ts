/** Diagnoses what Pacemaker's status does not show about Postfix: whether it takes mail, and its health check. */
import type { SmtpProbe } from "../intake/intake";
import type { UnmanagedService } from "../service/unmanaged";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { healthBanDiagnostic } from "../../inspect/diagnosis/causes/location";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { healthCheckOf, isHealthCheck, standingOf } from "../../pacemaker/model/healthCheck";
import type { Cib } from "../../pacemaker/model/cib";
import { fullUnitName, systemdUnitOf } from "../../pacemaker/model/unit";
import { checksIntake } from "../../pacemaker/plan/operations";
import type { ReportedIntakeDefect } from "../intake/model/intake";
import { quoteArgv } from "../../common/quote";
import type { MailDiagnostic } from "./diagnostic";
import { commandRemedy } from "../../common/finding";

/** The latest result that a health check has published on a node, as a node attribute. */
export interface HealthVerdict {
  /** The ID of the health check resource. */
  readonly check: string;
  /** The ID of the checked service. */
  readonly service: string;
  readonly node: string;
  /** "passed", "suspected", "failing", "failed" or "banned", unless something else has set the node attribute. */
  readonly result: string;
  /** Why the node fails or is doubted, in the words of the check. */
  readonly reason?: string;
}

/** Returns the latest result of each health check on each online node. */
export function readHealthVerdicts({ cib, evidence }: ClusterInspection): HealthVerdict[] {
  const online = new Set(evidence.simulated.nodes.filter((node) => node.online).map(({ name }) => name));
  return [...cib.primitives.values()].filter(isHealthCheck).flatMap(({ id: check, options: { service = "" } }) =>
    evidence.placement.nodes.flatMap(({ name: node, attributes }) => {
      const result = attributes.get(check)?.value;
      const { reason } = standingOf(evidence.placement, check, node);
      return result !== undefined && online.has(node)
        ? [{ check, service, node, result, ...(reason && { reason }) }]
        : [];
    }),
  );
}

/**
 * Returns the remarks about health checks: one for each ban, with the command that lifts it, and one for each check
 * that is "failing" or has "failed", listing the nodes.
 */
export function diagnoseHealthChecks(
  inspection: ClusterInspection,
  verdicts: readonly HealthVerdict[],
): MailDiagnostic[] {
  return verdicts.flatMap(({ check, service, node, result }): MailDiagnostic[] => {
    if (result === "banned") {
      const { address = service } = inspection.cib.primitives.get(check)!.options;
      return [healthBanDiagnostic(inspection.evidence, address, check, node)];
    }
    const nodes = verdicts
      .filter((verdict) => verdict.check === check && verdict.result === result)
      .map((verdict) => verdict.node);
    if (node !== nodes[0]) return [];
    const consequence =
      result === "failing"
        ? `is failing on ${joinWithAnd(nodes)}: if that continues, the address moves to a node where ${service} answers`
        : result === "failed"
          ? `has failed on ${joinWithAnd(nodes)}, and no other node is better: ${service} stays where it is`
          : undefined;
    return consequence === undefined
      ? []
      : [{ code: "health-check-result", subject: check, nodes, text: `the health check ${check} ${consequence}` }];
  });
}

/** Returns the reason of each node that is neither sound nor banned. The remark about a ban has its reason already. */
export function diagnoseStandings(verdicts: readonly HealthVerdict[]): MailDiagnostic[] {
  return verdicts
    .filter(({ result, reason }) => reason !== undefined && result !== "banned")
    .map(({ check, node, reason }) => ({
      code: "health-check-standing",
      subject: check,
      nodes: [node],
      text: `the health check ${check} does not count ${node} as sound (${reason})`,
    }));
}

const refusingDefects = ({ defects = [] }: SmtpProbe): ReportedIntakeDefect[] =>
  defects.filter(({ refuses }) => refuses);

/** Says where mail is not accepted, and why. Returns undefined if the probe shows no fault. */
export function describeSmtpFault(probe: SmtpProbe): string | undefined {
  const symptom = describeSymptom(probe);
  if (symptom === undefined) return undefined;
  const viewpoint = probe.from === probe.node ? "" : ` (seen from ${probe.from})`;
  return probe.outcome === "refusing"
    ? `${symptom}${viewpoint}, so ${probe.node} refuses mail at ${probe.address}`
    : `Postfix does not answer at ${formatEndpoint(probe)}${viewpoint}: ${symptom}`;
}

/** Diagnoses a Postfix stack that does not take mail. Returns undefined if the probe shows no fault. */
export function diagnoseSmtpFault({ cib }: { readonly cib: Cib }, probe: SmtpProbe): MailDiagnostic | undefined {
  const fault = describeSmtpFault(probe);
  if (fault === undefined) return undefined;
  // This side's Pacemaker can restart nothing on that machine.
  if (probe.isOutside) return { code: "smtp-fault", ...identifyProbe(probe), text: fault };
  const check = healthCheckOf(cib, probe.service);
  const [isNoticed, input] =
    probe.outcome === "refusing"
      ? [checksIntake(check), "healthCheck.acceptsMail"]
      : [check !== undefined, "healthCheck"];
  const { advice, command } = adviseOn(cib, probe);
  return {
    code: "smtp-fault",
    ...identifyProbe(probe),
    text: `${fault}. ${advice}${isNoticed ? "" : `. Pacemaker notices this only with the input ${input}`}`,
    remedy: commandRemedy(command, ""),
  };
}

/** Advises on the first defect. The queue comes first, because a server may fail for its sake. */
function adviseOn(cib: Cib, probe: SmtpProbe): { advice: string; command: string } {
  const { service, node } = probe;
  const [defect] = refusingDefects(probe);
  const readLog = "journalctl -e SYSLOG_FACILITY=2";
  if (defect?.part === "port")
    return { advice: `Compare master.cf on ${node} with listeningPorts`, command: "postconf -M" };
  if (defect?.problem === "configuration" || defect?.problem === "clients")
    return { advice: `Postfix's log on ${node} has the details`, command: readLog };
  if (!defect || defect.part === "Postfix")
    return {
      advice: `Read ${defect ? "Postfix's" : "its"} log on ${node} (${readLog}), and restart it`,
      command: restartCommand(cib, service, node),
    };
  const { part, name, problem, unit } = defect;
  if (part === "queue")
    return problem === "full"
      ? { advice: `Free space or inodes on ${node}`, command: quoteArgv(["df", "-h", "--output", name]) }
      : { advice: `Look for the cause in the kernel's log on ${node}`, command: "journalctl -e -k" };
  if (unit === null) return { advice: `Bring it back. Postfix's log on ${node} may say more`, command: readLog };
  const resource = [...cib.primitives.values()].find((one) => fullUnitName(systemdUnitOf(one) ?? "") === unit);
  return {
    advice: `Read its log on ${node} (${quoteArgv(["journalctl", "-e", "-u", unit])}), and restart it`,
    command: resource ? restartCommand(cib, resource.id, node) : quoteArgv(["systemctl", "restart", unit]),
  };
}

/** Without the name of the node, pcs would restart all instances of a clone at once. */
export function restartCommand(cib: Cib, id: string, node: string): string {
  const { parent, group = "" } = cib.primitives.get(id) ?? {};
  const clone = parent ?? cib.groups.get(group)?.parent;
  return `pcs resource restart ${clone ? `${clone.id} ${node}` : id}`;
}

/** Returns the remark about a passive node that would not take mail after a failover. */
export function diagnoseUnfitStandby(probe: SmtpProbe): MailDiagnostic[] {
  const symptom = describeSymptom(probe);
  if (symptom === undefined) return [];
  const text = `${probe.service} would not take mail on ${probe.node}: ${symptom}`;
  return [{ code: "smtp-remark", ...identifyProbe(probe), text }];
}

/** Returns the remark about a Postfix or a required unit that runs on a node where Pacemaker has not started it. */
export function diagnoseUnmanagedService({
  service,
  requiredUnit,
  node,
  stopCommand,
}: UnmanagedService): MailDiagnostic {
  const risk = requiredUnit
    ? `A probe or a failover to that node can interrupt ${service}, and Postfix with it`
    : `It may send mail without its milters, and a probe or a failover to that node can interrupt ${service}`;
  return {
    code: "smtp-remark",
    subject: service,
    nodes: [node],
    details: ["unmanaged"],
    text: `${requiredUnit ?? "Postfix"} runs on ${node}, but Pacemaker has not started it there. ${risk}. Stop it on ${node}`,
    remedy: commandRemedy(stopCommand, ""),
  };
}

/** Returns the fields that distinguish the diagnostic of this probe from those of other probes. */
function identifyProbe(probe: SmtpProbe): Pick<MailDiagnostic, "subject" | "nodes" | "details"> {
  return { subject: probe.service, nodes: [probe.node], details: [formatEndpoint(probe), probe.outcome] };
}

/** Describes the fault that the probe shows. Returns undefined if its outcome is not a fault. */
export function describeSymptom(probe: SmtpProbe): string | undefined {
  switch (probe.outcome) {
    case "refusing":
      return refusingDefects(probe)
        .map(({ text }) => text)
        .join("; ");
    case "suspended":
      return "a signal has stopped its master process";
    case "silent":
      return `no greeting within ${probe.seconds} s`;
    case "closed":
      return "it closes the connection without a greeting";
    case "unreachable":
      return `no connection (${probe.error})`;
    default:
      return undefined;
  }
}

/** Returns a remark if the probe's outcome is notable but not a fault, for example if Postfix is busy. */
export function collectSmtpRemarks(probe: SmtpProbe): MailDiagnostic[] {
  const text = describeNotableOutcome(probe);
  const tolerated = (probe.defects ?? [])
    .filter(({ refuses }) => !refuses)
    .map((defect) => describeTolerated(probe, defect));
  return [
    ...(text === undefined ? [] : [{ code: "smtp-remark", ...identifyProbe(probe), text } as const]),
    ...tolerated,
  ];
}

/** Says how clients suffer from a Postfix that has not failed. */
export function describeSmtpWarnings(probe: SmtpProbe): string[] {
  const defects = (probe.defects ?? []).filter(({ warns }) => warns);
  return [
    ...(probe.outcome === "busy" ? [describeNotableOutcome(probe)!] : []),
    ...defects.map((defect) => describeTolerated(probe, defect).text),
  ];
}

function describeTolerated(
  { service, node }: SmtpProbe,
  { name, problem, text, warns }: ReportedIntakeDefect,
): MailDiagnostic {
  const harmless =
    problem === "untested" ? ": that needs root" : `, but that does not keep ${service} from taking mail`;
  const harm = problem === "busy" ? `, and new clients of ${service} wait` : `, so ${service} turns some clients away`;
  const consequence = warns ? harm : harmless;
  return {
    code: "smtp-remark",
    subject: service,
    nodes: [node],
    details: [name],
    text: `on ${node}, ${text}${consequence}`,
  };
}

function describeNotableOutcome(probe: SmtpProbe): string | undefined {
  const { service, address, node, from } = probe;
  switch (probe.outcome) {
    case "busy":
      return `${service} is busy on ${node}: all ${probe.limit} smtpd processes of ${formatEndpoint(probe)} have a session, and new clients wait`;
    case "declined":
      return `${service} greets at ${formatEndpoint(probe)} with "${probe.reply}"`;
    case "not configured":
      return `${service} does not accept mail at ${address}: Postfix's configuration on ${from} has no SMTP service there`;
    case "unknown":
      return `whether ${service} answers at ${address} could not be checked from ${from}: ${probe.error}`;
    default:
      return undefined;
  }
}

/** Formats the probed address and port, with an IPv6 address in brackets. */
function formatEndpoint(probe: SmtpProbe): string {
  const { address } = probe;
  if (!("port" in probe)) return address;
  return `${address.includes(":") ? `[${address}]` : address}:${probe.port}`;
}
