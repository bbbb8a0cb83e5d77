/** The result of one round of the preview soak. */
import type { PreviewRound } from "./plan";
import type { Verdict } from "./verdict";

export interface PreviewReport {
  readonly round: Pick<PreviewRound, "number" | "operations" | "manualChanges">;
  readonly verdict: Verdict;
  /** For each resource, the predicted alternatives in the format of `happened`: "web moves from node-01 to node-02". */
  readonly predicted: readonly (readonly string[])[];
  readonly happened: readonly string[];
  /** What the preview predicted to be refused, or not to run. */
  readonly warned: readonly string[];
  /** What Pacemaker did although the programs forbid it, and how the cluster differs from the new program. */
  readonly wrong: readonly string[];
  /** Whether the next round has to begin on an empty cluster. */
  readonly isBroken: boolean;
  /** In a round with constraints: the old and the new program, and the relevant lines of each node's log. */
  readonly programs?: string;
  readonly log?: readonly string[];
  /** The output of the update, if it failed. */
  readonly output?: string;
}

export const hasPassed = ({ verdict, wrong }: PreviewReport): boolean => verdict !== "differs" && wrong.length === 0;
