/** Lists the messages in a node's queue and their content filters, and holds, releases, retries or deletes them. */
import { inflateSync } from "node:zlib";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { printable, printableName } from "../../common/toolOutput";
import { tryCallNode, callNodes } from "../../pacemaker/nodes/runProgram";
import type { NodeProgram } from "../../node/program";
import { withFolderCommand } from "../model/instance";
import { onlineNodesOf, type ClusterStatus } from "../../pacemaker/model/status";

export interface QueuedRecipient {
  readonly address: string;
  /** Why the last attempt has failed. Empty if there was none. */
  readonly reason: string;
}

export interface QueuedMessage {
  readonly queueId: string;
  /** Postfix's name of the queue, such as "deferred". */
  readonly queue: string;
  /** In seconds since 1970. It tells apart the messages that have had the same queue id. */
  readonly arrivalTime: number;
  readonly ageSeconds: number;
  readonly bytes: number;
  /** Empty in a delivery status notice. */
  readonly sender: string;
  /** Those who have not got the message yet. */
  readonly recipients: readonly QueuedRecipient[];
  /** The headers and the body, if the selection asks for them. */
  readonly content?: string;
  /** Whether `content` is only the first MiB. */
  readonly isTruncated?: boolean;
}

/** A message must meet each condition that is given, and one entry of each list. Only queue ids are case-sensitive. */
export interface Selection {
  /** Each is an address, "@DOMAIN", or "<>" for the empty sender. */
  readonly from?: readonly string[] | undefined;
  readonly to?: readonly string[] | undefined;
  readonly queueIds?: readonly string[] | undefined;
  /** A part of the reason of a recipient, who must be among `to`. */
  readonly reason?: string | undefined;
  /** In seconds. */
  readonly olderThan?: number | undefined;
  readonly newerThan?: number | undefined;
  readonly withContent?: boolean;
}

export const queueActions = ["hold", "release", "retry", "delete"] as const;

export type QueueAction = (typeof queueActions)[number];

/** The queues whose messages an action can change. */
export const queuesOfAction: Readonly<Record<QueueAction, readonly string[]>> = {
  hold: ["incoming", "active", "deferred"],
  release: ["hold"],
  retry: ["deferred"],
  delete: ["maildrop", "incoming", "active", "deferred", "hold"],
};

export interface Handled {
  /** The queue ids of the messages that were changed. */
  readonly done: readonly string[];
  /** Whether Postfix runs on the node. */
  readonly runs: boolean;
  /** Why the work has ended early. */
  readonly error?: string;
}

/** The reply has the selected messages, as JSON that is compressed and then encoded in base64. */
const listingProgram: NodeProgram<{ instance: string; selection: Selection }, string> = {
  name: "the list of messages",
  entry: "delivery.listing",
  argumentsOf: withFolderCommand,
  timeoutSeconds: 600,
};

/** Changes these messages, and no later one with the same id. */
const handlingProgram: NodeProgram<
  { instance: string; action: QueueAction; messages: readonly QueuedMessage[] },
  Handled
> = {
  name: "the change of messages",
  entry: "delivery.handling",
  argumentsOf: ({ messages, ...request }) => ({
    ...withFolderCommand(request),
    queues: queuesOfAction[request.action],
    arrivals: Object.fromEntries(messages.map(({ queueId, arrivalTime }) => [queueId, arrivalTime])),
  }),
  changes: true,
  timeoutSeconds: 600,
  shownFields: ["error"],
};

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
  const result = await tryCallNode(session, clusterNode, listingProgram, { instance, selection });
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
    const request = { instance, action, messages: messages.slice(start, start + step) };
    const result = await tryCallNode(session, clusterNode, handlingProgram, request);
    handled =
      "error" in result
        ? { ...handled, error: result.error }
        : { ...result.output, done: [...handled.done, ...result.output.done] };
  }
  return handled;
}

export interface QueuedFilter {
  readonly node: string;
  /** The former value of `content_filter`. */
  readonly filter: string;
}

const filtersProgram: NodeProgram<{ unit: string }, string[]> = {
  name: "the list of content filters",
  entry: "postfix.filters",
  timeoutSeconds: 60,
};

/** A node that is down, or whose queue the login may not read, has no entry. */
export async function findQueuedFilters(
  session: NodeClient,
  status: ClusterStatus,
  unit: string,
): Promise<QueuedFilter[]> {
  const byNode = await callNodes(session, onlineNodesOf(status), filtersProgram, { unit });
  return [...byNode].flatMap(([node, filters = []]) => filters.map((filter) => ({ node, filter })));
}
