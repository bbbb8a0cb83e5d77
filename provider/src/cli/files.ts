/** Reads and writes the files that are named on the command line. */
import { writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import * as consumers from "node:stream/consumers";
import { decodeText, notText, withUnixLineEnds, type DecodeOptions } from "../common/textEncoding";
import { UsageError } from "./usage";

/**
 * Reads a text file, or the standard input for "-". The result is the same for each encoding and line end.
 *
 * @throws UsageError if the file cannot be read or decoded.
 */
export async function readText(file: string, options?: DecodeOptions): Promise<string> {
  let bytes: Buffer;
  try {
    bytes = await (file === "-" ? consumers.buffer(process.stdin) : readFile(file));
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
  const text = decodeText(bytes, options);
  if (text === undefined) throw new UsageError(`${file === "-" ? "the standard input" : file} ${notText}`);
  return withUnixLineEnds(text);
}

/** Writes a text file. Throws a UsageError if it cannot be written. */
export function writeText(file: string, text: string): void {
  try {
    writeFileSync(file, text);
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
