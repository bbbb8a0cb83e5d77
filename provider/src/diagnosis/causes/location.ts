import { isOfDrbd } from "../../model/constraints";
import { banConstraint } from "../../model/healthCheck";
import { holds } from "../../model/rule";
import { spellRule } from "../../model/ruleText";
import { infinity, formatScore, parseScore } from "../../model/score";
import { isFalse, type Placement } from "../../model/placement";
import { child, children, type XmlElement } from "../../model/xml";
import {
  constraintsOn,
  isCliConstraint,
  type IndexedConstraint,
} from "./constraintIndex";
import {
  listed,
  meant,
  type Configured,
  type Evidence,
  type NodeCause,
} from "./evidence";
import {
  commandRemedy,
  operatorRemedy,
  subjectIs,
  type Diagnostic,
  type Remedy,
} from "../diagnostic";

/** The location constraints that keep the subjects from nodes: plain, by a pattern, in sets, under rules. */
export function locationCauses(
  evidence: Evidence,
  subjects: readonly string[],
): NodeCause[] {
  return constraintsOn(evidence.placement, "rsc_location", subjects).flatMap(
    (found) =>
      concerned(evidence, found, subjects).flatMap((subject) => [
        ...bansOf(evidence, found.constraint, subject),
        ...exclusion(evidence, found.constraint, subject),
      ]),
  );
}

/** The nodes on which a location constraint forbids the subjects altogether. */
export function bannedNodes(
  evidence: Configured,
  subjects: readonly string[],
): Set<string> {
  const named = locationsOf(evidence, subjects);
  const isBanned = (node: string): boolean =>
    named.some((constraint) =>
      scoresOn(evidence, constraint, node).some(
        ({ score }) => score <= -infinity,
      ),
    );
  const nodes = evidence.placement.nodes.map(({ name }) => name);
  return new Set(nodes.filter(isBanned));
}

/** A location constraint that draws something to a node. */
export interface Preference {
  /** The constraint's. */
  readonly id: string;
  readonly score: number;
}

/** The location constraints that draw the subjects to a node. */
export function preferencesFor(
  evidence: Configured,
  subjects: readonly string[],
  node: string,
): Preference[] {
  return locationsOf(evidence, subjects)
    .flatMap((constraint) =>
      scoresOn(evidence, constraint, node).map(({ score }) => ({
        id: constraint.attributes.id ?? "",
        score,
      })),
    )
    .filter(({ score }) => score > 0);
}

/** Diagnoses the location constraints that forbid promoting the clone's instances on the given nodes. */
export function promotionBans(
  evidence: Configured,
  clone: string,
  nodes: readonly string[],
): Diagnostic[] {
  const constraints = constraintsOn(evidence.placement, "rsc_location", [
    clone,
  ]);
  return constraints.flatMap(({ constraint }): Diagnostic | [] => {
    const { id = "", rsc, role, node: namedNode } = constraint.attributes;
    if (meant(evidence, rsc, [clone]).length === 0) return [];
    if (namedNode !== undefined && !isPromoted(role)) return [];
    const banned = nodes.filter((node) =>
      scoresOn(evidence, constraint, node, true).some(({ score }) => score < 0),
    );
    if (banned.length === 0) return [];
    const ban = {
      code: "promotion-ban",
      nodes: banned,
      constraint: id,
    } as const;
    if (isOfDrbd(id))
      return {
        ...ban,
        ...subjectIs(
          clone,
          `not promoted on ${listed(banned)}, because the data there are outdated (DRBD's constraint ${id}): ` +
            `DRBD takes that away itself once it has synchronized them`,
        ),
      };
    return {
      ...ban,
      ...subjectIs(
        clone,
        `not promoted on ${listed(banned)} by the constraint ${id}`,
      ),
      remedy: commandRemedy(`pcs constraint delete ${id}`),
    };
  });
}

