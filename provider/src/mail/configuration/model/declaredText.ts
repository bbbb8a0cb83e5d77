/**
 * Turns the declared content of a file into the text that Postfix must get in order to read it as it was meant. No
 * function here adds or removes a line that an editor shows, so line numbers stay valid.
 */
import { PacemakerError } from "../../../common/errors";
import { findTextProblem, withoutByteOrderMarks } from "../../../common/textEncoding";
import type { DesiredFile } from "../../../pacemaker/model/files";
import type { TextFormat } from "./tableUses";
import { isBlankOrComment } from "./syntax";

// The functions below replace the line ends and spaces that an editor shows as such, but that Postfix reads as part of a
// word. Text without them is returned as it is, also with CRLF.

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
function withPlainLines(text: string, format: TextFormat): string {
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
function withPlainSeparators(text: string, format: TextFormat): string {
  // A table can have a million lines.
  if (format === "text" || text.search(/(?! )[\p{Zs}\u200B\u2060\uFEFF]/u) < 0) return text;
  let isInReply = false;
  return mapLines(text, (line) => {
    if (isBlankOrComment(line)) return line;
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

/** Most tables have none of these, and a table can have millions of lines. */
const unusualSeparator = /[^\t\n -~\r]|\r(?!\n)/;

const indentationOf = (line: string): string => /^[ \t]*/.exec(line)?.[0] ?? "";

function commonPrefix(a: string, b: string): string {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return a.slice(0, length);
}

/**
 * Gives decoded text the separators that Postfix knows, and removes the indentation that all entries share, because
 * Postfix reads an indented line as a continuation.
 */
export function normalizeMapText(content: string, format: TextFormat = "table"): string {
  if (!unusualSeparator.test(content) && /^[^\s#]/m.test(content)) return content;
  // The entries are told from their continuation lines only once the shared indentation is gone.
  return withPlainSeparators(withoutCommonIndentation(withPlainLines(content, format)), format);
}

function withoutCommonIndentation(content: string): string {
  const lines = content.split("\n");
  const indentations = lines.filter((line) => !isBlankOrComment(line)).map(indentationOf);
  const common = indentations.reduce(commonPrefix, indentations[0] ?? "");
  return lines.map((line) => line.slice(commonPrefix(common, line).length)).join("\n");
}

/** Matches the name at the start of an alias entry. The name may have quoted parts. */
const aliasNamePattern = /^(?:"(?:[^"\\]|\\.)*"|\\.|[^ \t\r":\\])+/;

/**
 * Matches the text after the first word of an alias entry if the entry already has its colon. aliases(5) allows blanks
 * before the colon, and names of several words. A colon in `:include:`, an address, a command or a file path is part of
 * the value and does not count.
 */
const aliasColonPattern = /^(?::|[^:"@|/,]*:(?!include:))/i;

/**
 * Returns the names of the alias entries that have no colon after the name, keyed by the index of the entry's first
 * line.
 */
function namesWithoutColon(lines: readonly string[]): Map<number, string> {
  const entries: { index: number; text: string }[] = [];
  lines.forEach((line, index) => {
    if (isBlankOrComment(line)) return;
    const last = entries.at(-1);
    if (last && indentationOf(line) !== "") last.text += line;
    else entries.push({ index, text: line });
  });
  return new Map(
    entries.flatMap(({ index, text }): [number, string][] => {
      const name = aliasNamePattern.exec(text)?.[0];
      return name === undefined || aliasColonPattern.test(text.slice(name.length)) ? [] : [[index, name]];
    }),
  );
}

/**
 * Adds the colon to each alias entry that is written in postmap's `name value` form. `newaliases` would drop such an
 * entry.
 */
export function withAliasColons(content: string): string {
  const lines = content.split("\n");
  const names = namesWithoutColon(lines);
  return lines
    .map((line, index) => {
      const name = names.get(index);
      return name === undefined ? line : `${name}:${line.slice(name.length)}`;
    })
    .join("\n");
}

/**
 * Whether any entry without a colon has a key with a domain (`user@domain`). postmap stores such an entry, but
 * postalias drops it.
 */
export function hasAddressKeys(content: string): boolean {
  return [...namesWithoutColon(content.split("\n")).values()].some((name) => name.includes("@"));
}

/**
 * Returns the content for the nodes. A file that Postfix reads correctly as it is does not change.
 *
 * @param isMap Whether the file is in `maps`, which lose their shared indentation in every format.
 * @throws PacemakerError (validation) if the content is not text.
 */
export function textForPostfix(resource: string, file: DesiredFile, format: TextFormat, isMap = false): string {
  const problem = findTextProblem(file.content);
  if (problem !== undefined)
    throw new PacemakerError("validation", `${resource}: the content of ${file.path} ${problem}. Nothing was changed.`);
  const text = withoutByteOrderMarks(file.content);
  return isMap || format === "table" || format === "patterns"
    ? normalizeMapText(text, format)
    : withPlainSeparators(withPlainLines(text, format), format);
}

/** Returns a key or a certificate as OpenSSL reads it. */
export const normalizePem = (given: string): string =>
  `${withPlainLines(withoutByteOrderMarks(given), "text").trimEnd()}\n`;
