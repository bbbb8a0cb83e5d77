/** Resolves the effective `maxDisruption` of a resource, and builds the error for a change that exceeds it. */
import { disruptions, type Disruption } from "../../../pacemaker/model/disruption";
import { disruptionOf, exceedsLimit, formatEffect, type Effect } from "../effects";
import { PacemakerError } from "../../../common/errors";

/** The environment variable that overrides every declared `maxDisruption` for one run. */
const overrideVariable = "PACEMAKER_MAX_DISRUPTION";

/**
 * Returns the effective limit for a resource's `maxDisruption` input, or undefined if the resource declares none.
 *
 * @throws PacemakerError (validation) if the environment variable is not a disruption level.
 */
export function effectiveDisruptionLimit(declared: unknown): Disruption | undefined {
  if (declared === undefined) return undefined;
  const overrideValue = process.env[overrideVariable];
  if (!overrideValue) return declared as Disruption;
  const level = disruptions.find((candidate) => candidate === overrideValue);
  if (level) return level;
  throw new PacemakerError(
    "validation",
    `the environment variable ${overrideVariable} is "${overrideValue}", but must be one of ${disruptions.join(", ")}.`,
  );
}

/** Resources whose `maxDisruption` a change would exceed. */
export interface DisruptionViolation {
  readonly ids: readonly string[];
  readonly limit: Disruption;
  /** All effects to report, including those within the limit. */
  readonly effects: readonly Effect[];
}

/**
 * Returns the error for these violations. It lists the effects of each, the most disruptive first, and says how to
 * allow the change.
 */
export function disruptionError(violations: readonly DisruptionViolation[]): PacemakerError {
  return new DisruptionError(violations, "Nothing was changed");
}

/** A refusal by `maxDisruption`. It keeps its violations, so that it can be reported with another outcome. */
export class DisruptionError extends PacemakerError {
  constructor(
    readonly violations: readonly DisruptionViolation[],
    outcome: string,
  ) {
    super("conflict", describeViolations(violations, outcome));
  }
}

function describeViolations(violations: readonly DisruptionViolation[], outcome: string): string {
  const rank = (effect: Effect) => disruptions.indexOf(disruptionOf(effect));
  const worstRank = Math.max(...violations.flatMap(({ effects }) => effects.map(rank)));
  const plans = violations.map(({ ids, limit, effects }) => {
    const lines = [...effects]
      .sort((a, b) => rank(b) - rank(a))
      .map(
        (effect) => `    ${effect.resource} ${formatEffect(effect)}${exceedsLimit(effect, limit) ? "" : " (allowed)"}`,
      );
    return `${ids.join(", ")} (maxDisruption "${limit}"):\n${lines.join("\n")}`;
  });
  return (
    `this change would exceed the disruption limit of ${plans.join("\nand of ")}\n${outcome}. To allow it once, run ` +
    `it with ${overrideVariable}=${disruptions[worstRank]} in the environment; to allow it permanently, set maxDisruption to "${disruptions[worstRank]}".`
  );
}
