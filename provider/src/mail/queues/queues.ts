/** Reads the Postfix mail queues of the nodes. */
import { once } from "node:events";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { PacemakerError } from "../../common/errors";
import { parseQueueDenial, parseQueue, parseQueueDirectory, countQueueCommand, type QueueStatus } from "./model/queues";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import {
  asPacemakerError,
  parseToolOutput,
  type HostAttempt,
  connectToHost,
  type NodeClient,
} from "../../pacemaker/nodes/nodeSet";
import { onEachHost } from "../../pacemaker/nodes/onEach";
import { quoteOutput } from "../../common/toolOutput";

/** A host whose mail queue could not be read. */
export interface UnknownQueue {
  readonly address: string;
  /** The name of the node, if the host answered. */
  readonly node?: string;
  readonly error: PacemakerError;
}

/** The mail queues by node name, and the hosts whose queue could not be read. */
export interface Queues {
  readonly instance: string;
  readonly found: ReadonlyMap<string, QueueStatus>;
  readonly unknown: readonly UnknownQueue[];
  /** The nodes that have answered, for further queries. */
  readonly clusterNodes?: readonly ClusterNode[];
}

/** How long to wait for a host to answer before treating it as down. */
const hostTimeoutMs = 5000;

/** How long to wait for the remaining hosts after every online node has answered. */
const remainingHostsGraceMs = 300;

/**
 * Reads the mail queue on every node that answers within 5 s, with one command per node, whether or not Postfix runs
 * there. Never throws: a queue that could not be read is listed as unknown, not as empty.
 *
 * @param online the nodes that are known to be online. After they have answered, the other hosts get only a short grace
 *   period.
 */
export async function readQueues(session: NodeClient, instance: string, online?: readonly string[]): Promise<Queues> {
  const found = new Map<string, QueueStatus>();
  const read = async (clusterNode: ClusterNode): Promise<void> => {
    found.set(clusterNode.node, await readQueue(session, clusterNode, instance));
  };
  return { instance, found, ...(await onEachQueueNode(session, read, online)) };
}

/**
 * Does the work on every node that answers within 5 s, whether or not Pacemaker runs there. Returns these nodes. A host
 * that does not answer, or for which the work throws, is listed as unknown.
 *
 * @param online as for `readQueues`
 */
export async function onEachQueueNode(
  session: NodeClient,
  work: (clusterNode: ClusterNode) => Promise<void>,
  online?: readonly string[],
): Promise<{ unknown: UnknownQueue[]; clusterNodes: ClusterNode[] }> {
  const stopWaiting = new AbortController();
  const waitEnded = once(stopWaiting.signal, "abort");
  const limitMs = scaleLimit(session.connection, hostTimeoutMs);
  const timer = setTimeout(() => stopWaiting.abort(), limitMs);

  const unknown: UnknownQueue[] = [];
  const clusterNodes: ClusterNode[] = [];
  const answeredNodes = new Set<string>();
  await onEachHost(session, async (address) => {
    const reach = await Promise.race([connectToHost(session, address), waitEnded.then(() => undefined)]);
    const clusterNode = reach && (await toQueueNode(reach));
    if (!clusterNode) {
      const error = reach && "error" in reach ? reach.error : hostTimeoutError(address, limitMs);
      unknown.push({ address, error });
      return;
    }
    const { node } = clusterNode;
    answeredNodes.add(node);
    clusterNodes.push(clusterNode);
    if (online?.every((onlineNode) => answeredNodes.has(onlineNode)))
      setTimeout(() => stopWaiting.abort(), scaleLimit(session.connection, remainingHostsGraceMs)).unref();
    try {
      await work(clusterNode);
    } catch (error) {
      unknown.push({ address, node, error: asPacemakerError(error) });
    }
  });
  clearTimeout(timer);
  return { unknown, clusterNodes };
}

/** Reads the mail queues of nodes that are already connected. Like `readQueues`, it never throws. */
export async function readQueuesOf(
  session: NodeClient,
  clusterNodes: readonly ClusterNode[],
  instance: string,
): Promise<Queues> {
  const found = new Map<string, QueueStatus>();
  const unknown: UnknownQueue[] = [];
  await Promise.all(
    clusterNodes.map(async (clusterNode) => {
      const { node, host } = clusterNode;
      try {
        found.set(node, await readQueue(session, clusterNode, instance));
      } catch (error) {
        const { address } = host;
        unknown.push({ address, node, error: asPacemakerError(error) });
      }
    }),
  );
  return { instance, found, unknown };
}

