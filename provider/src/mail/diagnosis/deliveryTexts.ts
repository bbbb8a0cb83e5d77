/** Derives the texts and the remedies from what delivery.ts has found. */
import type { Cib } from "../../pacemaker/model/cib";
import { stackAgentId } from "../../pacemaker/model/stackAgents";
import type { DeliveryReport, Stall, StuckMail } from "../intake/model/delivery";
import { describeHandicaps, visitCommands } from "../queues/model/drainHandicaps";
import { findHandicaps } from "../queues/model/drainTies";
import { formatPostfixCommand } from "../model/instance";
import { describeAge, type QueueStatus } from "../queues/model/queues";
import { formatDrainCommand } from "../queues/strandedMail";
import { quoteArgv } from "../../common/quote";
import { commandRemedy, inlineRemedy, type Diagnostic, type Remedy } from "../../inspect/diagnosis/diagnostic";
import { restartCommand } from "./smtp";

/** One node of one Postfix resource. */
export interface Place {
  readonly service: string;
  readonly instance: string;
  readonly node: string;
  readonly queue: QueueStatus;
}

/** Mail that does not leave. It is `undrained` if no automatic drain runs, and `overdue` if that has not tried it. */
export interface Finding extends Omit<Stall, "cause"> {
  readonly cause: Stall["cause"] | StuckMail["cause"] | "undrained" | "overdue";
}

export const isPassive = ({ runs, isDraining }: QueueStatus): boolean => !runs || isDraining === true;

export function diagnosePause(service: string, node: string, { pauseTable }: DeliveryReport): Diagnostic[] {
  if (!pauseTable) return [];
  const text = `the nftables table ${pauseTable} on ${node} drops new connections to ${service}, although no move is under way. Delete it there`;
  const remedy = commandRemedy(quoteArgv(["nft", "delete", "table", "inet", pauseTable]), "");
  return [{ code: "connections-paused", subject: service, nodes: [node], text, remedy }];
}

export function diagnoseFinding(cib: Cib, place: Place, finding: Finding): Diagnostic {
  const { cause, messages, seconds, reason, sample } = finding;
  const { service, instance, node, queue } = place;
  const count = `${messages} ${messages === 1 ? "message" : "messages"}`;
  const share = sample && sample.affected < sample.read ? `${sample.affected} in a sample of ${sample.read}` : "";
  const why = [share, reason].filter(Boolean).join(": ");
  const mail = `${count} for up to ${describeAge(seconds)}${why && ` (${why})`}`;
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
  cause: Finding["cause"],
  advice: string,
): [string, Remedy] {
  // Advise a drain if none has run yet: the mail may be deliverable without the active node's storage and routes.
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

export function diagnoseUnchecked({ service, node }: Place, obstacle = "that needs root"): Diagnostic {
  const text = `whether ${service} delivers its queue on ${node} could not be checked: ${obstacle}`;
  return { code: "smtp-remark", subject: service, nodes: [node], details: ["delivery"], text };
}
