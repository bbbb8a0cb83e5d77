/** Text for a terminal of 80 columns. */
import { formatSummary, type Diagnostic } from "../../diagnosis/diagnostic";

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

/** Wraps a diagnostic, and lists its commands below it. Each command is one unwrapped line, so that it can be copied. */
export function wrapDiagnostic(
  diagnostic: Diagnostic,
  prefix: string,
  indent = " ".repeat(prefix.length),
): string[] {
  const { remedy } = diagnostic;
  const commands = remedy && !remedy.isInline ? remedy.commands : [];
  return [
    ...wrap(formatSummary(diagnostic), prefix, indent),
    ...commands.map((command) => `${indent}    ${command}`),
  ];
}
