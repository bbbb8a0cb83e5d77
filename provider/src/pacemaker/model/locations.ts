/** Finds the location constraints that apply to a resource, and the scores that they give to a node. */
import { resolvedChildren, resolveResourceIds, type Placement } from "./placement";
import { matchesResourcePattern } from "./references";
import { evaluateRule } from "./rule";
import { parseScore } from "./values";
import { child, children, type XmlElement } from "./xml";
import { indexBy, type Lookup } from "./lookup";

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

// Finds the location and ticket constraints on a resource through an index, without scanning all constraints.

export interface SetMember {
  readonly id: string;
  readonly role?: string;
}

/** Returns the references in a resource set, each with the role of the set. */
export function setMembersOf(set: XmlElement): SetMember[] {
  const { role } = set.attributes;
  return children(set, "resource_ref").map(({ attributes }) => ({
    id: attributes.id ?? "",
    ...(role === undefined ? {} : { role }),
  }));
}

/** A location or ticket constraint. */
export interface IndexedConstraint {
  readonly constraint: XmlElement;
  /** Looks up the members of the constraint's sets by resource ID, with tags and templates resolved. */
  readonly members: Lookup<SetMember>;
}

/** The index key for constraints with an `rsc-pattern`. It is not a valid resource ID. */
const anyResource = "*";

/**
 * Returns the constraints that refer to a subject directly, by tag, by template or in a set, and all constraints with
 * an `rsc-pattern`.
 */
export function findConstraintsOn(
  placement: Placement,
  name: "rsc_location" | "rsc_ticket",
  subjects: readonly string[],
): IndexedConstraint[] {
  return placement
    .memo(
      indexConstraints,
      placement,
    )([...subjects, anyResource])
    .filter(({ constraint }) => constraint.name === name);
}

function indexConstraints(placement: Placement): Lookup<IndexedConstraint> {
  const membersIn = (constraint: XmlElement): SetMember[] =>
    resolvedChildren(placement, constraint, "resource_set").flatMap(setMembersOf);
  const resourcesOf = ({ id }: SetMember): string[] => resolveResourceIds(placement, id);
  const indexed = placement.constraints
    .filter(({ name }) => name === "rsc_location" || name === "rsc_ticket")
    .map((constraint) => ({ constraint, members: indexBy(membersIn(constraint), resourcesOf) }));
  return indexBy(indexed, ({ constraint }) => {
    const { rsc, "rsc-pattern": pattern } = constraint.attributes;
    return [
      ...(rsc === undefined ? [] : resolveResourceIds(placement, rsc)),
      ...(pattern === undefined ? [] : [anyResource]),
      ...membersIn(constraint).flatMap(resourcesOf),
    ];
  });
}

/** Whether "pcs resource ban" or "pcs resource move" created the constraint. Such constraints are often forgotten. */
export function isCliConstraint(id: string): boolean {
  return id.startsWith("cli-");
}
