/** Parses and formats Pacemaker scores, and orders attribute sets by score. */

/** The number that Pacemaker uses for the score INFINITY. */
export const infinityScore = 1_000_000;

const namedScores: Readonly<Record<string, number>> = {
  INFINITY: infinityScore,
  "+INFINITY": infinityScore,
  "-INFINITY": -infinityScore,
};

/** Parses a score as Pacemaker does, limited to ±INFINITY. A missing or non-numeric score is 0. */
export function parseScore(text: string | undefined): number {
  if (text === undefined) return 0;
  const value = namedScores[text.toUpperCase()] ?? Number.parseInt(text, 10);
  return Number.isNaN(value) ? 0 : Math.max(-infinityScore, Math.min(infinityScore, value));
}

/**
 * Returns attribute sets in order of precedence: highest score first and, among equal scores, the last in the document
 * first. This order was verified with `crm_resource --get-parameter` on Pacemaker 2.1.5 and 3.0.0.
 */
export function sortByPrecedence<Set>(sets: readonly Set[], scoreOf: (set: Set) => number): Set[] {
  return [...sets].reverse().sort((a, b) => scoreOf(b) - scoreOf(a));
}

export function formatScore(score: number): string {
  return score <= -infinityScore ? "-INFINITY" : score >= infinityScore ? "INFINITY" : String(score);
}
