/** Diagnoses mail that Postfix has accepted and that does not leave, and certificates that expire. */
import { stackAgentOf, stackAgentId } from "../../pacemaker/model/stackAgents";
import { findExpiringCertificates } from "../configuration/model/certificates";
import {
  patienceSeconds,
  type WaitingMail,
  type DeliveryReport,
  type Stall,
  type StuckMail,
} from "../intake/model/delivery";
import { countQueuedMessages, describeAge, type Queue, type QueueStatus } from "../queues/model/queues";
import type { NodeDelivery } from "../intake/delivery";
import { stableNodesOf, type ClusterView } from "../intake/intake";
import { isSameHost, type Queues } from "../queues/queues";
import type { MailDiagnostic } from "./diagnostic";
import { commandRemedy, inlineRemedy, type Remedy } from "../../common/finding";
import type { Cib } from "../../pacemaker/model/cib";
import { describeDrainLimits, visitCommands } from "../queues/model/drainLimits";
import { formatPostfixCommand } from "../model/instance";
import { formatDrainCommand } from "../queues/strandedMail";
import { quoteArgv } from "../../common/quote";
import { restartCommand } from "./smtp";
import { findDrainLimits } from "../queues/model/drainTies";

/** @param deliveries the result of `readDeliveries` for the same queues */
export function diagnoseDeliveries(
  view: ClusterView,
  queuesByService: ReadonlyMap<string, Queues>,
  deliveries: ReadonlyMap<string, ReadonlyMap<string, NodeDelivery>>,
  now = Date.now(),
): MailDiagnostic[] {
  return [...queuesByService].flatMap(([service, { instance, found }]) => {
    const byNode = deliveries.get(service) ?? new Map<string, NodeDelivery>();
    const reports = [...byNode].flatMap(([node, one]) => ("output" in one ? [[node, one.output] as const] : []));
    const certificates = new Map(reports.map(([node, report]) => [node, report.certificates]));
    return [
      ...reports.flatMap(([node, report]) => diagnosePause(service, node, report)),
      ...[...found.keys()]
        .sort()
        .flatMap((node) => diagnoseQueue(view, { service, instance, node, queue: found.get(node)! }, byNode.get(node))),
      ...findExpiringCertificates(certificates, now).map(({ path, nodes, text }): MailDiagnostic => ({
        code: "certificate-expiry",
        subject: service,
        nodes,
        details: [path],
        text,
      })),
    ];
  });
}

function diagnoseQueue(view: ClusterView, place: Place, delivery: NodeDelivery | undefined): MailDiagnostic[] {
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
  const report = (mail: StalledMail): MailDiagnostic[] => [
    diagnoseStalledMail(view.cib, place, withAgeOfQueue(mail, queue)),
  ];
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
function withAgeOfQueue(mail: StalledMail, { hold, oldestSeconds }: Queue): StalledMail {
  return mail.sample && hold === 0 ? { ...mail, seconds: Math.max(mail.seconds, oldestSeconds) } : mail;
}

/** One node of one Postfix resource. */
export interface Place {
  readonly service: string;
  readonly instance: string;
  readonly node: string;
  readonly queue: QueueStatus;
}

/** Mail that does not leave. It is `undrained` if no automatic drain runs, and `overdue` if that has not tried it. */
export interface StalledMail extends Omit<Stall, "cause"> {
  readonly cause: Stall["cause"] | StuckMail["cause"] | "undrained" | "overdue";
}

const isPassive = ({ runs, isDraining }: QueueStatus): boolean => !runs || isDraining === true;

function diagnosePause(service: string, node: string, { pauseTable }: DeliveryReport): MailDiagnostic[] {
  if (!pauseTable) return [];
  const text = `the nftables table ${pauseTable} on ${node} drops new connections to ${service}, although no move is under way. Delete it there`;
  const remedy = commandRemedy(quoteArgv(["nft", "delete", "table", "inet", pauseTable]), "");
  return [{ code: "connections-paused", subject: service, nodes: [node], text, remedy }];
}

function diagnoseStalledMail(cib: Cib, place: Place, stalled: StalledMail): MailDiagnostic {
  const { cause, messages, seconds, reason, sample } = stalled;
  const { service, instance, node, queue } = place;
  const count = `${messages} ${messages === 1 ? "message" : "messages"}`;
  const share = sample && sample.affected < sample.read ? `${sample.affected} in a sample of ${sample.read}` : "";
  const why = [share, reason].filter(Boolean).join(": ");
  const mail = `${count} for up to ${describeAge(seconds)}${why && ` (${why})`}`;
  const drain = stackAgentId(service, "drain");
  const identity = { subject: service, nodes: [node] };
  const stalls = (text: string, remedy?: Remedy): MailDiagnostic => ({
    ...identity,
    code: "mail-stalls",
    text: `mail does not leave ${node}: ${text}`,
    ...(remedy && { remedy }),
  });
  const waits = (remark: string, advice: string): MailDiagnostic => {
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
          `Have the relay accept this mail, and tell the senders, whose notices it may have refused too`,
      );
    case "limit":
      return stalls(
        `the active queue is full, which has held up ${mail}. Wait for the backlog, or change these limits`,
      );
    case "busy":
      return stalls(`a busy filter or mail store has held up ${mail}. Wait for it, or give it more workers`);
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
  cause: StalledMail["cause"],
  advice: string,
): [string, Remedy] {
  // Advise a drain if none has run yet: the mail may be deliverable without the active node's storage and routes.
  const limits = cause === "undrained" ? [] : findDrainLimits(cib, service, queue.directory);
  if (limits.length === 0 && cause !== "unbound")
    return [advice, commandRemedy(formatDrainCommand(node, instance), "")];
  return [
    `${limits.length > 0 ? `${describeDrainLimits(limits)}. ` : ""}Move Postfix there`,
    inlineRemedy(
      visitCommands(cib, service, node),
      (move, clear) => ` with ${move}. When the queue is empty, run ${clear}`,
    ),
  ];
}

function diagnoseUnchecked({ service, node }: Place, obstacle = "that needs root"): MailDiagnostic {
  const text = `whether ${service} delivers its queue on ${node} could not be checked: ${obstacle}`;
  return { code: "smtp-remark", subject: service, nodes: [node], details: ["delivery"], text };
}
