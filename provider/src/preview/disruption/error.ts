/** How much a program lets a change disturb: what of a rehearsal is beyond that, and in which words it is refused. */
import {
  disruptionOf,
  disruptions,
  isBeyond,
  wordsOf,
  type Disruption,
  type Effect,
} from "../effects";
import { PacemakerError } from "../../common/errors";

/** Counts in the place of what is declared, for one run. */
const override = "PACEMAKER_MAX_DISRUPTION";

/**
 * What counts for a resource that declares this; undefined where it declares nothing.
 *
 * @throws PacemakerError (validation) where the environment says something else than a disruption.
 */
export function mostFor(declared: unknown): Disruption | undefined {
  if (declared === undefined) return undefined;
  const given = process.env[override];
  if (!given) return declared as Disruption;
  const found = disruptions.find((one) => one === given);
  if (found) return found;
  throw new PacemakerError(
    "validation",
    `the environment variable ${override} is "${given}", but must be one of ${disruptions.join(", ")}.`,
  );
}

/** What is declared and would do more than it may. */
export interface Excess {
  readonly ids: readonly string[];
  readonly most: Disruption;
  /** All that would happen. */
  readonly effects: readonly Effect[];
}

/** For each of them the whole plan, what it may not do first; and the ways out. */
export function beyondGate(excesses: readonly Excess[]): PacemakerError {
  const rank = (effect: Effect) => disruptions.indexOf(disruptionOf(effect));
  const most = Math.max(
    ...excesses.flatMap(({ effects }) => effects.map(rank)),
  );
  const plans = excesses.map(({ ids, most, effects }) => {
    const lines = [...effects]
      .sort((one, other) => rank(other) - rank(one))
      .map(
        (effect) =>
          `    ${effect.resource} ${wordsOf(effect)}${isBeyond(effect, most) ? "" : " (allowed)"}`,
      );
    return `${ids.join(", ")} (maxDisruption "${most}"):\n${lines.join("\n")}`;
  });
  return new PacemakerError(
    "conflict",
    `this change would disturb more than is declared of ${plans.join("\nand of ")}\nNothing was changed. To let it through once, run ` +
      `it with ${override}=${disruptions[most]} in the environment; for good, set maxDisruption to "${disruptions[most]}".`,
  );
}
