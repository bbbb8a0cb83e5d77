/**
 * Prepares the text of a lookup table for the nodes. No function here adds or removes a line that an editor shows, so
 * line numbers stay valid.
 */
import { withPlainLines, withPlainSeparators } from "./separators";
import type { TextFormat } from "./textFormats";

/** Postfix skips blank lines and comments, whatever their indentation. */
const isBlankOrComment = (line: string): boolean => /^[ \t\r]*(#|$)/.test(line);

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
