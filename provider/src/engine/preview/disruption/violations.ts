/** Finds the operations that exceed the `maxDisruption` of their resource, and builds the error for them. */
import { disruptions, type Disruption } from "../../../pacemaker/model/disruption";
import { exceedsLimit, disruptionOf, formatEffect, type Effect } from "../effects";
import type { Operation } from "../operation";
import { PacemakerError } from "../../../common/errors";

/** An operation whose resource has a `maxDisruption` below "stop". */
interface LimitedOperation {
  readonly operation: Operation;
  readonly limit: Disruption;
  /** The ids of the resource and of the resources that it contains. */
  readonly own: readonly string[];
}

/** Whether any of the operations has a `maxDisruption` that forbids some effect. */
export function hasDisruptionLimit(operations: readonly Operation[]): boolean {
  return limitedOperations(operations).length > 0;
}

function limitedOperations(operations: readonly Operation[]): LimitedOperation[] {
  return operations.flatMap((operation): LimitedOperation[] => {
    const { verb, inputs, type } = operation;
    // A rollout of files is checked separately, once the nodes have reported what would change.
    const isChecked = verb !== "delete" && !type.traits.managesFiles;
    const limit = isChecked ? effectiveDisruptionLimit(inputs.maxDisruption) : undefined;
    // The highest level allows every effect, so it needs no check.
    if (limit === undefined || limit === disruptions.at(-1)) return [];
    const { resourceId, members, resource } = inputs;
    // If a clone contains a group, the effects are reported for the members of that group.
    const clonedMembers = operations.flatMap(({ inputs: other }) =>
      resource !== undefined && other.resourceId === resource ? other.members : [],
    );
    const own = [resourceId, resource, members, clonedMembers].flat();
    return [{ operation, limit, own: own.filter((id): id is string => typeof id === "string") }];
  });
}

/**
 * Returns the violations of each resource's limit. The limit covers effects on the resource itself, whatever causes
 * them, and effects of its own change on any resource. If other resources change too, the effects of its own change
 * come from a separate dry run of that change and its dependencies.
 *
 * @param effects the effects of all operations together
 * @param simulate returns the effects of a subset of the operations
 */
export async function findViolations(
  operations: readonly Operation[],
  effects: readonly Effect[],
  simulate: (operations: readonly Operation[]) => Promise<readonly Effect[]>,
): Promise<DisruptionViolation[]> {
  const violations = new Map<string, DisruptionViolation>();
  const addViolation = ({ operation, limit }: LimitedOperation, effects: readonly Effect[]): void => {
    const key = JSON.stringify([limit, effects]);
    const ids = violations.get(key)?.ids ?? [];
    const id = String(operation.inputs.resourceId);
    violations.set(key, { ids: [...ids, id], limit, effects });
  };
  const changes = operations.filter(({ verb }) => verb !== "same");
  for (const limited of limitedOperations(operations)) {
    const excessive = effects.filter((effect) => exceedsLimit(effect, limited.limit));
    if (excessive.length === 0) continue;
    const { operation, own } = limited;
    const isSame = operation.verb === "same";
    const needed = isSame ? [] : withDependencies(operation, changes);
    // If nothing else changes, this operation and its dependencies cause all effects.
    const isAlone = needed.length === changes.length;
    const ownEffects = effects.filter(({ resource }) => own.includes(resource));
    if (ownEffects.some((effect) => exceedsLimit(effect, limited.limit))) {
      addViolation(limited, isAlone ? effects : ownEffects);
      continue;
    }
    if (isSame) continue;
    const isolatedEffects = isAlone ? effects : await simulate(needed);
    if (isolatedEffects.some((effect) => exceedsLimit(effect, limited.limit))) addViolation(limited, isolatedEffects);
  }
  return [...violations.values(), ...findRolloutViolations(operations)];
}

/** Returns the violations by rollouts of files whose effects are known. */
function findRolloutViolations(operations: readonly Operation[]): DisruptionViolation[] {
  return operations.flatMap(({ inputs, fileChanges }) => {
    const limit = fileChanges && effectiveDisruptionLimit(inputs.maxDisruption);
    const effects = fileChanges?.effects ?? [];
    const isExceeded = limit !== undefined && effects.some((effect) => exceedsLimit(effect, limit));
    return isExceeded ? [{ ids: [String(inputs.resourceId)], limit, effects }] : [];
  });
}

/**
 * Returns the operation with the changes that it depends on, directly or indirectly, including the deletes of their
 * replacements.
 */
function withDependencies(operation: Operation, changes: readonly Operation[]): Operation[] {
  const urns = new Set([operation.urn]);
  for (const urn of urns)
    for (const change of changes)
      if (change.urn === urn && change.verb !== "delete") for (const dependency of change.after) urns.add(dependency);
  return changes.filter(({ urn }) => urns.has(urn));
}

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
