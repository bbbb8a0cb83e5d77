/** Delivers the queued mail of a node on which Postfix is stopped, by running Postfix there temporarily. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { PacemakerError, refusedChange } from "../../common/errors";
import { cibadmin } from "../../pacemaker/cib/cibReader";
import { parseCib, type Cib } from "../../pacemaker/model/cib";
import {
  countDrained,
  drainProgressScript,
  endDrainScript,
  parseDrainOutput,
  serviceStartSeconds,
  startDrainScript,
  type DrainCount,
  type DrainOutput,
  type LogPosition,
} from "./model/drain";
import { visitCommands, type DrainLimit } from "./model/drainLimits";
import { findDrainServices, findPostfixResource } from "./model/drainServices";
import { drainUnit, formatPostfixCommand } from "../model/instance";
import { countQueuedMessages, toQueueCounts, type Queue, type QueueStatus } from "./model/queues";
import { parseToolOutput, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { findNode, readQueue } from "./queues";
import { poll } from "../../common/poll";
import { scaleLimit } from "../../common/timeoutFactor";
import { printable, quoteOutput } from "../../common/toolOutput";
import { mountDirectoryOf } from "../../pacemaker/model/mounts";
import { findDrainLimits } from "./model/drainTies";

export interface DrainResult extends DrainCount {
  readonly node: string;
  readonly before: Queue;
  readonly after: Queue;
  /**
   * Why the drain ended before every message was tried, if it did: it timed out, its Postfix stopped, or the user
   * interrupted it.
   */
  readonly endedBy?: "time" | "postfix" | "person";
  /** Whether the cluster has started Postfix, or a service that Postfix needs, on the node. */
  readonly isTakenOver: boolean;
  /** The units that Postfix needs, and of which the drain has run a temporary copy. */
  readonly services: readonly string[];
  /** Why mail remains, from Postfix's log. */
  readonly reasons: readonly string[];
  /** Whether a milter, or a server on the node itself, did not answer. */
  readonly missesService: boolean;
  /** What the node lacks. If there is anything, the drain has refused to return mail. */
  readonly limits: readonly DrainLimit[];
  /** The result of `visitCommands`, if the cluster has this Postfix. */
  readonly visit?: readonly [string, string];
}

export interface DrainOptions {
  readonly instance: string;
  /** The time limit of the drain, in seconds. */
  readonly seconds: number;
  /** Whether to deliver the messages on hold too. postsuper alone fails if inet_interfaces has another node's address. */
  readonly releasesHold?: boolean;
  /** Whether to run every service before Postfix in its group, and not only the common milters and filters. */
  readonly runsAllServices?: boolean;
  /** Called with the current queue counts, about once a second. */
  readonly tell: (queue: Queue) => void;
  /** Ends the drain early. The temporary changes on the node are still undone. */
  readonly signal: AbortSignal;
}

/** How long after the drain's time limit systemd stops the drain on the node, in case this process does not. */
const systemdGraceSeconds = 30;

/**
 * Tries once to deliver each queued message on a node where Postfix is stopped, within a time limit. The temporary
 * Postfix listens on loopback only, and stops at once if Pacemaker starts Postfix on that node. Mail that is refused
 * or has expired returns to its sender, unless the node has a drain limit.
 *
 * @throws PacemakerError (conflict) if Postfix or another drain is running on the node, or an SSH error if the node
 *   cannot be reached.
 */
export async function drainQueue(
  session: NodeClient,
  node: string,
  { instance, seconds, releasesHold, runsAllServices = false, tell, signal }: DrainOptions,
): Promise<DrainResult> {
  const clusterNode = await findNode(session, node);
  const before = await readQueue(session, clusterNode, instance);
  if (before.isDraining) throw drainRunningError(clusterNode, instance);
  if (before.runs) throw postfixRunningError(node, instance, before);
  const cib = await readOwnCib(clusterNode);
  const needed = cib
    ? findDrainServices(cib, clusterNode.node, instance, before.folder, runsAllServices, before.directory)
    : [];
  const postfix = cib && findPostfixResource(cib, instance);
  const limits = postfix ? await readLimits(clusterNode, cib, postfix.id, before) : [];
  const services = countQueuedMessages(before) > (releasesHold ? 0 : before.hold) ? needed : [];
  const startSeconds = 2 * serviceStartSeconds * services.length;
  const unitSeconds = seconds + scaleLimit(clusterNode.host, startSeconds + systemdGraceSeconds);
  const startScript = startDrainScript(instance, unitSeconds, { services, releasesHold, limits }, clusterNode.host);
  const startReport = parseDrainOutput(await runDrainScript(clusterNode, "start", startScript, startSeconds));
  if (startReport.words.has("runs")) throw postfixRunningError(node, instance, before);
  if (startReport.words.has("busy")) throw drainRunningError(clusterNode, instance);
  if (startReport.obstacle) throw obstacleError(clusterNode, startReport.obstacle);
  const { position, copies } = startReport;
  let endedBy: DrainResult["endedBy"];
  let waitError: unknown;
  try {
    endedBy = await waitForDeliveryAttempts(session, clusterNode, position, { instance, seconds, tell, signal });
  } catch (error) {
    waitError = error;
  }
  const endOutput = await runDrainScript(clusterNode, "end", endDrainScript(instance, position, copies));
  if (waitError) throw waitError;
  const endReport = parseDrainOutput(endOutput);
  return {
    node,
    ...countDrained(startReport, endReport),
    before: toQueueCounts(before),
    after: toQueueCounts(await readQueue(session, clusterNode, instance)),
    ...(endReport.words.has("ended") ? { endedBy: "postfix" } : endedBy && { endedBy }),
    isTakenOver: endReport.words.has("runs"),
    services: copies,
    missesService:
      endReport.milterErrors.length > 0 ||
      endReport.reasons.some((reason) => /^connect to \S*\[(127\.|::1\]|\S*\/)/.test(reason)),
    limits: startReport.limits.map(({ kind, subject }) => ({
      kind,
      subject: printable(clusterNode.host, subject),
    })),
    ...(postfix && { visit: visitCommands(cib, postfix.id, clusterNode.node) }),
    reasons:
      endReport.ids.size > 0
        ? [...endReport.milterErrors, ...endReport.reasons].map((line) => printable(clusterNode.host, line))
        : [],
  };
}

