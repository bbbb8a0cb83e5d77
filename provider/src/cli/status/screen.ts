/** Redraws the terminal for `status --watch`. */

/** The size of a terminal. A terminal that does not know its size reports 0. */
export interface TerminalSize {
  readonly rows?: number | undefined;
  readonly columns?: number | undefined;
}

/**
 * Returns the text and escape sequences that redraw the terminal from its first line. The screen is not cleared first,
 * which would flicker. Long lines are truncated, because wrapped lines would scroll the first lines out of view.
 */
export function renderScreen(text: string, { rows, columns }: TerminalSize): string {
  const lines = text.trimEnd().split("\n");
  const maxLines = (rows || 24) - 1;
  const width = columns || 80;
  const shown =
    lines.length > maxLines
      ? [
          ...lines.slice(0, maxLines - 1),
          `... and ${lines.length - maxLines + 1} more lines: run without --watch to see them`,
        ]
      : lines;
  return `\x1b[H${shown.map((line) => `${renderLine(line, width)}\n`).join("")}\x1b[J`;
}

/**
 * Fits a line to the width, and erases the rest of the row. A full line is not followed by the erase sequence: the
 * cursor stays on its last character, which would be erased too.
 */
function renderLine(line: string, width: number): string {
  if (line.length < width) return `${line}\x1b[K`;
  return line.length > width ? `${line.slice(0, width - 1)}…` : line;
}
