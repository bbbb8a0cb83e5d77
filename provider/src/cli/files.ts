/** Reads and writes the files that are named on the command line. */
import { writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import * as consumers from "node:stream/consumers";
import { decodeText, withUnixLineEnds } from "../common/textEncoding";
import { UsageError } from "./usage";

interface ReadOptions {
  /** Whether only the ASCII characters count, as in a key or in known_hosts. Others may then be lost. */
  readonly isAscii?: boolean;
}

/**
 * Reads a text file, or the standard input for "-". The result is the same for each encoding and line end.
 *
 * @throws UsageError if the file cannot be read or decoded.
 */
export async function readText(file: string, { isAscii = false }: ReadOptions = {}): Promise<string> {
  let bytes: Buffer;
  try {
    bytes = await (file === "-" ? consumers.buffer(process.stdin) : readFile(file));
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
  const { text, problem } = decodeText(bytes);
  if (problem !== undefined && (!isAscii || startsAsBinary(text)))
    throw new UsageError(`${file === "-" ? "the standard input" : file} ${problem}`);
  return withUnixLineEnds(text);
}

/** A comment in UTF-16 can leave control characters too, but not in the first word of the file. */
const startsAsBinary = (text: string): boolean => /^\s*[^\s#]*[^\P{Cc}\s]/u.test(text);

/** Writes a text file. Throws a UsageError if it cannot be written. */
export function writeText(file: string, text: string): void {
  try {
    writeFileSync(file, text);
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
