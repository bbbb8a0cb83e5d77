/** Diagnoses mail that Postfix has accepted and that does not leave, and certificates that expire. */
import type { Cib } from "../model/cib";
import { stackAgentOf } from "../model/stackAgents";
import type { ClusterStatus } from "../model/status";
import { findExpiringCertificates } from "../postfix/certificates";
import { patienceSeconds, type DeliveryReport, type Stall } from "../postfix/delivery";
import { formatPostfixCommand } from "../postfix/instance";
import { countQueuedMessages, describeAge, type QueueStatus } from "../postfix/queues";
import type { NodeDelivery } from "../remotePostfix/delivery";
import { stableNodesOf } from "../remotePostfix/intake";
import { isSameHost, type Queues } from "../remotePostfix/queues";
import { formatDrainCommand } from "../remotePostfix/strandedMail";
import { quoteArgv } from "../common/quote";
import { commandRemedy, type Diagnostic } from "./diagnostic";
import { restartCommand } from "./smtp";

interface ClusterView {
  readonly cib: Cib;
  readonly status: ClusterStatus;
}

/** One node of one Postfix resource. */
interface Place {
  readonly service: string;
  readonly instance: string;
  readonly node: string;
  readonly queue: QueueStatus;
}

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

function diagnosePause(service: string, node: string, { pauseTable }: DeliveryReport): Diagnostic[] {
  if (!pauseTable) return [];
  const text = `the nftables table ${pauseTable} on ${node} drops new connections to ${service}, although no move is under way. Delete it there`;
  const remedy = commandRemedy(quoteArgv(["nft", "delete", "table", "inet", pauseTable]), "");
  return [{ code: "connections-paused", subject: service, nodes: [node], text, remedy }];
}

function diagnoseQueue(view: ClusterView, place: Place, delivery: NodeDelivery | undefined): Diagnostic[] {
  const { service, node, queue } = place;
  const details = delivery && "output" in delivery ? delivery.output.queue : undefined;
  // Without root, the age is that of all messages, also of those on hold.
  const waiting = details
    ? details.waiting
    : {
        messages: countQueuedMessages(queue) - queue.hold,
        seconds: queue.oldestSeconds,
        overdueSeconds: 0,
        reason: "",
      };
  if (!waiting || waiting.messages === 0 || waiting.seconds < patienceSeconds) return [];
  const drain = stackAgentOf(view.cib, service, "drain");
  const isDrained = drain && stableNodesOf(view.status, drain.id).some((name) => isSameHost(name, node));
  if (!queue.runs && (!isDrained || waiting.overdueSeconds >= patienceSeconds)) {
    const log = isDrained ? `. ${drain.id} has not delivered it ("journalctl -t ${drain.id}" there says why)` : "";
    return [
      {
        code: "mail-waits",
        subject: service,
        nodes: [node],
        text: `mail waits on ${node}, where ${service} does not run: ${describeWait(waiting)}${log}. Deliver it`,
        remedy: commandRemedy(formatDrainCommand(node, place.instance), ""),
      },
    ];
  }
  if (details) return details.stall ? [diagnoseStall(view.cib, place, details.stall)] : [];
  const obstacle = delivery && "error" in delivery ? delivery.error : "that needs root";
  const text = `whether ${service} delivers its queue on ${node} could not be checked: ${obstacle}`;
  return [{ code: "smtp-remark", subject: service, nodes: [node], details: ["delivery"], text }];
}

function describeWait({ messages, seconds, reason }: Omit<Stall, "cause">): string {
  return `${messages} ${messages === 1 ? "message" : "messages"} for up to ${describeAge(seconds)}${reason && ` (${reason})`}`;
}

function diagnoseStall(cib: Cib, { service, instance, node, queue }: Place, stall: Stall): Diagnostic {
  const identity = { code: "mail-stalls", subject: service, nodes: [node] } as const;
  const wait = describeWait(stall);
  if (stall.cause === "qmgr" || stall.cause === "pickup")
    return {
      ...identity,
      text:
        `mail does not leave ${node}: ${stall.cause} has not taken up ${wait}. ` +
        `Read Postfix's log there (journalctl -e SYSLOG_FACILITY=2), and if ${stall.cause} hangs, restart Postfix`,
      remedy: commandRemedy(restartCommand(cib, service, node), ""),
    };
  const isOwnPostfix = queue.runs && !queue.isDraining;
  return {
    ...identity,
    text: `mail does not leave ${node}: ${wait}. Remove the cause. Then try all of it at once${isOwnPostfix ? ` on ${node}` : ""}`,
    remedy: commandRemedy(
      isOwnPostfix ? formatPostfixCommand(instance, queue.folder, "postqueue -f") : formatDrainCommand(node, instance),
      "",
    ),
  };
}
