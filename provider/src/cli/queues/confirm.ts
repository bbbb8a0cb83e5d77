/** Asks the user a question on the terminal. */
import { createInterface } from "node:readline";
import type { Output } from "../command";

export const hasTerminal = (): boolean => process.stdin.isTTY && process.stderr.isTTY;

/** Returns whether the answer is "yes". The end of the input counts as no. */
export async function confirm(question: string, err: Output["err"]): Promise<boolean> {
  err(`${question} Type "yes" to go on: `);
  const lines = createInterface({ input: process.stdin, terminal: false });
  try {
    for await (const line of lines) return line.trim().toLowerCase() === "yes";
    return false;
  } finally {
    lines.close();
  }
}
