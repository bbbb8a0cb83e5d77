/**
 * Replaces the line ends and spaces that an editor shows as such, but that Postfix reads as part of a word. Text
 * without them is returned as it is, also with CRLF.
 */
import type { TextFormat } from "./textFormats";

/** Matches a run of spaces of any kind, such as U+00A0, and of the characters without a width that come with them. */
const blank = String.raw`[\t\p{Zs}\u200B\u2060\uFEFF]`;
const blanks = new RegExp(`${blank}+`, "gu");

const quoted = String.raw`"(?:[^"\\]|\\[^])*"`;

/** Matches a regular expression between its delimiters, in which every character counts. See regexp_table(5). */
const pattern = String.raw`(?<delimiter>[^\w\s#!\u200B\u2060])(?:\\[^]|(?!\k<delimiter>)[^\\])*\k<delimiter>`;
const patternStart = new RegExp(`^(?<before>${blank}*(?:if${blank}*)?(?:!${blank}*)*)${pattern}`, "iu");

const tableKey = new RegExp(String.raw`^(?:${quoted}|[^\t\p{Zs}])*`, "u");

/** Matches the start of a value that goes on with a text for people, such as "REJECT" or "550 5.7.1". */
const action = new RegExp(
  String.raw`^${blank}*(?:[45]\d\d|reject|defer(?:_if_(?:permit|reject))?|discard|hold|info|warn|prepend|replace)` +
    String.raw`(?:${blank}+[245]\.\d+\.\d+)?(?:${blank}+|$)`,
  "iu",
);

/** Replaces each space that is not ASCII by one that is, and removes the characters without a width. */
const plain = (text: string): string => text.replace(/[\u200B\u2060\uFEFF]/g, "").replace(/\p{Zs}/gu, " ");

const plainOutsideQuotes = (text: string): string =>
  text.replace(new RegExp(`${quoted}|${blank}+`, "gu"), (part) => (part.startsWith('"') ? part : plain(part)));

const mapLines = (text: string, change: (line: string) => string): string => text.split("\n").map(change).join("\n");

/** Makes the line ends and the indentation plain. */
export function withPlainLines(text: string, format: TextFormat): string {
  const mayHaveCrInPattern = format === "patterns" && text.trim().includes("\n");
  const lines = text.split(/(?<=\n)/).map((line) => {
    const kept = (mayHaveCrInPattern && patternStart.exec(line)?.[0]) || "";
    return kept + line.slice(kept.length).replace(/\r(?!\r*\n)|[\u2028\u2029]/g, "\n");
  });
  if (format === "text") return lines.join("");
  const indentation = new RegExp(`^${blank}+`, "u");
  return mapLines(lines.join(""), (line) => line.replace(indentation, plain));
}

/** Makes the spaces between fields plain. Those in comments, quotes, patterns, passwords and replies are kept. */
export function withPlainSeparators(text: string, format: TextFormat): string {
  // A table can have a million lines.
  if (format === "text" || text.search(/(?! )[\p{Zs}\u200B\u2060\uFEFF]/u) < 0) return text;
  let isInReply = false;
  return mapLines(text, (line) => {
    if (/^[ \t\r]*(#|$)/.test(line)) return line;
    if (format === "list" || format === "recipients") return plainOutsideQuotes(line);
    const isContinuation = /^[ \t]/.test(line);
    const [key, value] = isContinuation ? ["", line] : splitEntry(line, format);
    if (!isContinuation) isInReply = false;
    if (format === "settings") return key + plainValue(value, false);
    const start = isInReply ? "" : (action.exec(value)?.[0] ?? "");
    isInReply ||= start !== "";
    return key + plain(start) + (isInReply ? value.slice(start.length) : plainValue(value, true));
  });
}

/** Returns the plain key of an entry, and the rest of its line. */
function splitEntry(line: string, format: TextFormat): [string, string] {
  const match = format === "patterns" ? patternStart.exec(line) : null;
  if (match) {
    const before = match.groups?.before ?? "";
    // The flags follow the pattern, and a second pattern may follow them.
    const [rest = ""] = new RegExp(String.raw`^\w*(?:!${pattern}\w*)?`, "u").exec(line.slice(match[0].length)) ?? [];
    const end = match[0].length + rest.length;
    return [plain(before) + line.slice(before.length, end), line.slice(end)];
  }
  const [key = ""] = (format === "settings" ? /^[^=]*=?/ : tableKey).exec(line) ?? [];
  return [plainOutsideQuotes(key), line.slice(key.length)];
}

/**
 * Makes the spaces around a value plain.
 *
 * @param mayBeList Whether to do the same after a comma and after a first word such as "FILTER" or "encrypt".
 */
function plainValue(value: string, mayBeList: boolean): string {
  const quotes = [...value.matchAll(new RegExp(quoted, "g"))];
  return value.replace(blanks, (run, at: number) => {
    if (quotes.some(({ 0: quote, index }) => index < at && at < index + quote.length)) return run;
    const [before, after] = [value.slice(0, at), value.slice(at + run.length)];
    const isAtEdge = before === "" || /^\r*$/.test(after);
    return isAtEdge || (mayBeList && /,$|^\s*\w+$/.test(before)) ? plain(run) : run;
  });
}
