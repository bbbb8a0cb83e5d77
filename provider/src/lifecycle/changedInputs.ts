/** What differs between the state and the program, and whether the cluster minds. */
import { isDeepStrictEqual } from "node:util";
import { holdsUnknown } from "./schema";
import type { Properties, ResourceType } from "./resourceType";
import { asInputs } from "./context";

/** Inputs that say how to work, not what the cluster shall be: a change of these alone does not touch it. */
const manners = [
  "connection",
  "adopt",
  "rollback",
  "strandedMail",
  "verifySync",
  "maxDisruption",
  "survives",
];

/** Inputs that only restrict what a change of other inputs may be. A change of these alone is not an update. */
const restrictions = ["hotAddresses"];

/** In state: the resource exists, but its outcome was not reached. */
export const incomplete = "incomplete";

/** The names of the inputs that differ, or may. */
export function changedInputs(
  { inputNames }: ResourceType,
  olds: Properties,
  news: Properties,
): string[] {
  return inputNames.filter(
    (name) =>
      !restrictions.includes(name) &&
      (holdsUnknown(news[name]) || !isDeepStrictEqual(olds[name], news[name])),
  );
}

/** Whether the inputs differ in something that the cluster is to be. */
export function touchesCluster(names: readonly string[]): boolean {
  return names.some((name) => !manners.includes(name));
}

/** Whether the state says that something is left to do. Pulumi itself remembers a failed outcome only until the next refresh. */
export function isUnfinished(kind: ResourceType, state: Properties): boolean {
  return (
    state[incomplete] === true || kind.isUnfinished?.(asInputs(state)) === true
  );
}
