/** Delivers the queued mail of a node on which Postfix is stopped, by running Postfix there temporarily. */
import { PacemakerError } from "../../common/errors";
import { countDrained, drainUnit, endDrainScript, parseDrainOutput, startDrainScript, type DrainCount } from "../drain";
import { formatPostfixCommand } from "../instance";
import { toQueueCounts, type Queue, type QueueStatus } from "../queues";
import { indent } from "../../common/reporter";
import type { ClusterNode } from "../../cluster/nodes/nodeSet";
import { findNode, readQueue } from "./queues";
import type { ClusterSession } from "../../session/clusterSession";
import { poll } from "../../common/poll";

export interface DrainResult extends DrainCount {
  readonly node: string;
  /** The configuration directory of the Postfix instance. */
  readonly folder: string;
  readonly before: Queue;
  readonly after: Queue;
  /**
   * Why the drain ended before every message was tried, if it did: it timed out, its Postfix stopped, or the user
   * interrupted it.
   */
  readonly endedBy?: "time" | "postfix" | "person";
}

export interface DrainOptions {
  readonly instance: string;
  /** The time limit of the drain, in seconds. */
  readonly seconds: number;
  /** Called with the current queue counts, about once a second. */
  readonly tell: (queue: Queue) => void;
  /** Ends the drain early. The temporary changes on the node are still undone. */
  readonly signal: AbortSignal;
}

/** How long after the drain's time limit systemd stops the drain on the node, in case this process does not. */
const systemdGraceSeconds = 30;

/**
 * Tries once to deliver each queued message on a node where Postfix is stopped, within a time limit. The temporary
 * Postfix listens on no port, and stops at once if Pacemaker starts Postfix on that node. No message is deleted or
 * copied: mail that is undeliverable or on hold stays in the queue.
 *
 * @throws PacemakerError (conflict) if Postfix or another drain is running on the node, or an SSH error if the node
 *   cannot be reached.
 */
export async function drainQueue(
  session: ClusterSession,
  node: string,
  { instance, seconds, tell, signal }: DrainOptions,
): Promise<DrainResult> {
  const member = await findNode(session, node);
  const before = await readQueue(session, member, instance);
  const alreadyRunningError = postfixRunningError(node, instance, before);
  if (before.runs) throw alreadyRunningError;
  const startedAtSeconds = Math.floor(Date.now() / 1000);
  const startOutput = await runDrainScript(member, "start", startDrainScript(instance, seconds + systemdGraceSeconds));
  const startReport = parseDrainOutput(startOutput);
  if (startReport.words.has("runs")) throw alreadyRunningError;
  if (startReport.words.has("busy"))
    throw new PacemakerError(
      "conflict",
      `${node}: another drain is already running on this node. It stops automatically. Run "systemctl status ${drainUnit(instance)}" on the node to see its status.`,
      member.host.address,
    );
  let endedBy: DrainResult["endedBy"];
  let waitError: unknown;
  try {
    endedBy = await waitForDeliveryAttempts(session, member, { instance, seconds, tell, signal });
  } catch (error) {
    waitError = error;
  }
  const endOutput = await runDrainScript(member, "end", endDrainScript(instance, startedAtSeconds - 60));
  if (waitError) throw waitError;
  const endReport = parseDrainOutput(endOutput);
  return {
    ...{ node, folder: before.folder },
    ...countDrained(startReport, endReport),
    before: toQueueCounts(before),
    after: toQueueCounts(await readQueue(session, member, instance)),
    ...(endReport.words.has("ended") ? { endedBy: "postfix" } : endedBy && { endedBy }),
  };
}

/**
 * Waits until Postfix has tried every message, which means that the active and incoming queues are empty in two
 * consecutive polls. Returns the reason if the wait ends before that.
 */
async function waitForDeliveryAttempts(
  session: ClusterSession,
  member: ClusterNode,
  { instance, seconds, tell, signal }: DrainOptions,
): Promise<DrainResult["endedBy"]> {
  let emptyPolls = 0;
  let isFirstRound = true;
  for await (const round of poll({ intervalMs: 1000, signal })) {
    // Postfix has only just started, so the queue is first read after one pause.
    if (!isFirstRound) {
      const queue = await readQueue(session, member, instance);
      if (!queue.runs) return "postfix";
      tell(queue);
      emptyPolls = queue.active + queue.incoming === 0 ? emptyPolls + 1 : 0;
      if (emptyPolls === 2) break;
    }
    isFirstRound = false;
    if (signal.aborted) return "person";
    if (round.isPast(seconds)) return "time";
  }
  return undefined;
}

function postfixRunningError(node: string, instance: string, { folder }: QueueStatus): PacemakerError {
  return new PacemakerError(
    "conflict",
    `${node}: Postfix is running on this node and delivers its own queue. Run "${formatPostfixCommand(instance, folder, "postqueue -f")}" on the node to retry all queued mail now. ` +
      `Only a node where Postfix is stopped can be drained. Nothing was changed.`,
  );
}

/**
 * Runs a drain script as root, and returns its output.
 *
 * @param step the verb for the error message: "start" or "end"
 */
async function runDrainScript(member: ClusterNode, step: string, stdin: string): Promise<string> {
  const result = await member.host.exec(["/bin/sh", "-s"], { stdin, rights: "root", timeoutSeconds: 60 });
  if (result.code === 0) return result.stdout;
  throw new PacemakerError(
    "cluster",
    `the drain on ${member.node} (${member.host.label}) failed to ${step}, exit code ${result.code}:\n` +
      `${indent(result.stderr || result.stdout || "no output")}\n` +
      `Run "journalctl -u 'pulumi-pacemaker-drain*'" on that node for details. No queued mail was deleted. The drain's temporary ` +
      `unit and files are removed automatically, at the latest by the next drain on that node.`,
    member.host.address,
  );
}
