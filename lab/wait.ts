/** Polling with a timeout. */

import { setTimeout as sleep } from "node:timers/promises";

export interface WaitOptions {
  timeoutMs: number;
  /** Restarts the timeout whenever the check's result changes. Use it only if each change is progress. */
  sinceChange?: boolean;
  intervalMs?: number;
  signal?: AbortSignal;
  /** Called with the check's result whenever that changes. */
  onMissing?: (missing: string) => void;
}

/** Polls until `check` returns undefined. Any other result describes what is missing, for the timeout error. */
export async function waitUntil(
  what: string,
  check: () => Promise<string | undefined>,
  options: WaitOptions,
): Promise<void> {
  let before = "";
  let deadline = Date.now() + options.timeoutMs;
  for (;;) {
    options.signal?.throwIfAborted();
    const missing = await check();
    if (missing === undefined) return;
    if (missing !== before) {
      options.onMissing?.(missing);
      if (options.sinceChange) deadline = Date.now() + options.timeoutMs;
    }
    before = missing;
    if (Date.now() >= deadline) {
      throw new Error(`Waited ${Math.round(options.timeoutMs / 1000)} s for ${what}: ${missing}`);
    }
    await sleep(options.intervalMs ?? 100);
  }
}

/** Like Promise.all, but it waits for all promises to settle before it rejects. */
export async function allDone(work: readonly Promise<unknown>[]): Promise<void> {
  const failed = (await Promise.allSettled(work)).find((outcome) => outcome.status === "rejected");
  if (failed) throw failed.reason;
}
