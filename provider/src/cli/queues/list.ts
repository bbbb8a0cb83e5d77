/** `queues --list` and `queues --show`: print the selected messages. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { describeAge } from "../../mail/queues/model/queues";
import type { QueuedMessage } from "../../mail/queues/model/queuedMessages";
import type { Output } from "../command";
import { countMessages, reportUnknown, unknownToJson } from "./report";
import { findMessages, type Found, type SearchOptions } from "./search";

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