/** Reads the node's own copy of the CIB, because a drain must also work without quorum and without Pacemaker. */
async function readOwnCib(clusterNode: ClusterNode): Promise<Cib | undefined> {
  const file = "/var/lib/pacemaker/cib/cib.xml";
  const xml = await runDrainScript(
    clusterNode,
    "read the CIB",
    `${cibadmin} --query || [ ! -e ${file} ] || cat ${file}`,
  );
  return xml.trim() === "" ? undefined : parseToolOutput(clusterNode, "the CIB", xml, parseCib);
}

/** Returns the limits that the CIB shows, without the file systems that the node has mounted. */
async function readLimits(
  clusterNode: ClusterNode,
  cib: Cib,
  service: string,
  queue: QueueStatus,
): Promise<DrainLimit[]> {
  const limits = findDrainLimits(cib, service, queue.directory);
  if (limits.length === 0) return [];
  const mounts = (await runDrainScript(clusterNode, "list the mounts", "findmnt -ln -o TARGET")).split("\n");
  return limits.filter(({ subject }) => !mounts.some((one) => one === mountDirectoryOf(cib.primitives.get(subject)!)));
}

/**
 * Waits until Postfix has tried every message, which means that the active and incoming queues are empty in two
 * consecutive polls, apart from mail that a milter has postponed. Returns the reason if the wait ends before that.
 */
async function waitForDeliveryAttempts(
  session: NodeClient,
  clusterNode: ClusterNode,
  position: LogPosition,
  { instance, seconds, tell, signal }: DrainOptions,
): Promise<DrainResult["endedBy"]> {
  let emptyPolls = 0;
  let isFirstRound = true;
  for await (const round of poll({ intervalMs: 1000, signal })) {
    // Postfix has only just started, so the queue is first read after one pause.
    if (!isFirstRound) {
      const queue = await readQueue(session, clusterNode, instance);
      const { words, postponed } = parseDrainOutput(
        await runDrainScript(clusterNode, "report its progress", drainProgressScript(instance, position)),
      );
      if (!queue.runs || words.has("ended")) return "postfix";
      tell(queue);
      emptyPolls = queue.active === 0 && queue.incoming <= postponed ? emptyPolls + 1 : 0;
      if (emptyPolls === 2) break;
    }
    isFirstRound = false;
    if (signal.aborted) return "person";
    if (round.isPast(seconds)) return "time";
  }
  return undefined;
}

function drainRunningError({ node, host }: ClusterNode, instance: string): PacemakerError {
  return new PacemakerError(
    "conflict",
    `${node}: another drain is already running on this node. It stops automatically. Run "systemctl status ${drainUnit(instance)}" on the node to see its status.`,
    host.address,
  );
}

function obstacleError(
  { node, host }: ClusterNode,
  { kind, subject }: NonNullable<DrainOutput["obstacle"]>,
): PacemakerError {
  const reasons = {
    bus: `Postfix needs ${subject}, which has a D-Bus name and so cannot run in a temporary unit.`,
    needs: `a service that Postfix needs depends on ${subject}, which is stopped. Add it to "requires", or start it on the node if the cluster does not manage it.`,
    ancient: `a message in ${subject} is about 100 days old, so that Postfix would give it up.`,
    failed: `its temporary unit did not start. Run "journalctl -u '${subject}'" on the node to see why.`,
  };
  return new PacemakerError(
    "cluster",
    `${node}: the drain cannot run, because ${reasons[kind]} The mail stays queued, and is also delivered when the cluster runs Postfix on ${node}.`,
    host.address,
  );
}

function postfixRunningError(node: string, instance: string, { folder }: QueueStatus): PacemakerError {
  return refusedChange(
    `${node}: Postfix is running on this node and delivers its own queue. Run "${formatPostfixCommand(instance, folder, "postqueue -f")}" on the node to retry all queued mail now. ` +
      `Only a node where Postfix is stopped can be drained.`,
  );
}

/**
 * Runs a drain script as root, and returns its output.
 *
 * @param step the verb for the error message, such as "start" or "end"
 */
async function runDrainScript(
  clusterNode: ClusterNode,
  step: string,
  stdin: string,
  extraSeconds = 0,
): Promise<string> {
  const result = await clusterNode.host.exec(["/bin/sh", "-s"], {
    stdin,
    rights: "root",
    timeoutSeconds: 60 + extraSeconds,
  });
  if (result.code === 0) return result.stdout;
  throw new PacemakerError(
    "cluster",
    `the drain on ${clusterNode.node} (${clusterNode.host.label}) failed to ${step}, exit code ${result.code}:\n` +
      `${quoteOutput(clusterNode.host, result.stderr || result.stdout)}\n` +
      `Run "journalctl -u 'pulumi-pacemaker-drain*'" on that node for details. No queued mail was deleted. The drain's temporary ` +
      `unit and files are removed automatically, at the latest by the next drain on that node.`,
    clusterNode.host.address,
  );
}
