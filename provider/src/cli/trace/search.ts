/** Searches the logs of all nodes, and joins their answers. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { crmNode, runClusterCommand, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { withTimeoutFallback } from "../../common/promises";
import { PacemakerError } from "../../common/errors";
import { scaleLimit } from "../../common/timeoutFactor";
import type { NodeProgram } from "../../node/program";
import { tryCallNode } from "../../pacemaker/nodes/runProgram";
import { isSameHost, onEachQueueNode } from "../../mail/queues/queues";
import { eventTexts, type NodeLeg, type NodeTrace, type Query, type Trace, type UnknownNode } from "./model";
import { unknownToJson } from "../queues/report";

export interface SearchOptions {
  readonly instance: string;
  /** How long a node may search. */
  readonly seconds: number;
  /** Has the nodes that are searching at the moment. */
  readonly busyNodes: Set<string>;
}

/** A node whose time is up still completes the messages that it has found. */
const closingSeconds = 60;

/** How long to wait for the names of the cluster's nodes. The logs are also searched without them. */
const namesTimeoutMs = 3000;

const traceProgram: NodeProgram<{ instance: string; seconds: number; query: Query }, NodeTrace> = {
  name: "the search of the logs",
  entry: "trace.report",
  argumentsOf: ({ instance, seconds, query: { messageId, queueIds, ...rest } }, scale) => ({
    instance,
    seconds: scaleLimit(scale, seconds),
    query: { ...rest, message_id: messageId, queue_ids: queueIds },
  }),
  timeoutSeconds: ({ seconds }) => seconds + closingSeconds,
  shownFields: [...eventTexts, "messageId", "source", "sources", "reason"],
};

export async function searchLogs(session: NodeClient, query: Query, options: SearchOptions): Promise<Trace> {
  const answers = new Map<string, NodeTrace>();
  const members = new Set<string>();
  const { unknown, clusterNodes } = await onEachQueueNode(session, async (clusterNode) => {
    const [answer, names] = await Promise.all([
      searchNode(session, clusterNode, query, options),
      listNodes(session, clusterNode),
    ]);
    answers.set(clusterNode.node, answer);
    for (const name of names) members.add(name);
  });
  const failures: UnknownNode[] = unknownToJson(unknown);
  const found = [...answers].flatMap(([node, answer]) => messagesOf(node, answer));
  let messages = joinAcrossNodes(found);

  // With a shared spool, one node receives a message and another one delivers it.
  const halves = messages.flat().filter((leg, at, legs) => lacksPart(leg, legs[at - 1], legs[at + 1]));
  const askAgain = async (clusterNode: ClusterNode): Promise<void> => {
    const { node, host } = clusterNode;
    const wanted = halves.filter((half) => half.node !== node);
    const first = answers.get(node);
    if (wanted.length === 0 || !first || first.isOutOfTime) return;
    const queueIds = [...new Set(wanted.map(({ queueId }) => queueId!))];
    try {
      const answer = await searchNode(session, clusterNode, { queueIds, limit: 2 * queueIds.length }, options);
      answers.set(node, { ...first, isOutOfTime: answer.isOutOfTime });
      const isKnown = (leg: NodeLeg): boolean =>
        found.flat().some((one) => one.node === node && one.queueId === leg.queueId && one.first === leg.first);
      const completes = (leg: NodeLeg): boolean => wanted.some((half) => goesOnAs(half, leg) || goesOnAs(leg, half));
      found.push(...messagesOf(node, answer).filter((legs) => legs.some(completes) && !legs.some(isKnown)));
    } catch (error) {
      failures.push({ host: host.address, node, reason: (error as Error).message });
    }
  };
  await Promise.all(clusterNodes.map(askAgain));
  messages = joinAcrossNodes(found).sort((one, other) => lastOf(one) - lastOf(other));

  const unasked = [...members].filter((name) => !clusterNodes.some(({ node }) => isSameHost(node, name)));
  return {
    messages: messages.slice(-query.limit),
    hasMore: messages.length > query.limit || [...answers.values()].some(({ hasMore }) => hasMore),
    nodes: new Map([...answers].sort(([one], [other]) => (one < other ? -1 : 1))),
    unknown: withNodeNames(failures, unasked, members.size === session.connection.hosts.length),
  };
}

