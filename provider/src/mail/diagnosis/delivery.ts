/** Diagnoses mail that Postfix has accepted and that does not leave, and certificates that expire. */
import { stackAgentOf } from "../../pacemaker/model/stackAgents";
import { findExpiringCertificates } from "../configuration/model/certificates";
import { patienceSeconds, type WaitingMail } from "../intake/model/delivery";
import { countQueuedMessages, type Queue } from "../queues/model/queues";
import type { NodeDelivery } from "../intake/delivery";
import { stableNodesOf, type ClusterView } from "../intake/intake";
import { isSameHost, type Queues } from "../queues/queues";
import type { Diagnostic } from "../../inspect/diagnosis/diagnostic";
import {
  isPassive,
  diagnosePause,
  diagnoseFinding,
  diagnoseUnchecked,
  type Place,
  type Finding,
} from "./deliveryTexts";

/** @param deliveries the result of `readDeliveries` for the same queues */
export function diagnoseDeliveries(
  view: ClusterView,
  queuesByService: ReadonlyMap<string, Queues>,
  deliveries: ReadonlyMap<string, ReadonlyMap<string, NodeDelivery>>,
  now = Date.now(),
): Diagnostic[] {
  return [...queuesByService].flatMap(([service, { instance, found }]) => {
    const byNode = deliveries.get(service) ?? new Map<string, NodeDelivery>();
    const reports = [...byNode].flatMap(([node, one]) => ("output" in one ? [[node, one.output] as const] : []));
    const certificates = new Map(reports.map(([node, report]) => [node, report.certificates]));
    return [
      ...reports.flatMap(([node, report]) => diagnosePause(service, node, report)),
      ...[...found.keys()]
        .sort()
        .flatMap((node) => diagnoseQueue(view, { service, instance, node, queue: found.get(node)! }, byNode.get(node))),
      ...findExpiringCertificates(certificates, now).map(({ path, nodes, text }): Diagnostic => ({
        code: "certificate-expiry",
        subject: service,
        nodes,
        details: [path],
        text,
      })),
    ];
  });
}

function diagnoseQueue(view: ClusterView, place: Place, delivery: NodeDelivery | undefined): Diagnostic[] {
  const { service, node, queue } = place;
  const details = delivery && "output" in delivery ? delivery.output.queue : undefined;
  // Without root, the age is that of all messages, also of those on hold.
  const waiting: WaitingMail | null = details
    ? details.waiting
    : {
        messages: countQueuedMessages(queue) - queue.hold,
        seconds: queue.oldestSeconds,
        overdueSeconds: 0,
        reason: "",
      };
  const report = (mail: Finding): Diagnostic[] => [diagnoseFinding(view.cib, place, withAgeOfQueue(mail, queue))];
  const stall = details?.stall;
  if (stall?.cause === "bounces" && !isPassive(queue)) return report(stall);
  if (!waiting || waiting.messages === 0) return [];
  const drain = stackAgentOf(view.cib, service, "drain");
  const isDrained = drain && stableNodesOf(view.status, drain.id).some((name) => isSameHost(name, node));
  if (drain && isPassive(queue) && waiting.stuck) return report(waiting.stuck);
  if (waiting.seconds < patienceSeconds) return [];
  if (!queue.runs && !isDrained) return report({ ...waiting, cause: "undrained" });
  if (isDrained && isPassive(queue) && waiting.overdueSeconds >= patienceSeconds && !stall)
    return report({ ...waiting, cause: "overdue" });
  if (details) return stall ? report(stall) : [];
  return [diagnoseUnchecked(place, delivery && "error" in delivery ? delivery.error : undefined)];
}

/** A sample may lack the oldest message. The count has its age, unless that may be of a message on hold. */
function withAgeOfQueue(mail: Finding, { hold, oldestSeconds }: Queue): Finding {
  return mail.sample && hold === 0 ? { ...mail, seconds: Math.max(mail.seconds, oldestSeconds) } : mail;
}
