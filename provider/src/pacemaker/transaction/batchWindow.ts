/**
 * Decides how long a transaction waits for more changes, and lets a change reserve a slot in it. Pulumi creates or
 * updates a resource soon after it checks it, and sends a program's resources in quick succession, so a short wait lets
 * them share one transaction.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { BatchWindow, ClusterWriter } from "./writer";
import { deferred, withTimeoutFallback } from "../../common/promises";
import type { BatchSlot } from "./plan";
import { warmUpPcsRunner } from "./stageOnNode";

/** How long a transaction waits for further changes. This is roughly the cost of running another transaction. */
export const batchWindowMs = 500;

/** Reserves a slot, so that changes that are ready wait briefly for the caller's change and share a transaction. */
export function reserveBatchSlot({ queue }: ClusterWriter): BatchSlot {
  const slots = queue.reservedSlots;
  const { promise, resolve } = deferred();
  const slot: BatchSlot = {
    ended: promise,
    end() {
      slots.delete(slot);
      resolve();
    },
  };
  slots.add(slot);
  return slot;
}

/** Waits up to `batchWindowMs` for the reserved slots to be released. Each slot is waited for only once. */
export async function awaitReservedSlots(session: ClusterWriter): Promise<void> {
  const slots = session.queue.reservedSlots;
  if (slots.size === 0) return;
  // Use the wait to start the pcs runner.
  await warmUpPcsRunner(session);
  const reserved = [...slots];
  // Drop the reservations, so that a slow change delays only this transaction and not every later one.
  slots.clear();
  await withTimeoutFallback(batchWindowMs, Promise.all(reserved.map(({ ended }) => ended)), () => undefined);
}

/** The maximum total time that a transaction waits while further changes keep starting. */
const maxBatchWaitMs = 30_000;

/** After this many consecutive changes, the program is assumed to have more of them. */
const longRunLength = 5;

/**
 * The typical time between two of Pulumi's calls. It is also about the time that a started change needs to reach the
 * queue if it does not have to read the cluster.
 */
const callIntervalMs = 50;

const isRecent = (timestamp: number, maxAgeMs = batchWindowMs): boolean => Date.now() - timestamp < maxAgeMs;

/** Records that Pulumi has checked a resource, so its create or update is expected soon. */
export function expectChange(session: ClusterWriter, changeKey: string): void {
  const window = session.queue.window;
  window.lastExpectedAt = Date.now();
  window.expected.set(changeKey, window.lastExpectedAt);
}

/** Records that an expected change has started. A change that was not expected is ignored. */
export function recordChangeStart(session: ClusterWriter, changeKey: string): void {
  const window = session.queue.window;
  if (!window.expected.delete(changeKey)) return;
  // While a transaction is waiting, count this change as consecutive even after a gap: the gap may have been caused by
  // our own blocked event loop.
  const isConsecutive = window.waiting > 0 || isRecent(window.lastStartedAt);
  window.consecutive = isConsecutive ? window.consecutive + 1 : 1;
  window.lastStartedAt = Date.now();
  window.inFlight += 1;
  // More changes have started than the estimated `--parallel` limit allows, so the estimate was wrong. Discard it.
  if (window.inFlight > window.maxInFlight) window.maxInFlight = Infinity;
}

/** Whether more changes are likely to start soon enough to be worth waiting for. */
function areMoreChangesExpected(window: BatchWindow): boolean {
  const { expected, lastExpectedAt, lastStartedAt, consecutive, inFlight, maxInFlight } = window;
  if (inFlight >= maxInFlight) return false;
  // An expected change may never start, for example if another resource failed, so the expectation expires quickly.
  // During a run of consecutive changes it lasts longer, because Pulumi may have checked the next resource long ago.
  const maxAgeMs = consecutive > 1 ? maxBatchWaitMs : batchWindowMs;
  return (
    isRecent(Math.max(lastExpectedAt, lastStartedAt), callIntervalMs) ||
    [...expected.values()].some((checkedAt) => isRecent(checkedAt, maxAgeMs)) ||
    (consecutive >= longRunLength && isRecent(lastExpectedAt))
  );
}

/**
 * Waits while more changes are expected and keep starting, so that they can join the next transaction.
 *
 * If Pulumi has reached its `--parallel` limit, no change starts until another finishes. The first such stall is waited
 * out and recorded as `maxInFlight`. Later waits end as soon as that many changes have started.
 */
export async function awaitBatchWindow(session: ClusterWriter): Promise<void> {
  const deadline = Date.now() + maxBatchWaitMs;
  const window = session.queue.window;
  // Count idle time in sleep intervals and not by the clock. Otherwise a blocked event loop would end the wait before
  // the calls that arrived in the meantime are handled.
  let idleMs = 0;
  let lastSeenStart = window.lastStartedAt;
  window.waiting += 1;
  while (areMoreChangesExpected(window) && idleMs < batchWindowMs && Date.now() < deadline) {
    await sleep(callIntervalMs / 2);
    idleMs = window.lastStartedAt === lastSeenStart ? idleMs + callIntervalMs / 2 : 0;
    lastSeenStart = window.lastStartedAt;
  }
  window.waiting -= 1;
  if (idleMs >= batchWindowMs && window.expected.size > 0 && window.inFlight >= longRunLength)
    window.maxInFlight = Math.min(window.maxInFlight, window.inFlight);
  window.inFlight = 0;
}
