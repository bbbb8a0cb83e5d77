/** Splits main.cf and master.cf into logical lines, the way Postfix reads them. */
/** A line of main.cf or master.cf with its continuation lines, or a piece of text that Postfix ignores. */
export interface LogicalLine {
  /** The original text, including line breaks. */
  readonly text: string;
  /**
   * The words of the line, joined by single spaces. Empty for comments, blank lines, and indented lines that continue
   * nothing.
   */
  readonly words: string;
}

/**
 * Postfix recognizes only ASCII white space. JavaScript's `\s` would also match a byte order mark and a no-break space.
 */
const whiteSpace = /[ \t\n\v\f\r]+/;

/**
 * Splits a file into logical lines as postconf(5) specifies. A line that begins with white space continues the previous
 * line, even across comments and blank lines. Postfix ignores indented lines before the first line that is not
 * indented.
 */
export function logicalLines(text: string): LogicalLine[] {
  const lines: { text: string; words: string }[] = [];
  let last: { text: string; words: string } | undefined;
  let pendingComments = "";
  for (const line of text.split(/(?<=\n)/)) {
    const words = collapseWhiteSpace(line);
    const isComment = words === "" || words.startsWith("#");
    if (!isComment && line.search(whiteSpace) !== 0) {
      if (pendingComments !== "") lines.push({ text: pendingComments, words: "" });
      pendingComments = "";
      last = { text: line, words };
      lines.push(last);
    } else if (!last) {
      lines.push({ text: line, words: "" });
    } else if (isComment) {
      pendingComments += line;
    } else {
      last.text += pendingComments + line;
      last.words += ` ${words}`;
      pendingComments = "";
    }
  }
  if (pendingComments !== "") lines.push({ text: pendingComments, words: "" });
  return lines;
}

/**
 * Removes a leading byte order mark if a comment or white space follows it, because Postfix cannot read such a file at
 * all. A byte order mark before a name is kept: removing it would activate a setting that the program did not declare.
 */
export function stripFatalByteOrderMark(text: string): string {
  return text.replace(/^\uFEFF(?=[#\s]|$)/, "");
}

/** Adds a final line break to non-empty text that lacks one, so that more lines can be appended. */
export function ensureFinalNewline(text: string): string {
  return text === "" || text.endsWith("\n") ? text : `${text}\n`;
}

/** Trims the text and replaces each run of white space with one space, as Postfix does. */
export function collapseWhiteSpace(text: string): string {
  return text.split(whiteSpace).filter(Boolean).join(" ");
}
