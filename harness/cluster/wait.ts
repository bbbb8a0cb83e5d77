/** Bounded waiting. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Outcome } from "./pulumi";
import { timed } from "./timing";

/**
 * Looks again and again until `look` gives something other than undefined, and returns that.
 *
 * @param what what is waited for, in words: it is the error's text when the time is up, with the last failure of `look`
 */
export async function eventually<T>(
  what: string,
  look: () => Promise<T | undefined> | T | undefined,
  seconds = 30,
): Promise<T> {
  const deadline = Date.now() + seconds * 1000;
  return timed("waits", async () => {
    for (;;) {
      const { found, failure } = await attempt(look);
      if (found !== undefined) return found;
      if (Date.now() >= deadline) throw new Error(`Waited ${seconds} s for ${what}${failure}`);
      await sleep(100);
    }
  });
}

/**
 * The same for what a run of the CLI brings about. The run's own end is the bound: how long it needs to get there depends on what else the
 * machine does, and a run that ends before has something to say.
 *
 * @param what what is to happen, in words
 */
export async function during<T>(
  run: Promise<Outcome>,
  what: string,
  look: () => Promise<T | undefined> | T | undefined,
): Promise<T> {
  const ended = run.then((outcome) => ({ outcome }));
  for (;;) {
    const { found, failure } = await attempt(look);
    if (found !== undefined) return found;
    const end = await Promise.race([ended, sleep(100, undefined)]);
    if (end) throw new Error(`${end.outcome.command} ended before ${what}${failure}\n${end.outcome.output}`);
  }
}

async function attempt<T>(look: () => Promise<T | undefined> | T | undefined): Promise<{ found?: T; failure: string }> {
  try {
    return { found: await look(), failure: "" };
  } catch (error) {
    return { failure: `: ${(error as Error).message}` };
  }
}