/** @throws PacemakerError if the search fails. */
async function searchNode(
  session: NodeClient,
  clusterNode: ClusterNode,
  query: Query,
  { instance, seconds, busyNodes }: SearchOptions,
): Promise<NodeTrace> {
  const { node, host } = clusterNode;
  busyNodes.add(node);
  const result = await tryCallNode(session, clusterNode, traceProgram, { instance, seconds, query });
  busyNodes.delete(node);
  if ("output" in result) return result.output;
  throw new PacemakerError("cluster", `the search failed on ${node} (${host.label}): ${result.error}`, host.address);
}

/** The cluster's nodes, as far as Pacemaker on this node tells them. Each line has an id, a name and a state. */
function listNodes(session: NodeClient, clusterNode: ClusterNode): Promise<string[]> {
  const names = runClusterCommand(clusterNode, [crmNode, "--list"], { timeoutSeconds: namesTimeoutMs / 1000 }).then(
    (list) => [...list.matchAll(/^\d+ ([\w.-]+)(?: |$)/gm)].map(([, name]) => name!),
    () => [],
  );
  return withTimeoutFallback(scaleLimit(session.connection, namesTimeoutMs), names, () => []);
}

/** Adds the nodes that no host has turned out to be. A silent host gets a name only if it cannot be another node. */
function withNodeNames(
  failures: readonly UnknownNode[],
  unasked: readonly string[],
  hasHostForEachNode: boolean,
): UnknownNode[] {
  const silent = failures.filter(({ node }) => node === undefined);
  if (hasHostForEachNode && silent.length === 1 && unasked.length === 1)
    return failures.map((failure) => ({ ...failure, node: failure.node ?? unasked[0]! }));
  const reason = "this node of the cluster is not among the hosts that have answered";
  return [...failures, ...unasked.map((node) => ({ node, reason }))];
}

/** The oldest message comes first. */
const messagesOf = (node: string, { messages }: NodeTrace): NodeLeg[][] =>
  messages.map((legs) => legs.map((leg) => ({ node, ...leg }))).reverse();

const lastOf = (legs: readonly NodeLeg[]): number => Math.max(...legs.map(({ last }) => last));

/** Whether two nodes have logged parts of the same queue file, which `former` has had first. */
function goesOnAs(former: NodeLeg | undefined, later: NodeLeg | undefined): boolean {
  if (!former || !later || former.node === later.node || former.queueId !== later.queueId) return false;
  const agree = (name: "from" | "size"): boolean => (former[name] ?? later[name]) === (later[name] ?? former[name]);
  return !later.hasBeginning && (former.hasBeginning || former.first <= later.first) && agree("from") && agree("size");
}

function lacksPart(leg: NodeLeg, before: NodeLeg | undefined, after: NodeLeg | undefined): boolean {
  const wasQueued = leg.messageId !== undefined || leg.size !== undefined;
  const lacksEnd = wasQueued && !leg.hasEnd && leg.queue === undefined && !goesOnAs(leg, after);
  return leg.queueId !== undefined && (lacksEnd || (!leg.hasBeginning && !goesOnAs(before, leg)));
}

function joinAcrossNodes(messages: readonly (readonly NodeLeg[])[]): NodeLeg[][] {
  const joined: NodeLeg[][] = [];
  const isHalf = (legs: readonly NodeLeg[]): boolean => !legs[0]!.hasBeginning;
  const halves = messages.filter(isHalf).sort((one, other) => one[0]!.first - other[0]!.first);
  for (const legs of [...messages.filter((one) => !isHalf(one)), ...halves]) {
    const former = isHalf(legs) ? joined.find((one) => one.some((leg) => goesOnAs(leg, legs[0]))) : undefined;
    if (former) former.push(...legs);
    else joined.push([...legs]);
  }
  return joined;
}
