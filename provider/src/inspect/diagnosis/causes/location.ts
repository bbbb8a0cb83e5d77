/** Evaluates location constraints: which nodes they exclude for a resource, and which they prefer. */
import { isDrbdFenceConstraint } from "../../../pacemaker/model/constraints";
import { healthCheckBanConstraint, standingOf } from "../../../pacemaker/model/healthCheck";
import { formatRule } from "../../../pacemaker/model/ruleLanguage";
import { infinityScore, formatScore } from "../../../pacemaker/model/values";
import { isFalse } from "../../../pacemaker/model/placement";
import { child, type XmlElement } from "../../../pacemaker/model/xml";
import {
  findConstraintsOn,
  isCliConstraint,
  affectedSubjects,
  findLocationConstraints,
  isPromoted,
  referencedSubjects,
  scoresOn,
  type ConfigurationEvidence,
} from "../../../pacemaker/model/locations";
import { joinWithAnd, type Evidence, type NodeCause } from "./evidence";
import type { Diagnostic } from "../diagnostic";
import { subjectIs, commandRemedy, operatorRemedy, type Remedy } from "../../../common/finding";
import { isCurrentFilesRule } from "../../../pacemaker/model/constraints";
import { closedGates, gateAttribute } from "../../../pacemaker/model/gate";

/** Returns the nodes that location constraints exclude for the subjects, including by patterns, sets and rules. */
export function locationCauses(evidence: Evidence, subjects: readonly string[]): NodeCause[] {
  return findConstraintsOn(evidence.placement, "rsc_location", subjects).flatMap((indexed) =>
    affectedSubjects(evidence, indexed, subjects).flatMap((subject) => [
      ...banCauses(evidence, indexed.constraint, subject),
      ...exclusiveDiscoveryCauses(evidence, indexed.constraint, subject),
    ]),
  );
}

/** Returns the nodes on which a location constraint gives any of the subjects a score of -INFINITY. */
export function bannedNodes(evidence: ConfigurationEvidence, subjects: readonly string[]): Set<string> {
  const constraints = findLocationConstraints(evidence, subjects);
  const isBanned = (node: string): boolean =>
    constraints.some((constraint) => scoresOn(evidence, constraint, node).some(({ score }) => score <= -infinityScore));
  const nodes = evidence.placement.nodes.map(({ name }) => name);
  return new Set(nodes.filter(isBanned));
}

/** A location constraint with a positive score for a node. */
export interface NodePreference {
  /** The ID of the constraint. */
  readonly id: string;
  readonly score: number;
}

/** Returns the location constraints that give any of the subjects a positive score on the node. */
export function findPreferences(
  evidence: ConfigurationEvidence,
  subjects: readonly string[],
  node: string,
): NodePreference[] {
  return findLocationConstraints(evidence, subjects)
    .flatMap((constraint) =>
      scoresOn(evidence, constraint, node).map(({ score }) => ({ id: constraint.attributes.id ?? "", score })),
    )
    .filter(({ score }) => score > 0);
}

/** Diagnoses the location constraints that forbid promoting the clone's instances on the given nodes. */
export function diagnosePromotionBans(
  evidence: ConfigurationEvidence,
  clone: string,
  nodes: readonly string[],
): Diagnostic[] {
  const constraints = findConstraintsOn(evidence.placement, "rsc_location", [clone]);
  return constraints.flatMap(({ constraint }): Diagnostic | [] => {
    const { id = "", rsc, role, node: namedNode } = constraint.attributes;
    if (referencedSubjects(evidence, rsc, [clone]).length === 0) return [];
    if (namedNode !== undefined && !isPromoted(role)) return [];
    const banned = nodes.filter((node) => scoresOn(evidence, constraint, node, true).some(({ score }) => score < 0));
    if (banned.length === 0) return [];
    const ban = { code: "promotion-ban", nodes: banned, constraint: id } as const;
    if (isDrbdFenceConstraint(id))
      return {
        ...ban,
        ...subjectIs(
          clone,
          `not promoted on ${joinWithAnd(banned)}, because the data there is outdated (DRBD's constraint ${id}): ` +
            `DRBD removes the constraint itself once the data is synchronized`,
        ),
      };
    return {
      ...ban,
      ...subjectIs(clone, `not promoted on ${joinWithAnd(banned)} because of the constraint ${id}`),
      remedy: commandRemedy(`pcs constraint delete ${id}`),
    };
  });
}

/** Returns the nodes that no location constraint allows, if the cluster is opt-in (`symmetric-cluster=false`). */
export function nodesNotOptedIn(evidence: ConfigurationEvidence, subjects: readonly string[]): string[] {
  const { placement } = evidence;
  if (!isFalse(placement.properties["symmetric-cluster"])) return [];
  const constraints = findLocationConstraints(evidence, subjects).filter(
    ({ attributes }) => !isCurrentFilesRule(attributes.id ?? ""),
  );
  return placement.nodes
    .map(({ name }) => name)
    .filter((name) => !constraints.some((constraint) => scoresOn(evidence, constraint, name).length > 0));
}

