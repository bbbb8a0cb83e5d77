/** Diagnoses what Pacemaker's status does not show about Postfix: its SMTP greeting and its health check results. */
import type { SmtpProbe } from "../postfix/remote/greetings";
import type { UnmanagedPostfix } from "../postfix/remote/unmanaged";
import { joinWithAnd } from "./causes/evidence";
import { healthBanDiagnostic } from "./causes/location";
import type { ClusterInspection } from "./inspectCluster";
import { healthCheckOf, isHealthCheck } from "../model/healthCheck";
import { isCloneOrBundle } from "../model/inherited";
import { resourceAndAncestors } from "../model/placement";
import { commandRemedy, type Diagnostic } from "./diagnostic";

/** The latest result that a health check has published on a node, as a node attribute. */
export interface HealthVerdict {
  /** The ID of the health check resource. */
  readonly check: string;
  /** The ID of the checked service. */
  readonly service: string;
  readonly node: string;
  /** A `HealthCheckResult`, unless something else has set the node attribute. */
  readonly result: string;
}

/** Returns the latest result of each health check on each online node. */
export function readHealthVerdicts({ cib, evidence }: ClusterInspection): HealthVerdict[] {
  const online = new Set(evidence.simulated.nodes.filter((node) => node.online).map(({ name }) => name));
  return [...cib.primitives.values()].filter(isHealthCheck).flatMap(({ id: check, options: { service = "" } }) =>
    evidence.placement.nodes.flatMap(({ name: node, attributes }) => {
      const result = attributes.get(check)?.value;
      return result !== undefined && online.has(node) ? [{ check, service, node, result }] : [];
    }),
  );
}

/**
 * Returns the remarks about health checks: one for each ban, with the command that lifts it, and one for each check
 * that is "failing" or has "failed", listing the nodes.
 */
export function diagnoseHealthChecks(inspection: ClusterInspection, verdicts: readonly HealthVerdict[]): Diagnostic[] {
  return verdicts.flatMap(({ check, service, node, result }): Diagnostic[] => {
    if (result === "banned") {
      const { address = service } = inspection.cib.primitives.get(check)!.options;
      return [healthBanDiagnostic(address, check, node)];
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

/** Diagnoses a Postfix that does not answer the SMTP probe. Returns undefined if the probe shows no fault. */
export function diagnoseSmtpFault(inspection: ClusterInspection, probe: SmtpProbe): Diagnostic | undefined {
  const symptom = describeSymptom(probe);
  if (symptom === undefined) return undefined;
  const { service, node, from } = probe;
  const { cib, evidence } = inspection;
  const clone = resourceAndAncestors(evidence.placement, service).find(isCloneOrBundle);
  const viewpoint = from === node ? "" : ` (seen from ${from})`;
  const healthCheckHint = healthCheckOf(cib, service) ? "" : `. Pacemaker notices this only with the input healthCheck`;
  return {
    code: "smtp-fault",
    ...identifyProbe(probe),
    text:
      `Postfix does not answer at ${formatEndpoint(probe)}${viewpoint}: ${symptom}. ` +
      `Read its log on ${node} (journalctl -e SYSLOG_FACILITY=2), and restart it${healthCheckHint}`,
    remedy: commandRemedy(`pcs resource restart ${clone ? `${clone.id} ${node}` : service}`, ""),
  };
}

/** Returns the remark about a Postfix that runs on a node where Pacemaker has not started it. */
export function diagnoseUnmanagedPostfix({ service, node, stopCommand }: UnmanagedPostfix): Diagnostic {
  return {
    code: "smtp-remark",
    subject: service,
    nodes: [node],
    details: ["unmanaged"],
    text:
      `Postfix runs on ${node}, but Pacemaker has not started it there. It may send mail without its milters, and ` +
      `a probe or a failover to that node can interrupt ${service}. Stop it on ${node}`,
    remedy: commandRemedy(stopCommand, ""),
  };
}

/** Returns the fields that distinguish the diagnostic of this probe from those of other probes. */
function identifyProbe(probe: SmtpProbe): Pick<Diagnostic, "subject" | "nodes" | "details"> {
  return { subject: probe.service, nodes: [probe.node], details: [formatEndpoint(probe), probe.outcome] };
}

/** Describes the fault that the probe shows. Returns undefined if its outcome is not a fault. */
function describeSymptom(probe: SmtpProbe): string | undefined {
  switch (probe.outcome) {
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
export function collectSmtpRemarks(probe: SmtpProbe): Diagnostic[] {
  const text = describeNotableOutcome(probe);
  return text === undefined ? [] : [{ code: "smtp-remark", ...identifyProbe(probe), text }];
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
