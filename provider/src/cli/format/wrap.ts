/** Wraps text for a terminal of 80 columns. */
import { formatSummary, type Diagnostic } from "../../inspect/diagnosis/diagnostic";

export const terminalColumns = 80;

/**
 * Wraps text into lines. A word that is longer than a line is not split, so that it can be copied.
 *
 * @param prefix The beginning of the first line.
 * @param indent The beginning of every other line.
 */
export function wrapText(text: string, prefix: string, indent = " ".repeat(prefix.length)): string[] {
  const lines: string[] = [];
  let line = prefix;
  let isEmpty = true;
  for (const word of text.split(" ")) {
    if (!isEmpty && line.length + 1 + word.length > terminalColumns) {
      lines.push(line);
      line = indent;
      isEmpty = true;
    }
    line += isEmpty ? word : ` ${word}`;
    isEmpty = false;
  }
  return [...lines, line];
}

/**
 * Wraps a diagnostic, and lists its commands below it. Each command is one unwrapped line, so that it can be copied.
 */
export function wrapDiagnostic(diagnostic: Diagnostic, prefix: string, indent = " ".repeat(prefix.length)): string[] {
  const { remedy } = diagnostic;
  const commands = remedy && !remedy.isInline ? remedy.commands : [];
  return [
    ...wrapText(formatSummary(diagnostic), prefix, indent),
    ...commands.map((command) => `${indent}    ${command}`),
  ];
}
