/** Builds the programs that list the messages in a node's queue, and that hold, release, retry or delete them. */
import type { TimeoutScale } from "../../../common/timeoutFactor";
import { programOf } from "../../../node/program";
import { findConfigFolderCommand } from "../../model/instance";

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

/** Returns the Python program that prints the selected messages, as compressed JSON. */
export function listingProgram(instance: string, selection: Selection, scale: TimeoutScale): string {
  return programOf("delivery.listing", scale, [JSON.stringify(selection), ...findConfigFolderCommand(instance)]);
}

/** Returns the Python program that changes these messages, and no later one with the same id. It prints a `Handled`. */
export function handlingProgram(
  instance: string,
  action: QueueAction,
  messages: readonly QueuedMessage[],
  scale: TimeoutScale,
): string {
  const arrivals = Object.fromEntries(messages.map(({ queueId, arrivalTime }) => [queueId, arrivalTime]));
  const request = [action, queuesOfAction[action].join(" "), JSON.stringify(arrivals)];
  return programOf("delivery.handling", scale, [...request, ...findConfigFolderCommand(instance)]);
}
