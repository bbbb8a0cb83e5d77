/** A logical line of main.cf or master.cf: a line with its continuation lines, or text that Postfix does not read. */
export interface LogicalLine {
  readonly text: string;
  /** The words without line breaks. Empty for comments, blank lines, and indented lines that continue nothing. */
  readonly words: string;
}

/** For Postfix, only ASCII has white space. JavaScript's `\s` also matches a byte order mark and a no-break space. */
const whiteSpace = /[ \t\n\v\f\r]+/;

/**
 * Splits a file as postconf(5) says: a line that begins with white space continues the one before it; comments and blank
 * lines between them belong to nobody. Postfix ignores indented lines before the first line that is not indented.
 */
export function logicalLines(text: string): LogicalLine[] {
  const lines: { text: string; words: string }[] = [];
  let last: { text: string; words: string } | undefined;
  let between = "";
  for (const line of text.split(/(?<=\n)/)) {
    const words = plain(line);
    const isComment = words === "" || words.startsWith("#");
    if (!isComment && line.search(whiteSpace) !== 0) {
      if (between !== "") lines.push({ text: between, words: "" });
      between = "";
      last = { text: line, words };
      lines.push(last);
    } else if (!last) {
      lines.push({ text: line, words: "" });
    } else if (isComment) {
      between += line;
    } else {
      last.text += between + line;
      last.words += ` ${words}`;
      between = "";
    }
  }
  if (between !== "") lines.push({ text: between, words: "" });
  return lines;
}

/**
 * Removes a byte order mark that stands before a comment or white space: Postfix cannot read such a file at all. One that
 * stands before a name stays, because removing it would put a setting into effect that nobody has declared.
 */
export function withoutFatalMark(text: string): string {
  return text.replace(/^\uFEFF(?=[#\s]|$)/, "");
}

/** The file with a line break at its end, so that something can follow. */
export function ended(text: string): string {
  return text === "" || text.endsWith("\n") ? text : `${text}\n`;
}

/** One blank between words, as Postfix reads them. */
export function plain(words: string): string {
  return words.split(whiteSpace).filter(Boolean).join(" ");
}
