/** Delivers the mail that is queued on a node in standby, or says what stays. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { describeHandicaps } from "../../mail/queues/model/drainHandicaps";
import { countQueuedMessages, describeQueue, toQueueCounts, type Queue } from "../../mail/queues/model/queues";
import { drainQueue } from "../../mail/queues/drain";
import { findNode, readQueue } from "../../mail/queues/queues";
import { withInterruptSignal } from "../interrupt";
import type { WaitOptions } from "./wait";

export interface QueueOutcome {
  readonly instance: string;
  readonly delivered: number;
  /** The messages that were returned to their senders. */
  readonly bounced: number;
  /** The mail that stays on the node. It is missing if the queue could not be read. */
  readonly left?: Queue | undefined;
  /** Why mail stays, or why the queue could not be read. */
  readonly reasons: readonly string[];
}

/** A failure is part of the outcome, because the mail is safe on the node's disk. */
export async function emptyQueue(
  session: NodeClient,
  node: string,
  instance: string,
  { seconds, tell }: WaitOptions,
): Promise<QueueOutcome> {
  const untouched = { instance, delivered: 0, bounced: 0 };
  let left: Queue | undefined;
  try {
    left = toQueueCounts(await readQueue(session, await findNode(session, node), instance));
    if (countQueuedMessages(left) === left.hold) return { ...untouched, left, reasons: [] };
    const tellQueue = (queue: Queue): void => {
      if (countQueuedMessages(queue) > 0) tell(`Delivering the queue of ${node}: ${describeQueue(queue)}`);
    };
    tellQueue(left);
    const { delivered, bounced, after, reasons, handicaps, endedBy } = await withInterruptSignal(
      (text) => tell(text.trim()),
      (signal) => drainQueue(session, node, { instance, seconds, signal, tell: tellQueue }),
    );
    if (endedBy === "person") throw new InterruptedDrain("cluster", `the delivery of the queue was interrupted.`);
    const hindrances = [
      ...(endedBy ? ["the delivery ended before each message was tried"] : []),
      ...(handicaps.length > 0 ? [describeHandicaps(handicaps)] : []),
      ...reasons,
    ];
    return { instance, delivered, bounced, left: after, reasons: countQueuedMessages(after) > 0 ? hindrances : [] };
  } catch (error) {
    if (!(error instanceof PacemakerError) || error instanceof InterruptedDrain) throw error;
    return { ...untouched, left, reasons: [error.message] };
  }
}

/** After Ctrl-C, the command must fail, so that a script does not go on to the upgrade. */
class InterruptedDrain extends PacemakerError {}
