/** Decodes the text that users give us. It is UTF-8, unless its byte order mark says UTF-16. */
import { TextDecoder } from "node:util";

const encodingsByMark: Readonly<Record<string, string>> = { fffe: "utf-16le", feff: "utf-16be" };

/** Why a file cannot be decoded, as the rest of a sentence about it. */
export const notText = "is neither UTF-8 nor UTF-16 with a byte order mark, or has a NUL character. Save it as UTF-8";

export interface DecodeOptions {
  /** Whether only the ASCII characters count, as in a key or in known_hosts, whose comments may be in any code page. */
  readonly isAscii?: boolean;
}

/** Returns the decoder for a file that starts with these bytes. It throws on invalid bytes. */
export function decoderFor(start: Buffer, { isAscii = false }: DecodeOptions = {}): TextDecoder {
  const encoding = encodingsByMark[start.toString("hex", 0, 2)];
  return new TextDecoder(encoding, { fatal: encoding !== undefined || !isAscii });
}

/** Returns the text of a file without its byte order mark, or undefined if it is `notText`. */
export function decodeText(bytes: Buffer, options?: DecodeOptions): string | undefined {
  try {
    const text = decoderFor(bytes, options).decode(bytes);
    return text.includes("\0") ? undefined : text;
  } catch {
    return undefined;
  }
}

/**
 * Returns why a string is not text, as the rest of a sentence about it. `readFileSync(path, "utf8")` and `pulumi config
 * set` turn a file in UTF-16 into a string with NUL characters, and with U+FFFD in place of its byte order mark.
 */
export function findTextProblem(text: string): string | undefined {
  return text.includes("\0") || text.startsWith("\uFFFD\uFFFD")
    ? "has a NUL character, or was read from a file in UTF-16. Save it as UTF-8"
    : undefined;
}

/** `readFileSync` keeps the mark of UTF-8. It can start any line, also after indentation, if several files were joined. */
export const withoutByteOrderMarks = (text: string): string => text.replace(/^([ \t]*)\uFEFF+/gm, "$1");

/** Replaces CRLF and CR by LF. */
export const withUnixLineEnds = (text: string): string => text.replace(/\r*\n|\r/g, "\n");
