/** Diagnoses mail that Postfix has accepted and that does not leave, and certificates that expire. */
import type { Cib } from "../model/cib";
import { stackAgentId, stackAgentOf } from "../model/stackAgents";
import type { ClusterStatus } from "../model/status";
import { findExpiringCertificates } from "../postfix/certificates";
import {
  patienceSeconds,
  type DeliveryReport,
  type Stall,
  type StuckMail,
  type WaitingMail,
} from "../postfix/delivery";
import { describeHandicaps, visitCommands } from "../postfix/drainHandicaps";
import { findHandicaps } from "../postfix/drainTies";
import { formatPostfixCommand } from "../postfix/instance";
import { countQueuedMessages, describeAge, type QueueStatus } from "../postfix/queues";
import type { NodeDelivery } from "../remotePostfix/delivery";
import { stableNodesOf } from "../remotePostfix/intake";
import { isSameHost, type Queues } from "../remotePostfix/queues";
import { formatDrainCommand } from "../remotePostfix/strandedMail";
import { quoteArgv } from "../common/quote";
import { commandRemedy, inlineRemedy, type Diagnostic, type Remedy } from "./diagnostic";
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
  const waiting: WaitingMail | null = details
    ? details.waiting
    : {
        messages: countQueuedMessages(queue) - queue.hold,
        seconds: queue.oldestSeconds,
        overdueSeconds: 0,
        reason: "",
      };
  const report = (mail: Finding): Diagnostic[] => [diagnoseFinding(view.cib, place, mail)];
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
  const obstacle = delivery && "error" in delivery ? delivery.error : "that needs root";
  const text = `whether ${service} delivers its queue on ${node} could not be checked: ${obstacle}`;
  return [{ code: "smtp-remark", subject: service, nodes: [node], details: ["delivery"], text }];
}

const isPassive = ({ runs, isDraining }: QueueStatus): boolean => !runs || isDraining === true;

/** Mail that does not leave. It is `undrained` if no automatic drain runs, and `overdue` if that has not tried it. */
interface Finding extends Omit<Stall, "cause"> {
  readonly cause: Stall["cause"] | StuckMail["cause"] | "undrained" | "overdue";
}

function diagnoseFinding(cib: Cib, place: Place, { cause, messages, seconds, reason }: Finding): Diagnostic {
  const { service, instance, node, queue } = place;
  const count = `${messages} ${messages === 1 ? "message" : "messages"}`;
  const mail = `${count} for up to ${describeAge(seconds)}${reason && ` (${reason})`}`;
  const drain = stackAgentId(service, "drain");
  const identity = { subject: service, nodes: [node] };
  const stalls = (text: string, remedy?: Remedy): Diagnostic => ({
    ...identity,
    code: "mail-stalls",
    text: `mail does not leave ${node}: ${text}`,
    ...(remedy && { remedy }),
  });
  const waits = (remark: string, advice: string): Diagnostic => {
    const [text, remedy] = wayOut(cib, place, cause, advice);
    return {
      ...identity,
      code: "mail-waits",
      text: `mail waits on ${node}, where ${service} does not run: ${mail}${remark}. ${text}`,
      remedy,
    };
  };
  switch (cause) {
    case "undrained":
      return waits("", "Deliver it");
    case "overdue":
      return waits(`. ${drain} has not delivered it ("journalctl -t ${drain}" there says why)`, "Deliver it");
    case "unbound":
      return waits(". The node lacks the address from which Postfix sends", "Deliver it");
    case "failed":
      return waits(
        `. ${drain} cannot deliver it, and keeps it`,
        "Remove the cause if it lies with this node. Then deliver the mail, or return it",
      );
    case "expired":
      return waits(`. Its lifetime is over, and ${drain} keeps it`, "Try it once more, or return it");
    case "bounces":
      return stalls(
        `the relay has bounced ${count} in the last ${describeAge(seconds)}, and has taken none since (${reason}). ` +
          `Set soft_bounce = yes to keep further mail queued until the relay accepts it`,
      );
    case "limit":
      return stalls(
        `the active queue is full, which has held up ${mail}. Wait for the backlog, or change these limits`,
      );
    case "qmgr":
    case "pickup":
      if (isPassive(queue)) return waits("", "Deliver it");
      return stalls(
        `${cause} has not taken up ${mail}. ` +
          `Read Postfix's log there (journalctl -e SYSLOG_FACILITY=2), and if ${cause} hangs, restart Postfix`,
        commandRemedy(restartCommand(cib, service, node), ""),
      );
    case "hop":
    case "everywhere": {
      const advice = "Remove the cause. Then try all of it at once";
      const [text, remedy] = isPassive(queue)
        ? wayOut(cib, place, cause, advice)
        : [`${advice} on ${node}`, commandRemedy(formatPostfixCommand(instance, queue.folder, "postqueue -f"), "")];
      return stalls(`${mail}. ${text}`, remedy);
    }
  }
}

/** Advises a drain by hand with the words `advice`, or a move if the passive node lacks a part of the stack. */
function wayOut(
  cib: Cib,
  { service, instance, node, queue }: Place,
  cause: Finding["cause"],
  advice: string,
): [string, Remedy] {
  // Mail that no drain has tried may not need what the node lacks.
  const handicaps = cause === "undrained" ? [] : findHandicaps(cib, service, queue.directory);
  if (handicaps.length === 0 && cause !== "unbound")
    return [advice, commandRemedy(formatDrainCommand(node, instance), "")];
  return [
    `${handicaps.length > 0 ? `${describeHandicaps(handicaps)}. ` : ""}Move Postfix there`,
    inlineRemedy(
      visitCommands(cib, service, node),
      (move, clear) => ` with ${move}. When the queue is empty, run ${clear}`,
    ),
  ];
}