export function optInCauses(evidence: Evidence, subjects: readonly string[], topLevelId: string): NodeCause[] {
  if (!isFalse(evidence.placement.properties["symmetric-cluster"])) return [];
  return [
    {
      key: "symmetric-cluster",
      nodes: nodesNotOptedIn(evidence, subjects),
      diagnose: (excluded) => ({
        code: "opt-in-cluster",
        nodes: excluded,
        ...subjectIs(
          topLevelId,
          `excluded from ${joinWithAnd(excluded)} because symmetric-cluster is false and no location constraint lets it run there`,
        ),
        remedy: optInRemedy(topLevelId),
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
    ...commandRemedy(`pcs constraint location ${target} prefers NODE=0`, "to allow it"),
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

/** Returns a cause for each node to which the constraint gives a negative score. */
function banCauses(evidence: Evidence, constraint: XmlElement, subject: string): NodeCause[] {
  const { id = "", "rsc-pattern": pattern } = constraint.attributes;
  return evidence.placement.nodes.flatMap(({ name }) =>
    scoresOn(evidence, constraint, name)
      .filter(({ score }) => score < 0)
      .map(({ score, rule }) => {
        const check = rule && findBanningHealthCheck(evidence, id, rule);
        if (check !== undefined)
          return {
            key: `${subject} ${id} ${name}`,
            nodes: [name],
            diagnose: () => healthBanDiagnostic(evidence, constraint.attributes.rsc ?? subject, check, name),
          };
        const closure = rule && findGateClosure(evidence, id, rule, name);
        if (closure !== undefined)
          return {
            key: `${subject} ${id} ${name}`,
            nodes: [name],
            diagnose: (): Diagnostic => ({
              code: "gate-closed",
              nodes: [name],
              constraint: id,
              subject,
              text: `${name} does not take ${subject} as long as ${closure}`,
            }),
          };
        const qualifiers = [
          ...(pattern === undefined ? [] : [`rsc-pattern ${pattern}`]),
          ...(rule ? [formatRule(rule)] : []),
          ...(score > -infinityScore ? [`score ${formatScore(score)}`] : []),
        ];
        const verb = score > -infinityScore ? "excluded" : "banned";
        const source = rule ? "the rule of the constraint" : "the constraint";
        const suffix = qualifiers.length > 0 ? ` (${qualifiers.join("; ")})` : "";
        return {
          key: `${subject} ${id} ${rule?.attributes.id ?? ""} ${score}`,
          nodes: [name],
          diagnose: (nodes: readonly string[]): Diagnostic => ({
            code: "location-ban",
            nodes,
            constraint: id,
            details: [Math.max(score, -infinityScore), rule ? formatRule(rule) : ""],
            ...subjectIs(subject, `${verb} from ${joinWithAnd(nodes)} by ${source} ${id}${suffix}`),
            remedy: deleteLocationsRemedy([id]),
          }),
        };
      }),
  );
}

/** Says why the gate is closed on the node. Returns undefined if the rule is not that of a gate. */
function findGateClosure(
  { placement }: Evidence,
  constraint: string,
  rule: XmlElement,
  node: string,
): string | undefined {
  const attribute = child(rule, "expression")?.attributes.attribute ?? "";
  const state = placement.nodes.find(({ name }) => name === node)?.attributes.get(attribute)?.value ?? "";
  const isOfGate = attribute.endsWith(gateAttribute("")) && /^location-.+-closed$/.test(constraint);
  return isOfGate ? closedGates.get(state) : undefined;
}

/** Returns the ID of the health check whose bans the rule enforces, or undefined for any other rule. */
function findBanningHealthCheck({ placement }: Evidence, constraint: string, rule: XmlElement): string | undefined {
  const check = child(rule, "expression")?.attributes.attribute ?? "";
  return healthCheckBanConstraint(check).id === constraint && placement.objects.has(check) ? check : undefined;
}

/**
 * Builds the diagnostic for a ban by a health check. The remedy deletes the node attribute and keeps the constraint.
 */
export function healthBanDiagnostic({ placement }: Evidence, address: string, check: string, node: string): Diagnostic {
  const { reason } = standingOf(placement, check, node);
  return {
    code: "health-check-ban",
    subject: address,
    nodes: [node],
    details: [check],
    text: `the health check ${check} has banned ${address} from ${node}${reason ? ` (${reason})` : ", because that node did not take mail"}`,
    remedy: commandRemedy(`attrd_updater --name ${check} --delete --node ${node}`),
  };
}

/** Returns the nodes that `resource-discovery=exclusive` excludes: all that none of the exclusive constraints names. */
function exclusiveDiscoveryCauses(evidence: Evidence, constraint: XmlElement, subject: string): NodeCause[] {
  const isExclusive = (location: XmlElement) => location.attributes["resource-discovery"] === "exclusive";
  if (!isExclusive(constraint)) return [];
  const exclusive = findLocationConstraints(evidence, [subject]).filter(isExclusive);
  // The exclusive constraints act together, so report them once, for the first of them.
  if (exclusive[0] !== constraint) return [];
  const ids = exclusive.map(({ attributes }) => attributes.id ?? "");
  const nodes = evidence.placement.nodes
    .map(({ name }) => name)
    .filter((name) => !exclusive.some((location) => scoresOn(evidence, location, name).length > 0));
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
          `excluded from ${joinWithAnd(excluded)} because resource-discovery is exclusive in ${ids.join(", ")}`,
        ),
        remedy: deleteLocationsRemedy(ids),
      }),
    },
  ];
}
