/** Turns the bytes of a server's file into text that a program can declare, and that Postfix reads the same way. */
import { isUtf8 } from "node:buffer";

/**
 * Decodes a file as UTF-8. A comment line in another encoding is read as Latin-1. Returns undefined if the file is
 * binary, or has such bytes in a line that counts.
 */
export function decodeFile(content: Buffer): string | undefined {
  if (content.includes(0)) return undefined;
  if (isUtf8(content)) return content.toString("utf8");
  const lines = content
    .toString("latin1")
    .split("\n")
    .map((line) => {
      const bytes = Buffer.from(line, "latin1");
      return isUtf8(bytes) ? bytes.toString("utf8") : /^[ \t]*#/.test(line) ? line : undefined;
    });
  return lines.includes(undefined) ? undefined : lines.join("\n");
}

/** Turns the entries that begin in these lines into comments, with their continuation lines. The first line is 1. */
export function commentOutEntries(text: string, lineNumbers: readonly number[]): string {
  const starts = new Set(lineNumbers);
  let isInEntry = false;
  const lines = text.split("\n").map((line, index) => {
    if (/^[ \t\r]*(#|$)/.test(line)) return line;
    isInEntry = starts.has(index + 1) || (isInEntry && /^[ \t]/.test(line));
    return isInEntry ? `# ${line}` : line;
  });
  return lines.join("\n");
}
