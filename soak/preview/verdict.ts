/** Decides whether a preview was correct, and counts the results. */

/** "blind spot": it differs in a round whose outcome the preview is documented not to know. */
export type Verdict = "agrees" | "differs" | "blind spot";

export interface Comparison {
  /**
   * The prediction for each resource. If the preview names several nodes, there is a line for each, with its first
   * choice first. An empty line means that the resource may also stay as it is.
   */
  readonly predicted: readonly (readonly string[])[];
  readonly happened: readonly string[];
  /** What would be refused, or would not run. */
  readonly warned: readonly string[];
  /** Whether the update failed. */
  readonly failed: boolean;
}

export function judge({ predicted, happened, warned, failed }: Comparison): Verdict {
  // How far a failing update gets depends on timing, so only the failure itself can be predicted.
  const isBlocked = predicted.flat().some((line) => line.includes("is blocked"));
  if (failed) return warned.length > 0 || isBlocked ? "agrees" : "differs";
  const isRight =
    predicted.every((lines) => lines.some((line) => line === "" || happened.includes(line))) &&
    happened.every((line) => predicted.some((lines) => lines.includes(line)));
  return isRight ? "agrees" : "differs";
}

interface Judged {
  readonly verdict: Verdict;
  readonly round: {
    readonly operations: readonly string[];
    readonly manualChanges: readonly { readonly kind: string }[];
  };
}

/** Counts the rounds and the correct predictions for each kind of program change and manual change. */
export function tally(all: readonly Judged[]): string[][] {
  const rows = new Map<string, { all: number; right: number }>();
  for (const { round, verdict } of all)
    for (const kind of new Set([
      ...round.operations.map((one) => one.split(" ")[0]!),
      ...round.manualChanges.map(({ kind }) => `by hand: ${kind}`),
    ])) {
      const row = rows.get(kind) ?? { all: 0, right: 0 };
      row.all += 1;
      if (verdict === "agrees") row.right += 1;
      rows.set(kind, row);
    }
  return [...rows]
    .sort(([a], [b]) => {
      const last = (one: string) => Number(one.startsWith("by hand"));
      return last(a) - last(b) || (a < b ? -1 : 1);
    })
    .map(([kind, { all: count, right }]) => [kind, `${right} of ${count}`]);
}
