/** Text for a terminal of 80 columns. */
import { namesCommands, type Advice } from "../../diagnosis/remedies";

export const columns = 80;

/** Breaks a sentence into lines; a word that is longer than a line stays whole, so that it can be copied. */
export function wrap(
  words: string,
  first: string,
  margin = " ".repeat(first.length),
): string[] {
  const lines: string[] = [];
  let line = first;
  let isEmpty = true;
  for (const word of words.split(" ")) {
    if (!isEmpty && line.length + 1 + word.length > columns) {
      lines.push(line);
      line = margin;
      isEmpty = true;
    }
    line += isEmpty ? word : ` ${word}`;
    isEmpty = false;
  }
  return [...lines, line];
}

/** A sentence, and below it the commands, each on a line of its own: they are copied. */
export function adviceLines(
  advice: Advice,
  first: string,
  margin = " ".repeat(first.length),
): string[] {
  return [
    ...wrap(advice.why, first, margin),
    ...(namesCommands(advice)
      ? []
      : advice.commands.map((command) => `${margin}    ${command}`)),
  ];
}
