/** Reads a lookup table that the program gives by its path. Only a piece of it is in memory at a time. */
import { createHash } from "node:crypto";
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { errorMessage, PacemakerError } from "../../../common/errors";
import { recoverText } from "../../../common/textEncoding";
import { hasAddressKeys, normalizeMapText, withAliasColons } from "./mapText";
import type { TextFormat } from "./textFormats";

export const maxTableFileBytes = 256 << 20;

/** V8 frees a larger string much later. */
const blockBytes = 48 << 10;

/** How the nodes read the table. A table of aliases gets a colon after each name. */
export type TableFormat = TextFormat | "aliases";

/** What the state has of such a table. */
export interface TableFile {
  /** On the admin host, relative to the project's folder. */
  readonly path: string;
  readonly format: TableFormat;
  /** The SHA-256 of the text that the nodes get. */
  readonly sha256: string;
}

const refusal = (path: string, problem: string): PacemakerError =>
  new PacemakerError("validation", `the table ${path} ${problem}`);

function* blocksOf(path: string): Generator<Buffer> {
  let handle: number | undefined;
  try {
    const found = statSync(path);
    if (!found.isFile()) throw refusal(path, "is not a regular file");
    if (found.size > maxTableFileBytes)
      throw refusal(path, `has ${found.size} bytes, and the limit is ${maxTableFileBytes >> 20} MiB`);
    handle = openSync(path, "r");
    const block = Buffer.alloc(blockBytes);
    for (let length; (length = readSync(handle, block)) > 0;) yield block.subarray(0, length);
  } catch (error) {
    throw error instanceof PacemakerError ? error : refusal(path, `cannot be read: ${errorMessage(error)}`);
  } finally {
    if (handle !== undefined) closeSync(handle);
  }
}

/** Yields the text in pieces that end before an entry, so that an entry stays with its continuation lines. */
function* entriesOf(path: string): Generator<string> {
  const encodings: Readonly<Record<string, string>> = { fffe: "utf-16le", feff: "utf-16be" };
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  const decode = (block?: Buffer): string => {
    decoder ??= new TextDecoder(encodings[block?.toString("hex", 0, 2) ?? ""], { fatal: true });
    try {
      const text = decoder.decode(block, { stream: block !== undefined });
      if (!text.includes("\0")) return text;
    } catch {
      // The refusal follows.
    }
    throw refusal(
      path,
      "is neither UTF-8 nor UTF-16 with a byte order mark, or has a NUL character. Save it as UTF-8 text",
    );
  };
  let rest = "";
  for (const block of blocksOf(path)) {
    const text = decode(block);
    const end = /^.*\n(?=[!"$-~])/s.exec(text)?.[0].length;
    if (end !== undefined) yield rest + text.slice(0, end);
    rest = end === undefined ? rest + text : text.slice(end);
  }
  yield rest + decode();
}

function* preparedPieces(path: string, format: TableFormat): Generator<string> {
  for (const piece of entriesOf(path)) {
    const text = normalizeMapText(recoverText(piece).text, format === "aliases" ? "table" : format);
    yield format === "aliases" ? withAliasColons(text) : text;
  }
}

/** @throws PacemakerError (validation) if the file cannot be read, is too large or is not text. */
export function describeTableFile(path: string, format: TableFormat): TableFile {
  const hash = createHash("sha256");
  for (const piece of preparedPieces(path, format)) hash.update(piece);
  return { path, format, sha256: hash.digest("hex") };
}

export function tableFileHasAddressKeys(path: string): boolean {
  for (const piece of preparedPieces(path, "table")) if (hasAddressKeys(piece)) return true;
  return false;
}

/**
 * Yields the text for the nodes.
 *
 * @throws PacemakerError at its end, if the file has changed since it was described.
 */
export function* readTableFile({ path, format, sha256 }: TableFile): Generator<string> {
  const hash = createHash("sha256");
  for (const piece of preparedPieces(path, format)) {
    hash.update(piece);
    yield piece;
  }
  if (hash.digest("hex") !== sha256)
    throw refusal(path, "is no longer the one that this update has checked. Nothing was changed: run this again.");
}

/** The nodes look for next hops and accounts in this much of a table: `MAX_PARSED_BYTES` in postfix/digests.py. */
const startLength = 4 << 20;

/** Returns the whole lines at the start of a table, or undefined if its file cannot be read. */
export function startOfTable(pieces: Iterable<string>): string | undefined {
  let start = "";
  try {
    for (const piece of pieces) {
      start += piece;
      if (start.length > startLength) return start.slice(0, start.lastIndexOf("\n", startLength - 1) + 1);
    }
    return start;
  } catch (error) {
    if (error instanceof PacemakerError) return undefined;
    throw error;
  }
}