/** In a cluster that allows nothing by itself, the nodes that no constraint allows. */
export function optInCauses(
  evidence: Evidence,
  subjects: readonly string[],
  unit: string,
): NodeCause[] {
  const { placement } = evidence;
  if (!isFalse(placement.properties["symmetric-cluster"])) return [];
  const own = locationsOf(evidence, subjects);
  const nodes = placement.nodes.filter(
    ({ name }) =>
      !own.some(
        (constraint) => scoresOn(evidence, constraint, name).length > 0,
      ),
  );
  return [
    {
      key: "symmetric-cluster",
      nodes: nodes.map(({ name }) => name),
      diagnose: (excluded) => ({
        code: "opt-in-cluster",
        nodes: excluded,
        ...subjectIs(
          unit,
          `kept from ${listed(excluded)} because symmetric-cluster is false and no location constraint lets it run there`,
        ),
        remedy: optInRemedy(unit),
      }),
    },
  ];
}

/**
 * Returns the remedy that allows a resource on a node of an opt-in cluster.
 *
 * @param target A resource ID, or a pattern in the syntax of pcs.
 */
export function optInRemedy(target: string): Remedy {
  return {
    ...commandRemedy(
      `pcs constraint location ${target} prefers NODE=0`,
      "does",
    ),
    overridesPlacement: true,
  };
}

/** Returns the remedy that deletes the given location constraints. */
export function deleteLocationsRemedy(ids: readonly string[]): Remedy {
  return {
    ...operatorRemedy(`pcs constraint delete ${ids.join(" ")}`),
    overridesPlacement: !isCliConstraint(ids[0] ?? ""),
  };
}

/** The location constraints that apply to the start of any of the subjects. */
function locationsOf(
  evidence: Configured,
  subjects: readonly string[],
): XmlElement[] {
  return constraintsOn(evidence.placement, "rsc_location", subjects)
    .filter((found) => concerned(evidence, found, subjects).length > 0)
    .map(({ constraint }) => constraint);
}

/** Those of the subjects that it names. A constraint on a role of a promotable clone forbids no start. */
function concerned(
  evidence: Configured,
  { constraint, members }: IndexedConstraint,
  subjects: readonly string[],
): string[] {
  const { rsc, role } = constraint.attributes;
  if (isPromoted(role)) return [];
  const pattern = constraint.attributes["rsc-pattern"];
  const referenced = members(subjects)
    .filter((member) => !isPromoted(member.role))
    .flatMap(({ id }) => meant(evidence, id, subjects));
  return [
    ...meant(evidence, rsc, subjects),
    ...(pattern === undefined
      ? []
      : subjects.filter((id) => matches(evidence.placement, pattern, id))),
    ...new Set(referenced),
  ];
}

function isPromoted(role: string | undefined): boolean {
  return /^(promoted|master)$/i.test(role ?? "");
}

/** Pacemaker compares a pattern with what stands by itself only, not with the members of a group or clone. */
function matches({ objects }: Placement, pattern: string, id: string): boolean {
  if (objects.get(id)?.parent !== undefined) return false;
  const isInverted = pattern.startsWith("!");
  try {
    return (
      new RegExp(isInverted ? pattern.slice(1) : pattern).test(id) !==
      isInverted
    );
  } catch {
    return false;
  }
}

/** What it says of a node: a score, and by which rule. */
interface Said {
  readonly score: number;
  readonly rule?: XmlElement;
}

function scoresOn(
  { placement, now }: Configured,
  constraint: XmlElement,
  name: string,
  ofPromotion = false,
): Said[] {
  const { node, score, role } = constraint.attributes;
  const facts = placement.nodes.find((one) => one.name === name);
  const context = { now, ...(facts ? { node: facts } : {}) };
  // Rules for how long a constraint holds.
  const lifetime = children(child(constraint, "lifetime"), "rule");
  if (lifetime.some((rule) => holds(rule, context) === false)) return [];
  if (node !== undefined)
    return node.toLowerCase() === name.toLowerCase()
      ? [{ score: parseScore(score) }]
      : [];
  return children(constraint, "rule")
    .flatMap((rule) => {
      const reference = rule.attributes["id-ref"];
      return reference === undefined
        ? [rule]
        : (placement.byId.get(reference) ?? []);
    })
    .filter((rule) => isPromoted(rule.attributes.role ?? role) === ofPromotion)
    .filter((rule) => holds(rule, context) !== false)
    .map((rule) => {
      const attribute = rule.attributes["score-attribute"];
      const text =
        attribute === undefined
          ? rule.attributes.score
          : facts?.attributes.get(attribute)?.value;
      return { score: parseScore(text), rule };
    });
}

