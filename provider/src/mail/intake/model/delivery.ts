/** Builds the programs that tell on a node whether its mail leaves, and which certificates its Postfix presents. */
import type { TimeoutScale } from "../../../common/timeoutFactor";
import { findConfigFolderCommand } from "../../model/instance";
import { programOf } from "../../../node/program";

/** How long a message may wait before that is reported. */
export const patienceSeconds = 120;

/** The part of a long queue whose reasons have been read. */
export interface Sample {
  readonly read: number;
  /** How many of these have the problem. */
  readonly affected: number;
}

/** Mail that Postfix should have delivered. stalls.py has the rules. */
export interface Stall {
  /**
   * - `qmgr`, `pickup`: that daemon does not take the messages from its queue.
   * - `hop`: a transport, a filter, a mail store or a relay takes no message.
   * - `busy`: a filter, or a server on the node, takes no further message while it is at work for a session.
   * - `everywhere`: much mail has been deferred, and none has been delivered since.
   * - `limit`: the active queue is full. The reason has the settings that limit it.
   * - `bounces`: the relay refuses everything. These messages have left the queue.
   */
  readonly cause: "qmgr" | "pickup" | "hop" | "busy" | "everywhere" | "limit" | "bounces";
  /** With a `sample`, this is the exact number of the messages from which that was taken. */
  readonly messages: number;
  readonly sample?: Sample;
  /** How long the oldest of them has waited. */
  readonly seconds: number;
  /** Postfix's reason for the latest attempt, or what that attempt still waits for. Empty if there was none. */
  readonly reason: string;
}

/** The messages of a queue that are not on hold. */
export interface WaitingMail extends Omit<Stall, "cause"> {
  /** How long ago a running Postfix would have tried one of them. */
  readonly overdueSeconds: number;
  /** Only for a passive node. */
  readonly stuck?: StuckMail | null;
}

/** The messages that an automatic drain keeps, and that waiting will not deliver. */
export interface StuckMail extends Omit<Stall, "cause"> {
  /**
   * That of the oldest message.
   *
   * - `unbound`: the node lacks the address from which Postfix must send.
   * - `failed`: the last attempt has failed, and not because the destination defers.
   * - `expired`: the message's lifetime is over.
   */
  readonly cause: "unbound" | "failed" | "expired";
}

export interface ServerCertificate {
  readonly path: string;
  readonly pem: string;
}

export interface DeliveryReport {
  readonly certificates: readonly ServerCertificate[];
  /** The waiting mail in the Postfix queue of the node. Undefined if the queue could not be read, which needs root. */
  readonly queue?: { readonly waiting: WaitingMail | null; readonly stall: Stall | null };
  /** The nftables table of `gracePeriod`, if it pauses new connections although no move is under way. */
  readonly pauseTable?: string | null;
}

/** Returns the Python program that prints a `DeliveryReport` as JSON. */
export function deliveryProgram(
  service: string,
  instance: string,
  scale: TimeoutScale,
  patience = patienceSeconds,
): string {
  return programOf("delivery.report", scale, [service, String(patience), ...findConfigFolderCommand(instance)]);
}

/** Returns the Python program that prints only the certificates. */
export function certificatesProgram(instance: string, scale: TimeoutScale): string {
  return programOf("delivery.certificates", scale, findConfigFolderCommand(instance));
}
