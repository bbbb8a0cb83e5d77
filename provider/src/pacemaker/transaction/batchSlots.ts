/** Lets a change that is still being prepared reserve a slot in the next transaction. */
import { deferred, withTimeoutFallback } from "../../common/deferred";
import type { BatchSlot } from "./plan";
import { warmUpPcsRunner } from "./stageOnNode";
import type { ClusterWriter } from "./writer";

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
