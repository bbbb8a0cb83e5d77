import { deferred, withTimeoutFallback } from "../../common/deferred";
import { warmUp } from "../cibReader";
import type { ClusterSession } from "../../session/clusterSession";

/** A change that is sure to come, when what must be done before it is done. */
export interface Announcement {
  /** It has come, or will not come. */
  end(): void;
  readonly ended: Promise<void>;
}

/** How long changes wait for those that are announced, in milliseconds: about what another transaction would cost. */
export const patience = 500;

/** Lets the changes that are ready wait a moment for one that is not, so that all travel together. */
export function announce({ queue }: ClusterSession): Announcement {
  const all = queue.reservedSlots;
  const { promise, resolve } = deferred();
  const announcement: Announcement = {
    ended: promise,
    end() {
      all.delete(announcement);
      resolve();
    },
  };
  all.add(announcement);
  return announcement;
}

/** Waits for what is announced, once. */
export async function gather(session: ClusterSession): Promise<void> {
  const all = session.queue.reservedSlots;
  if (all.size === 0) return;
  // The time is not lost. Where it cannot be done, staging itself meets and tells what is in its way.
  await warmUp(session).catch(() => undefined);
  const coming = [...all];
  // Once is enough: what takes long must not hold up every transaction until then.
  all.clear();
  await withTimeoutFallback(
    patience,
    Promise.all(coming.map(({ ended }) => ended)),
    () => undefined,
  );
}
