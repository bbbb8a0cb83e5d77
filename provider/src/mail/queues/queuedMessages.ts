/** Lists the messages in a node's queue, and holds, releases, retries or deletes them. */
import { inflateSync } from "node:zlib";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { printable, printableName } from "../../common/toolOutput";
import {
  handlingProgram,
  listingProgram,
  type Handled,
  type QueueAction,
  type QueuedMessage,
  type Selection,
} from "./model/queuedMessages";
import { runNodeProgram } from "../../pacemaker/nodes/runProgram";

const timeoutSeconds = 600;

/** How many messages one command changes. A retry takes a process for each message. */
const messagesPerCommand: Readonly<Record<QueueAction, number>> = {
  hold: 10_000,
  release: 10_000,
  retry: 1000,
  delete: 10_000,
};

/** Returns the selected messages, the oldest first, or why they could not be listed. All their texts are printable. */
export async function listMessages(
  session: NodeClient,
  clusterNode: ClusterNode,
  instance: string,
  selection: Selection,
): Promise<{ readonly messages: QueuedMessage[] } | { readonly error: string }> {
  const source = listingProgram(instance, selection, clusterNode.host);
  const program = { name: "the list of messages", source, timeoutSeconds, shownFields: [] };
  const result = await runNodeProgram<string>(session, clusterNode, program);
  if ("error" in result) return result;
  // Most messages of a long queue have the same few reasons.
  const reasons = new Map<string, string>();
  const printableReason = (reason: string): string => {
    if (!reasons.has(reason)) reasons.set(reason, printableName(printable(clusterNode.host, reason)));
    return reasons.get(reason)!;
  };
  const messages = unpack(result.output).map((message) => ({
    ...message,
    queueId: printableName(message.queueId),
    queue: printableName(message.queue),
    sender: printableName(message.sender),
    recipients: message.recipients.map(({ address, reason }) => ({
      address: printableName(address),
      reason: printableReason(reason),
    })),
    ...(message.content !== undefined && { content: message.content.replace(/[^\t\n]+/g, printableName) }),
  }));
  return { messages: messages.sort((first, second) => first.arrivalTime - second.arrivalTime) };
}

const unpack = (packed: string): QueuedMessage[] =>
  JSON.parse(inflateSync(Buffer.from(packed, "base64")).toString()) as QueuedMessage[];

export interface HandlingOptions {
  readonly instance: string;
  readonly action: QueueAction;
  /** Is called between two commands, with the number of messages that have been dealt with. */
  readonly tell: (count: number) => void;
}

/** Changes messages that `listMessages` has returned. Stops at the first error, and never throws. */
export async function handleMessages(
  session: NodeClient,
  clusterNode: ClusterNode,
  messages: readonly QueuedMessage[],
  { instance, action, tell }: HandlingOptions,
): Promise<Handled> {
  const step = messagesPerCommand[action];
  let handled: Handled = { done: [], runs: true };
  for (let start = 0; start < messages.length && handled.error === undefined; start += step) {
    if (start > 0) tell(start);
    const source = handlingProgram(instance, action, messages.slice(start, start + step), clusterNode.host);
    const program = { name: "the change of messages", source, timeoutSeconds, shownFields: ["error"], changes: true };
    const result = await runNodeProgram<Handled>(session, clusterNode, program);
    handled =
      "error" in result
        ? { ...handled, error: result.error }
        : { ...result.output, done: [...handled.done, ...result.output.done] };
  }
  return handled;
}