/** Whether two names refer to the same host, with or without its domain. */
export const isSameHost = (left: string, right: string): boolean =>
  left === right || left.startsWith(`${right}.`) || right.startsWith(`${left}.`);

/** Returns a node's queue. If Pacemaker is down there, it is listed under the host name instead of the node name. */
export function queueOfNode({ found }: Queues, node: string): QueueStatus | undefined {
  return found.get(node) ?? [...found].find(([host]) => isSameHost(host, node))?.[1];
}

/**
 * Returns the node behind a connection attempt, or undefined if it failed. A host that answers but has no working
 * Pacemaker is returned under its host name, because it may have queued mail too.
 */
async function toQueueNode(reach: HostAttempt): Promise<ClusterNode | undefined> {
  if ("clusterNode" in reach) return reach.clusterNode;
  if (!reach.host || reach.error.kind !== "quorum") return undefined;
  try {
    const { code, stdout } = await reach.host.exec(["/bin/uname", "-n"], { reads: true });
    const name = stdout.trim();
    return code === 0 && name ? { host: reach.host, node: name } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Returns the node that has the given name or address in `connection.hosts`. Pacemaker does not need to run on it.
 *
 * @throws PacemakerError if no host that answers is that node.
 */
export async function findNode(session: NodeClient, name: string): Promise<ClusterNode> {
  const attempts = await onEachHost(session, async (address) => {
    const reach = await connectToHost(session, address);
    return { reach, clusterNode: await toQueueNode(reach) };
  });
  const sameHost = attempts.filter(({ clusterNode }) => clusterNode && isSameHost(clusterNode.node, name));
  const match =
    attempts.find(({ clusterNode, reach }) => clusterNode && (clusterNode.node === name || reach.address === name)) ??
    (sameHost.length === 1 ? sameHost[0] : undefined);
  if (match?.clusterNode) return match.clusterNode;
  const problems = attempts.flatMap(({ reach }) => ("error" in reach ? [`- ${reach.error.message}`] : []));
  throw new PacemakerError(
    "connect",
    `${name}: this node is not among the reachable hosts in connection.hosts. Reachable nodes: ` +
      `${attempts.flatMap(({ clusterNode }) => clusterNode?.node ?? []).join(", ")}` +
      `${problems.length > 0 ? `. Unreachable hosts:\n${problems.join("\n")}` : "."}`,
  );
}

function hostTimeoutError(address: string, limitMs: number): PacemakerError {
  return new PacemakerError(
    "timeout",
    `${address} did not answer within ${limitMs / 1000} s. ${timeoutAdvice}`,
    address,
  );
}

/**
 * Reads the mail queue on a node.
 *
 * @throws PacemakerError (rights) if the login user may not read the queue, or (cluster) if the command fails.
 */
export async function readQueue(session: NodeClient, clusterNode: ClusterNode, instance: string): Promise<QueueStatus> {
  const { sudo, user } = session.connection;
  const result = await clusterNode.host.exec(countQueueCommand(instance, sudo !== false, clusterNode.host), {
    reads: true,
  });
  const denied = parseQueueDenial(result.stdout);
  if (denied !== undefined)
    throw new PacemakerError(
      "rights",
      `the mail queue on ${clusterNode.node} (${clusterNode.host.label}) cannot be read by "${user}": ${denied}. To allow it, add this line on that node to ` +
        `sudoers: ${user} ALL=(root) NOPASSWD: /usr/bin/find ${parseQueueDirectory(result.stdout, "queue")} -type f -printf %P\\ %B@\\ %C@\\\\\\\\n`,
      clusterNode.host.address,
    );
  if (result.code !== 0)
    throw new PacemakerError(
      "cluster",
      `the mail queue on ${clusterNode.node} (${clusterNode.host.label}) could not be counted, exit code ${result.code}:\n` +
        `${quoteOutput(clusterNode.host, result.stderr || result.stdout)}\nRun "postconf queue_directory" on that node to find the queue directory.`,
      clusterNode.host.address,
    );
  return parseToolOutput(clusterNode, "the mail queue count", result.stdout, parseQueue);
}
