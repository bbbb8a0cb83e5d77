/**
 * Which nodes may run a fencing device. The fencer of each node decides that from the configuration alone, so it ignores
 * standby, failures, colocations and transient attributes. A node also has the device while it is started there, which a
 * transient attribute can allow.
 */
import { enabledFencingDevices } from "./fencing";
import type { Cib } from "./cib";
import { findLocationConstraints, scoresOn, type ConfigurationEvidence } from "./locations";
import { isFalse, resourceAndAncestors, type NodeFacts } from "./placement";
import { evaluateRule } from "./rule";
import { infinityScore } from "./values";
import type { XmlElement } from "./xml";

/**
 * Returns the cluster nodes that may run the device, whether they are online or not. A disabled device has none. A ban
 * whose rule cannot be evaluated here does not count.
 */
export function nodesThatMayRun(cib: Cib, evidence: ConfigurationEvidence, id: string): string[] {
  const { placement, now } = evidence;
  if (!enabledFencingDevices(cib, placement, now).some((device) => device.id === id)) return [];
  return placement.nodes
    .filter(({ kind }) => kind === "cluster")
    .filter((node) => [withoutTransientAttributes(node), node].some((facts) => isAllowedOn(evidence, id, facts)))
    .map(({ name }) => name);
}

const withoutTransientAttributes = (node: NodeFacts): NodeFacts => ({
  ...node,
  attributes: new Map([...node.attributes].filter(([, { isTransient }]) => !isTransient)),
});

function isAllowedOn(evidence: ConfigurationEvidence, id: string, node: NodeFacts): boolean {
  const { placement, now } = evidence;
  const constraintsOn = (ids: readonly string[]): XmlElement[] =>
    ids.flatMap((one) => findLocationConstraints(evidence, [one]));
  const scoresOf = (constraints: readonly XmlElement[]): number[] =>
    constraints
      .flatMap((constraint) => scoresOn({ placement: { ...placement, nodes: [node] }, now }, constraint, node.name))
      .filter(({ score, rule }) => score >= 0 || !rule || evaluateRule(rule, { node, now }) === true)
      .map(({ score }) => score);
  const isNegative = (ids: readonly string[]): boolean => {
    const scores = scoresOf(constraintsOn(ids));
    return scores.includes(-infinityScore) || scores.reduce((sum, score) => sum + score, 0) < 0;
  };

  const chain = resourceAndAncestors(placement, id);
  const ids = chain.map((object) => object.id);
  if (isFalse(placement.properties["symmetric-cluster"]) && scoresOf(constraintsOn(ids)).length === 0) return false;
  const exclusive = constraintsOn(ids.slice(-1)).filter((one) => one.attributes["resource-discovery"] === "exclusive");
  if (exclusive.length > 0 && scoresOf(exclusive).length === 0) return false;
  const parent = chain[1];
  if (parent?.kind !== "group") return !isNegative(ids);
  // The scores of a group are added to those of its first member only.
  return !isNegative(ids.slice(1)) && !isNegative(parent.children[0] === id ? ids : [id]);
}
