/** One look after another in a terminal. */

/** A terminal's size; one that does not know it says 0. */
export interface Size {
  readonly rows?: number | undefined;
  readonly columns?: number | undefined;
}

/**
 * What fits into the terminal, drawn from its first line on without clearing it first, which would flicker. No line is longer
 * than the terminal is wide: it would take two, and push the first ones out.
 */
export function screen(text: string, { rows, columns }: Size): string {
  const lines = text.trimEnd().split("\n");
  const room = (rows || 24) - 1;
  const width = columns || 80;
  const shown =
    lines.length > room
      ? [
          ...lines.slice(0, room - 1),
          `... and ${lines.length - room + 1} lines more: without --watch`,
        ]
      : lines;
  return `\x1b[H${shown.map((line) => `${drawn(line, width)}\n`).join("")}\x1b[J`;
}

/** Behind a full line the cursor stands on its last letter still: to erase from there on would take that away. */
function drawn(line: string, width: number): string {
  if (line.length < width) return `${line}\x1b[K`;
  return line.length > width ? `${line.slice(0, width - 1)}…` : line;
}