function bansOf(
  evidence: Evidence,
  constraint: XmlElement,
  subject: string,
): NodeCause[] {
  const { id = "", "rsc-pattern": pattern } = constraint.attributes;
  return evidence.placement.nodes.flatMap(({ name }) =>
    scoresOn(evidence, constraint, name)
      .filter(({ score }) => score < 0)
      .map(({ score, rule }) => {
        const check = rule && checkBanningBy(evidence, id, rule);
        if (check !== undefined)
          return {
            key: `${subject} ${id} ${name}`,
            nodes: [name],
            diagnose: () =>
              healthBanDiagnostic(
                constraint.attributes.rsc ?? subject,
                check,
                name,
              ),
          };
        const details = [
          ...(pattern === undefined ? [] : [`rsc-pattern ${pattern}`]),
          ...(rule ? [spellRule(rule)] : []),
          ...(score > -infinity ? [`score ${formatScore(score)}`] : []),
        ];
        const how = score > -infinity ? "kept" : "banned";
        const by = rule ? "the rule of the constraint" : "the constraint";
        const more = details.length > 0 ? ` (${details.join("; ")})` : "";
        return {
          key: `${subject} ${id} ${rule?.attributes.id ?? ""} ${score}`,
          nodes: [name],
          diagnose: (nodes: readonly string[]): Diagnostic => ({
            code: "location-ban",
            nodes,
            constraint: id,
            details: [Math.max(score, -infinity), rule ? spellRule(rule) : ""],
            ...subjectIs(
              subject,
              `${how} from ${listed(nodes)} by ${by} ${id}${more}`,
            ),
            remedy: deleteLocationsRemedy([id]),
          }),
        };
      }),
  );
}

/** The health check whose bans this rule enforces, if it is one of these. */
function checkBanningBy(
  { placement }: Evidence,
  constraint: string,
  rule: XmlElement,
): string | undefined {
  const check = child(rule, "expression")?.attributes.attribute ?? "";
  return banConstraint(check).id === constraint && placement.objects.has(check)
    ? check
    : undefined;
}

/** Builds the diagnostic for a ban by a health check. The remedy deletes the node attribute and keeps the constraint. */
export function healthBanDiagnostic(
  address: string,
  check: string,
  node: string,
): Diagnostic {
  return {
    code: "health-check-ban",
    subject: address,
    nodes: [node],
    details: [check],
    text: `the health check ${check} has banned ${address} from ${node} for ten minutes at most, because Postfix did not answer there`,
    remedy: commandRemedy(
      `attrd_updater --name ${check} --delete --node ${node}`,
    ),
  };
}

/** Where one constraint looks for a resource exclusively, all other nodes are forbidden. */
function exclusion(
  evidence: Evidence,
  constraint: XmlElement,
  subject: string,
): NodeCause[] {
  const isExclusive = (one: XmlElement) =>
    one.attributes["resource-discovery"] === "exclusive";
  if (!isExclusive(constraint)) return [];
  const allowed = locationsOf(evidence, [subject]).filter(isExclusive);
  // All of them say it together: told once.
  if (allowed[0] !== constraint) return [];
  const ids = allowed.map(({ attributes }) => attributes.id ?? "");
  const nodes = evidence.placement.nodes
    .map(({ name }) => name)
    .filter(
      (name) =>
        !allowed.some((one) => scoresOn(evidence, one, name).length > 0),
    );
  return [
    {
      key: `${subject} exclusive`,
      nodes,
      diagnose: (excluded) => ({
        code: "exclusive-discovery",
        nodes: excluded,
        constraint: constraint.attributes.id ?? "",
        ...subjectIs(
          subject,
          `kept from ${listed(excluded)} because resource-discovery is exclusive in ${ids.join(", ")}`,
        ),
        remedy: deleteLocationsRemedy(ids),
      }),
    },
  ];
}
