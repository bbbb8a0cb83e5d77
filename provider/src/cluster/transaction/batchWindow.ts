/**
 * What Pulumi has just asked about is about to be made: a program's resources come one shortly after the other, and those that
 * come together cost one transaction.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { patience } from "./batchSlots";
import type { ClusterSession } from "../../session/clusterSession";
import type { BatchWindow } from "./queue";

/** How long changes wait in all while one begins after the other, in milliseconds. */
const longest = 30_000;

/** So many in a row are a program that has more of them. */
const many = 5;

/** How long Pulumi takes from one to the next, in milliseconds; and one that begins to be ready, where it need not look at anything. */
const pace = 50;

const isRecent = (at: number, within = patience): boolean =>
  Date.now() - at < within;

/** Notes that this will be changed next, for which nothing has begun yet. */
export function expectChange(session: ClusterSession, what: string): void {
  const coming = session.queue.window;
  coming.lastExpectedAt = Date.now();
  coming.expected.set(what, coming.lastExpectedAt);
}

/** It has begun. */
export function changeBegins(session: ClusterSession, what: string): void {
  const coming = session.queue.window;
  if (!coming.expected.delete(what)) return;
  // Who still waits has seen no pause, whatever the clock says of a process that was busy itself.
  const isNext = coming.waiting > 0 || isRecent(coming.lastStartedAt);
  coming.consecutive = isNext ? coming.consecutive + 1 : 1;
  coming.lastStartedAt = Date.now();
  coming.inFlight += 1;
  // It was something else that took long.
  if (coming.inFlight > coming.maxInFlight) coming.maxInFlight = Infinity;
}

function areMoreToCome(coming: BatchWindow): boolean {
  const {
    expected,
    lastExpectedAt,
    lastStartedAt,
    consecutive,
    inFlight,
    maxInFlight,
  } = coming;
  if (inFlight >= maxInFlight) return false;
  // What never begins, such as where another resource has failed, is not waited for by every change that comes after; where one
  // has begun after the other, the next one may have been asked about long ago.
  const within = consecutive > 1 ? longest : patience;
  return (
    isRecent(Math.max(lastExpectedAt, lastStartedAt), pace) ||
    [...expected.values()].some((since) => isRecent(since, within)) ||
    (consecutive >= many && isRecent(lastExpectedAt))
  );
}

/**
 * Waits while changes are expected, and one begins after the other: they will be ready at once. Where Pulumi has as many
 * under way as it may, none begins before one of those is made: that is waited for once, and from then on so many are enough.
 */
export async function untilBegun(session: ClusterSession): Promise<void> {
  const end = Date.now() + longest;
  const coming = session.queue.window;
  // By the clock alone, what came while this process itself was busy would be missed: it is heard at the next turn.
  let quiet = 0;
  let begun = coming.lastStartedAt;
  coming.waiting += 1;
  while (areMoreToCome(coming) && quiet < patience && Date.now() < end) {
    await sleep(pace / 2);
    quiet = coming.lastStartedAt === begun ? quiet + pace / 2 : 0;
    begun = coming.lastStartedAt;
  }
  coming.waiting -= 1;
  if (quiet >= patience && coming.expected.size > 0 && coming.inFlight >= many)
    coming.maxInFlight = Math.min(coming.maxInFlight, coming.inFlight);
  coming.inFlight = 0;
}
