/** Finds the inputs that differ between the state and the program, and whether the difference affects the cluster. */
import { isDeepStrictEqual } from "node:util";
import { connectionOf, type Inputs, type Properties } from "../manifest/inputs";
import { holdsUnknown } from "./schema";
import type { ResourceType } from "./resourceType";
import { asInputs } from "./context";

/** Inputs that control how the provider works. A change of only these inputs does not touch the cluster. */
const providerOnlyInputs = [
  "connection",
  "adopt",
  "rollback",
  "strandedMail",
  "failedStatus",
  "maxDisruption",
  "survives",
];

/** Inputs that only restrict what a change of other inputs may be. A change of these alone is not an update. */
const restrictions = ["hotAddresses"];

/** The state field that is true if the resource was created or updated, but did not become ready. */
export const incomplete = "incomplete";

/** Returns the names of the inputs that differ, or that are unknown and so may differ. */
export function changedInputs(
  { inputNames, declaredInputs }: ResourceType,
  state: Properties,
  news: Properties,
): string[] {
  const olds = declaredInputs?.(state, news) ?? state;
  return inputNames.filter(
    (name) => !restrictions.includes(name) && (holdsUnknown(news[name]) || !isDeepStrictEqual(olds[name], news[name])),
  );
}

/** Whether any of the named inputs affects the cluster's configuration. */
export function touchesCluster(names: readonly string[]): boolean {
  return names.some((name) => !providerOnlyInputs.includes(name));
}

/** Whether a node has joined the resource's Cluster since it was applied, and needs its files or its unit disabled. */
export function hasNewNodes(
  { traits }: ResourceType,
  previous: Inputs,
  { connection: { membershipId } }: Inputs,
): boolean {
  return traits.setsUpNodes === true && membershipId !== undefined && membershipId !== previous.connection.membershipId;
}

/**
 * Whether the connection lists more hosts than before, so that one of them may need the resource's files or its unit
 * disabled. A refresh cannot find that out, because it uses the stored connection. `hasNewNodes` covers a Cluster.
 */
export function hasAddedHosts({ traits }: ResourceType, previous: Properties, inputs: Properties): boolean {
  if (!traits.setsUpNodes || holdsUnknown(inputs.connection)) return false;
  const [before, now] = [previous, inputs].map(connectionOf);
  if (!before || !now) return false;
  return now.membershipId === undefined && now.hosts.length > before.hosts.length;
}

/**
 * Whether the state records unfinished work. Pulumi's own record of a failed create or update lasts only until the next
 * refresh.
 */
export function isUnfinished(type: ResourceType, state: Properties): boolean {
  return state[incomplete] === true || type.isUnfinished?.(asInputs(state)) === true;
}
