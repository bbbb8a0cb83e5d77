/** What to say about a Postfix stack beyond Pacemaker's view: its greeting, and the verdicts of its health check. */
import type { SmtpProbe } from "../postfix/remote/greetings";
import { listed } from "./causes/evidence";
import { healthBanDiagnostic } from "./causes/location";
import type { Situation } from "./inspectCluster";
import { healthCheckOf, isHealthCheck } from "../model/healthCheck";
import { isClone } from "../model/inherited";
import { chainOf } from "../model/placement";
import { commandRemedy, type Diagnostic } from "./diagnostic";

/** What a health check has last published on a node. */
export interface HealthVerdict {
  /** The ids of the check and of the service that it checks. */
  readonly check: string;
  readonly service: string;
  readonly node: string;
  /** A `CheckResult`, unless somebody else has set the attribute. */
  readonly result: string;
}

export function healthVerdictsIn({
  cib,
  evidence,
}: Situation): HealthVerdict[] {
  const online = new Set(
    evidence.simulated.nodes
      .filter((one) => one.online)
      .map(({ name }) => name),
  );
  return [...cib.primitives.values()]
    .filter(isHealthCheck)
    .flatMap(({ id: check, options: { service = "" } }) =>
      evidence.placement.nodes.flatMap(({ name: node, attributes }) => {
        const result = attributes.get(check)?.value;
        return result !== undefined && online.has(node)
          ? [{ check, service, node, result }]
          : [];
      }),
    );
}

/** One remark for each check and each verdict other than "passed". A ban has one for each node, with its command. */
export function healthRemarks(
  situation: Situation,
  verdicts: readonly HealthVerdict[],
): Diagnostic[] {
  return verdicts.flatMap(({ check, service, node, result }): Diagnostic[] => {
    if (result === "banned") {
      const { address = service } =
        situation.cib.primitives.get(check)!.options;
      return [healthBanDiagnostic(address, check, node)];
    }
    const nodes = verdicts
      .filter((one) => one.check === check && one.result === result)
      .map((one) => one.node);
    if (node !== nodes[0]) return [];
    const consequence =
      result === "failing"
        ? `is failing on ${listed(nodes)}: if that goes on, the address moves to a node where ${service} answers`
        : result === "failed"
          ? `has failed on ${listed(nodes)}, and no other node is better: ${service} stays where it is`
          : undefined;
    return consequence === undefined
      ? []
      : [
          {
            code: "health-check-result",
            subject: check,
            nodes,
            text: `the health check ${check} ${consequence}`,
          },
        ];
  });
}

/** Why Postfix counts as not running, with what to do; undefined where the probe shows no fault. */
export function smtpFault(
  situation: Situation,
  probe: SmtpProbe,
): Diagnostic | undefined {
  const symptom = symptomOf(probe);
  if (symptom === undefined) return undefined;
  const { service, node, from } = probe;
  const { cib, evidence } = situation;
  const clone = chainOf(evidence.placement, service).find(isClone);
  const viewpoint = from === node ? "" : ` (seen from ${from})`;
  const unnoticed = healthCheckOf(cib, service)
    ? ""
    : `. Pacemaker notices this only with the input healthCheck`;
  return {
    code: "smtp-fault",
    ...identifyProbe(probe),
    text:
      `Postfix does not answer at ${endpointOf(probe)}${viewpoint}: ${symptom}. ` +
      `Read its log on ${node} (journalctl -e SYSLOG_FACILITY=2), and restart it${unnoticed}`,
    remedy: commandRemedy(
      `pcs resource restart ${clone ? `${clone.id} ${node}` : service}`,
      "",
    ),
  };
}

/** Returns the fields that distinguish the diagnostic of this probe from those of other probes. */
function identifyProbe(
  probe: SmtpProbe,
): Pick<Diagnostic, "subject" | "nodes" | "details"> {
  return {
    subject: probe.service,
    nodes: [probe.node],
    details: [endpointOf(probe), probe.outcome],
  };
}

function symptomOf(probe: SmtpProbe): string | undefined {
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
export function smtpRemarks(probe: SmtpProbe): Diagnostic[] {
  const text = remarkOn(probe);
  return text === undefined
    ? []
    : [{ code: "smtp-remark", ...identifyProbe(probe), text }];
}

function remarkOn(probe: SmtpProbe): string | undefined {
  const { service, address, node, from } = probe;
  switch (probe.outcome) {
    case "busy":
      return `${service} is busy on ${node}: all ${probe.limit} smtpd processes of ${endpointOf(probe)} have a session, and new clients wait`;
    case "declined":
      return `${service} greets at ${endpointOf(probe)} with "${probe.reply}"`;
    case "not configured":
      return `${service} takes no mail at ${address}: Postfix's configuration on ${from} has no SMTP service there`;
    case "unknown":
      return `whether ${service} answers at ${address} could not be checked from ${from}: ${probe.error}`;
    default:
      return undefined;
  }
}

function endpointOf(probe: SmtpProbe): string {
  const { address } = probe;
  if (!("port" in probe)) return address;
  return `${address.includes(":") ? `[${address}]` : address}:${probe.port}`;
}
