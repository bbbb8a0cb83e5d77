/** The text of a map as it is written to the nodes. No function here adds or removes a line, so line numbers stay valid. */

/** Postfix skips blank lines and comments, whatever their indentation. */
const isSkipped = (line: string): boolean => /^[ \t\r]*(#|$)/.test(line);

const indentationOf = (line: string): string => /^[ \t]*/.exec(line)?.[0] ?? "";

function commonPrefix(one: string, other: string): string {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length++;
  return one.slice(0, length);
}

/**
 * Removes the indentation that all entries have in common, because Postfix reads an indented line as a continuation. Also removes
 * byte order marks, which Postfix reads as a part of the key. Text that was joined from several files has one in a later line.
 */
export function normalizeMap(content: string): string {
  const lines = content
    .split("\n")
    .map((line) => line.replace(/^([ \t]*)\uFEFF+/, "$1"));
  const indentations = lines
    .filter((line) => !isSkipped(line))
    .map(indentationOf);
  const common = indentations.reduce(commonPrefix, indentations[0] ?? "");
  return lines
    .map((line) => line.slice(commonPrefix(common, line).length))
    .join("\n");
}

/** The name at the start of an alias, which may have quoted parts. */
const aliasName = /^(?:"(?:[^"\\]|\\.)*"|\\.|[^ \t\r":\\])+/;

/**
 * Matches what follows the first word of an alias that has its colon: aliases(5) allows blanks before the colon, and names of
 * several words. The colons of `:include:`, of an address, of a command and of a file belong to the value.
 */
const aliasColon = /^(?::|[^:"@|/,]*:(?!include:))/i;

/** The entries of a table of aliases that have no colon after the name, by the index of their first line. */
function namesWithoutColon(lines: readonly string[]): Map<number, string> {
  const entries: { index: number; text: string }[] = [];
  lines.forEach((line, index) => {
    if (isSkipped(line)) return;
    const last = entries.at(-1);
    if (last && indentationOf(line) !== "") last.text += line;
    else entries.push({ index, text: line });
  });
  return new Map(
    entries.flatMap(({ index, text }): [number, string][] => {
      const name = aliasName.exec(text)?.[0];
      return name === undefined || aliasColon.test(text.slice(name.length))
        ? []
        : [[index, name]];
    }),
  );
}

/** Adds the colon to each alias that is written as for postmap. `newaliases` would drop such a line. */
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

/** Whether an entry without a colon has a key with a domain, which postmap stores and postalias drops. */
export function hasAddressKeys(content: string): boolean {
  return [...namesWithoutColon(content.split("\n")).values()].some((name) =>
    name.includes("@"),
  );
}
