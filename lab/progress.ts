/** Logs the progress of long commands, so that they do not appear to hang. */

import type { CommandOptions } from "./command";

const defaultIntervalMs = 10_000;
const maxLineLength = 100;

/**
 * Runs `work`, and logs the elapsed time and its last line of output every ten seconds.
 *
 * @param work passes `onLine` to the program that it runs
 */
export async function withProgress<T>(
  what: string,
  log: (line: string) => void,
  work: (onLine: CommandOptions["onLine"]) => Promise<T>,
  intervalMs = defaultIntervalMs,
): Promise<T> {
  const started = Date.now();
  let last = "";
  const timer = setInterval(() => {
    const seconds = Math.round((Date.now() - started) / 1000);
    log(`  ${what}: ${seconds} s${last && `, ${last}`}`);
  }, intervalMs);
  try {
    return await work((line) => {
      if (line.trim()) last = line.trim().slice(0, maxLineLength);
    });
  } finally {
    clearInterval(timer);
  }
}
