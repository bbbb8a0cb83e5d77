/** Finds the location constraints that apply to a resource, and the scores that they give to a node. */
import { findConstraintsOn, type IndexedConstraint } from "./constraintIndex";
import { resolvedChildren, resolveResourceIds, type Placement } from "./placement";
import { matchesResourcePattern } from "./references";
import { evaluateRule } from "./rule";
import { parseScore } from "./score";
import { child, children, type XmlElement } from "./xml";

/** The parsed CIB, and the time at which its rules are evaluated. */
export interface ConfigurationEvidence {
  readonly placement: Placement;
  /** In epoch milliseconds. */
  readonly now: number;
}

export function isPromoted(role: string | undefined): boolean {
  return /^(promoted|master)$/i.test(role ?? "");
}

/** Returns the subjects that a reference in a constraint refers to: directly, by tag or by template. */
export function referencedSubjects(
  { placement }: Pick<ConfigurationEvidence, "placement">,
  reference: string | undefined,
  subjects: readonly string[],
): string[] {
  if (reference === undefined) return [];
  const resolved = placement.memo(createCachedResolver, placement)(reference);
  return subjects.filter((id) => resolved.has(id));
}

/** Returns a resolver that caches its results, because a tag or a template may cover most resources of the cluster. */
function createCachedResolver(placement: Placement): (reference: string) => ReadonlySet<string> {
  const cache = new Map<string, ReadonlySet<string>>();
  return (reference) => {
    const resolved = cache.get(reference) ?? new Set(resolveResourceIds(placement, reference));
    cache.set(reference, resolved);
    return resolved;
  };
}

/** Returns the location constraints that apply to the start of any of the subjects. */
export function findLocationConstraints(evidence: ConfigurationEvidence, subjects: readonly string[]): XmlElement[] {
  return findConstraintsOn(evidence.placement, "rsc_location", subjects)
    .filter((indexed) => affectedSubjects(evidence, indexed, subjects).length > 0)
    .map(({ constraint }) => constraint);
}

/**
 * Returns the subjects whose start a location constraint applies to. A constraint on the promoted role applies to none.
 */
export function affectedSubjects(
  evidence: ConfigurationEvidence,
  { constraint, members }: IndexedConstraint,
  subjects: readonly string[],
): string[] {
  const { rsc, role } = constraint.attributes;
  if (isPromoted(role)) return [];
  const pattern = constraint.attributes["rsc-pattern"];
  const referenced = members(subjects)
    .filter((member) => !isPromoted(member.role))
    .flatMap(({ id }) => referencedSubjects(evidence, id, subjects));
  return [
    ...referencedSubjects(evidence, rsc, subjects),
    ...(pattern === undefined ? [] : subjects.filter((id) => matchesPattern(evidence.placement, pattern, id))),
    ...new Set(referenced),
  ];
}

/** Whether an `rsc-pattern` matches a resource. Pacemaker matches only top-level resources, not their children. */
function matchesPattern({ objects }: Placement, pattern: string, id: string): boolean {
  return objects.get(id)?.parent === undefined && matchesResourcePattern(pattern, id);
}

/** A score that a location constraint gives to a node, and the rule that gives it, if any. */
interface NodeScore {
  readonly score: number;
  readonly rule?: XmlElement;
}

/**
 * Returns the scores that a location constraint gives to a node. A rule that cannot be evaluated counts as true.
 *
 * @param forPromotion Whether to evaluate the rules for the promoted role instead of the other rules.
 */
export function scoresOn(
  { placement, now }: ConfigurationEvidence,
  constraint: XmlElement,
  name: string,
  forPromotion = false,
): NodeScore[] {
  const { node, score, role } = constraint.attributes;
  const facts = placement.nodes.find((candidate) => candidate.name === name);
  const context = { now, ...(facts ? { node: facts } : {}) };
  // A constraint applies only while its lifetime rules hold.
  const lifetime = children(child(constraint, "lifetime"), "rule");
  if (lifetime.some((rule) => evaluateRule(rule, context) === false)) return [];
  if (node !== undefined) return node.toLowerCase() === name.toLowerCase() ? [{ score: parseScore(score) }] : [];
  return resolvedChildren(placement, constraint, "rule")
    .filter((rule) => isPromoted(rule.attributes.role ?? role) === forPromotion)
    .filter((rule) => evaluateRule(rule, context) !== false)
    .map((rule) => {
      const attribute = rule.attributes["score-attribute"];
      const scoreText = attribute === undefined ? rule.attributes.score : facts?.attributes.get(attribute)?.value;
      return { score: parseScore(scoreText), rule };
    });
}
