/** The loop beneath every wait for the cluster or a node. */
import { setTimeout as sleep } from "node:timers/promises";
import type { TimeoutScale } from "./timeoutFactor";

export interface PollOptions {
  /** The pause before the next round. A function gets the number of pauses so far. */
  readonly intervalMs: number | ((pauses: number) => number);
  /** The connection whose nodes each round queries. If its `timeoutFactor` is above 1, the pauses grow with the rounds. */
  readonly nodes?: TimeoutScale;
  /** Ends the current pause early. The caller decides in the next round whether to stop. */
  readonly signal?: AbortSignal | undefined;
  /** Replaces the plain sleep, for a pause that an event can end early. */
  readonly pause?: (milliseconds: number) => Promise<void>;
}

export interface PollRound {
  /** The time since the loop began. */
  elapsedMs(): number;
  /** Whether more than this many seconds have passed since the loop began. */
  isPast(seconds: number): boolean;
  /** Returns true once after 10 s, once after 20 s, and so on with doubling intervals. */
  isProgressDue(): boolean;
}

const firstProgressMs = 10_000;

/** With a `timeoutFactor` above 1, a poll pauses for up to `ratio` times the duration of its last query, and `maxMs` at most. */
const slowNodeRest = { ratio: 2, maxMs: 15_000 };

/** Yields at once, and then after each pause. It never ends: the caller returns, or throws at its time limit. */
export async function* poll({
  intervalMs,
  nodes: { timeoutFactor = 1 } = {},
  signal,
  pause = (milliseconds) => sleep(milliseconds, undefined, { signal }).catch(() => undefined),
}: PollOptions): AsyncGenerator<PollRound, never> {
  const startedAt = Date.now();
  const elapsedMs = (): number => Date.now() - startedAt;
  let nextProgressMs = firstProgressMs;
  const round: PollRound = {
    elapsedMs,
    isPast: (seconds) => elapsedMs() > seconds * 1000,
    isProgressDue() {
      if (elapsedMs() <= nextProgressMs) return false;
      nextProgressMs *= 2;
      return true;
    },
  };
  for (let pauses = 0; ; pauses += 1) {
    const roundStartedAt = Date.now();
    yield round;
    // Queries without a rest would take the processor of a slow node from the start that they wait for.
    const restMs = (Date.now() - roundStartedAt) * Math.min(slowNodeRest.ratio, timeoutFactor - 1);
    const usualMs = typeof intervalMs === "number" ? intervalMs : intervalMs(pauses);
    await pause(Math.max(usualMs, Math.min(slowNodeRest.maxMs, restMs)));
  }
}

/** Follows a `poll` loop in a function that returns a value. The compiler cannot see that the loop never ends. */
export function pollNeverEnds(): never {
  throw new Error();
}
