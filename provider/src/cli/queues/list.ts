/** Finds the selected messages on all nodes, and prints them for `queues --list` and `queues --show`. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { describeAge } from "../../mail/queues/model/queues";
import { listMessages, type QueuedMessage, type Selection } from "../../mail/queues/queuedMessages";
import type { Output } from "../command";
import { countMessages, reportUnknown, unknownToJson, type QueuesOptions } from "./report";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { PacemakerError } from "../../common/errors";
import { printableName } from "../../common/toolOutput";
import { isSameHost, onEachQueueNode, type UnknownQueue } from "../../mail/queues/queues";
import { UsageError } from "../usage";

/** Returns exit code 1 if a node could not be asked. */
export async function printList(session: NodeClient, options: SearchOptions, { out, err }: Output): Promise<number> {
  const found = await findMessages(session, options, err);
  out(options.json ? formatJson(found) : `${formatMessages(found)}${formatTotals(found)}`);
  return reportUnknown(found.unknown, err);
}

/** Prints the message that has a queue id, which may be one on each node. Returns exit code 1 also if there is none. */
export async function printMessage(session: NodeClient, options: SearchOptions, { out, err }: Output): Promise<number> {
  const found = await findMessages(session, options, err);
  out(options.json ? formatJson(found) : formatMessages(found));
  const isMissing = found.nodes.every(({ messages }) => messages.length === 0);
  const asked = found.nodes.map(({ clusterNode }) => clusterNode.node).join(", ");
  if (isMissing && asked) err(`No message with the id ${options.selection.queueIds?.join()} is queued on ${asked}.\n`);
  return Math.max(reportUnknown(found.unknown, err), Number(isMissing));
}

function formatJson({ nodes, unknown }: Found): string {
  const messages = nodes.flatMap(({ clusterNode: { node }, messages }) => messages.map((one) => ({ node, ...one })));
  return `${JSON.stringify({ messages, unknown: unknownToJson(unknown) }, undefined, 2)}\n`;
}

/** Formats each message as one line, followed by a line for each recipient. */
export function formatMessages({ nodes }: Found): string {
  return nodes
    .flatMap(({ clusterNode, messages }) => messages.map((one) => formatMessage(clusterNode.node, one)))
    .join("");
}

function formatMessage(node: string, message: QueuedMessage): string {
  const { queueId, queue, ageSeconds, bytes, sender, recipients, content, isTruncated } = message;
  const lines = [
    `${queueId}  ${node}  ${queue}  ${describeAge(ageSeconds)} old  ${bytes} bytes  from <${sender}>`,
    ...recipients.map(({ address, reason }) => `    to <${address}>${reason && `: ${reason}`}`),
    ...(content === undefined ? [] : ["", content.replace(/\n$/, "")]),
    ...(isTruncated ? [`(This is the first MiB. "postcat -q ${queueId}" on ${node} prints all of it.)`] : []),
  ];
  return `${lines.join("\n")}\n`;
}

/** Formats how many messages are selected on each node, and which nodes could not be asked. */
export function formatTotals({ nodes, unknown }: Found): string {
  const lines = [
    ...nodes.map(({ clusterNode, messages }) => `${clusterNode.node}: ${countMessages(messages.length)}\n`),
    ...unknown.map(({ address, node }) => `${node ?? address}: could not be asked\n`),
  ];
  return `${nodes.some(({ messages }) => messages.length > 0) ? "\n" : ""}${lines.join("")}`;
}

export interface SearchOptions extends QueuesOptions {
  readonly selection: Selection;
  /** The names or addresses of the nodes to ask. Undefined means all. */
  readonly nodes: readonly string[] | undefined;
}

export interface NodeMessages {
  readonly clusterNode: ClusterNode;
  readonly messages: readonly QueuedMessage[];
}

export interface Found {
  /** The nodes that have answered, sorted by name. */
  readonly nodes: readonly NodeMessages[];
  readonly unknown: readonly UnknownQueue[];
}

const progressMs = 3000;

/** @throws UsageError if all hosts answer, and none of them is a node that was named. */
export async function findMessages(
  session: NodeClient,
  { instance, selection, nodes: names }: SearchOptions,
  err: Output["err"],
): Promise<Found> {
  const isNamed = ({ node, host }: ClusterNode, name: string): boolean =>
    host.address === name || isSameHost(node, name);
  const nodes: NodeMessages[] = [];
  const { unknown, clusterNodes } = await onEachQueueNode(session, async (clusterNode) => {
    const { node, host } = clusterNode;
    if (names && !names.some((name) => isNamed(clusterNode, name))) return;
    const progress = setInterval(() => err(`${node}: still reading the queue\n`), progressMs);
    const result = await listMessages(session, clusterNode, instance, selection).finally(() => clearInterval(progress));
    if ("error" in result) {
      const message = `the messages on ${node} (${host.label}) could not be listed: ${result.error}`;
      throw new PacemakerError("cluster", message, host.address);
    }
    // Two entries of `hosts` may lead to one node.
    if (!nodes.some((one) => one.clusterNode.node === node)) nodes.push({ clusterNode, messages: result.messages });
  });
  nodes.sort((first, second) => (first.clusterNode.node < second.clusterNode.node ? -1 : 1));
  if (!names) return { nodes, unknown };

  const missing = names.find((name) => !clusterNodes.some((one) => isNamed(one, name)));
  const answered = unknown.filter(({ node }) => node !== undefined);
  if (missing === undefined) return { nodes, unknown: answered };
  // The name of a host that does not answer is not known, so it may be the missing node.
  if (answered.length < unknown.length) return { nodes, unknown };
  const known = clusterNodes.map(({ node }) => node).sort();
  throw new UsageError(`--node "${printableName(missing)}": there is no such node. The nodes are ${known.join(", ")}`);
}
