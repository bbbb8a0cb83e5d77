/** Reads and writes the files that are named on the command line. */
import { readFileSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import * as consumers from "node:stream/consumers";
import { UsageError } from "./usage";

/**
 * Reads a text file, or the standard input for "-".
 *
 * @throws UsageError if the file cannot be read.
 */
export function readText(file: string): string {
  return withUsageError(() => readFileSync(file === "-" ? 0 : file, "utf8"));
}

/** Like `readText`, but signal handlers run while it waits for a pipe or a terminal. */
export async function readTextAsync(file: string): Promise<string> {
  try {
    return await (file === "-" ? consumers.text(process.stdin) : readFile(file, "utf8"));
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

/** Writes a text file. Throws a UsageError if it cannot be written. */
export function writeText(file: string, text: string): void {
  withUsageError(() => writeFileSync(file, text));
}

function withUsageError<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
