/** Controls the fake clock of a unit test (scripts/testing/clock.ts). */
import type { Clock } from "@sinonjs/fake-timers";

/** Moves the time of day without running a timer, as a blocked event loop or a correction of the clock does. */
export function shiftClock(milliseconds: number): void {
  (setTimeout as unknown as { clock: Clock }).clock.setSystemTime(Date.now() + milliseconds);
}

/** Returns the result of work that must not wait for a timer, and rejects if it does. */
export function withoutTimers<T>(work: Promise<T>): Promise<T> {
  const timer = new Promise<never>((_, reject) => setTimeout(() => reject(new Error("It waits for a timer.")), 1));
  return Promise.race([work, timer]);
}
