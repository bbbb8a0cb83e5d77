/** Decodes the text files that users give us, in the encodings in which Windows and its shells save them. */
import { isUtf8 } from "node:buffer";

export interface DecodedText {
  /** The text without byte order marks. Its line ends are unchanged. */
  readonly text: string;
  /**
   * Why `text` may differ from what was written, as the rest of a sentence about the file. It quotes nothing. The ASCII
   * characters are still there, which is enough for keys and known_hosts: they have other characters only in comments.
   */
  readonly problem?: string;
}

/** Decodes UTF-8, and UTF-16 in both byte orders, each with or without a byte order mark. */
export function decodeText(bytes: Buffer): DecodedText {
  const order = findUtf16Order(bytes);
  if (order) {
    const text = decodeUtf16(bytes, order);
    if (text !== undefined) return { text: stripByteOrderMarks(text) };
  }
  const text = bytes.toString("utf8");
  if (order || text.includes("\0")) {
    const isUtf32 = /^(\xFF\xFE\0\0|\0\0\xFE\xFF|[^\0]\0\0\0|\0\0\0[^\0])/.test(bytes.toString("latin1", 0, 4));
    const cause = isUtf32
      ? "is in UTF-32"
      : "is neither UTF-8 nor complete UTF-16: it is cut off, mixes both, or is not text";
    return { text: keepAscii(text), problem: `${cause}. Save it as UTF-8` };
  }
  return {
    text: stripByteOrderMarks(text),
    ...(!isUtf8(bytes) && {
      problem: `has a character in line ${lineOfFirstLoss(text)} that is neither UTF-8 nor UTF-16. Save it as UTF-8`,
    }),
  };
}

/**
 * Like `decodeText`, for a file that another program has already read as UTF-8, such as `readFileSync(path, "utf8")` or
 * `pulumi config set`. UTF-16 then has NUL characters, and U+FFFD in place of its mark and of other invalid bytes.
 */
export function recoverText(given: string): DecodedText {
  if (!given.includes("\0") && !given.startsWith("\uFFFD\uFFFD")) return { text: stripByteOrderMarks(given) };
  const unmarked = given.replace(/^\uFFFD{1,2}/, "");
  const bytes = Buffer.from(unmarked);
  const hasLostOrder = unmarked !== given && unmarked !== "" && findUtf16Order(bytes) === undefined;
  if (hasLostOrder || unmarked.includes("\uFFFD"))
    return {
      text: keepAscii(given),
      problem: `is UTF-16 that was read as UTF-8, which has destroyed a character in line ${hasLostOrder ? 1 : lineOfFirstLoss(unmarked)}. Save it as UTF-8`,
    };
  // Pulumi and `trim` remove a final line feed, which is half of a character in big-endian UTF-16.
  const isTrimmed = bytes.length % 2 === 1 && bytes[0] === 0 && bytes.at(-1) === 0;
  return decodeText(isTrimmed ? Buffer.from(`${unmarked}\n`) : bytes);
}

/** Replaces CRLF and CR by LF. */
export const withUnixLineEnds = (text: string): string => text.replace(/\r*\n|\r/g, "\n");

/** A mark can start any line, also after indentation, if the text was joined from several files. */
const stripByteOrderMarks = (text: string): string => text.replace(/^([ \t]*)\uFEFF+/gm, "$1");

/** Returns what is left of wide characters that were read as UTF-8: each ASCII character, without its NUL bytes. */
const keepAscii = (text: string): string => text.replaceAll("\0", "").replace(/^[\uFFFD\uFEFF]+/gm, "");

const lineOfFirstLoss = (text: string): number =>
  withUnixLineEnds(text.slice(0, text.indexOf("\uFFFD")).replaceAll("\0", "")).split("\n").length;

type ByteOrder = "little" | "big";

/** Without a mark, UTF-16 is recognized by the NUL byte of its first character, which is ASCII in all of our formats. */
function findUtf16Order([first, second]: Buffer): ByteOrder | undefined {
  if ((first === 0xff && second === 0xfe) || (first && second === 0)) return "little";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second)) return "big";
  return undefined;
}

/** Returns undefined unless all of the bytes are text in UTF-16. */
function decodeUtf16(bytes: Buffer, order: ByteOrder): string | undefined {
  // An appended line of UTF-8 would be valid UTF-16, but of other characters.
  const endsInUtf8 = /[ -~]{3}\r?\n$/.test(bytes.subarray(-5).toString("latin1"));
  if (bytes.length % 2 === 1 || endsInUtf8) return undefined;
  const text = (order === "big" ? Buffer.from(bytes).swap16() : bytes).toString("utf16le");
  return /[\0\p{Surrogate}]/u.test(text) ? undefined : text;
}
