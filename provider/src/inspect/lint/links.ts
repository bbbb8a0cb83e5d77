/**
 * Determines which resources are related by constraints, whether directly or through resource sets, tags and templates.
 *
 * Relations are between top-level resources: a primitive is represented by the outermost group, clone or bundle that
 * contains it.
 */
import { listMandatoryOrders, type Order } from "../diagnosis/causes/dependencies";
import { isFencingDevice, type Cib } from "../../pacemaker/model/cib";
import { asTemporaryConstraint, type Constraint } from "../../pacemaker/model/constraints";
import { isCloneOrBundle } from "../../pacemaker/model/inherited";
import { indexBy, type Lookup } from "../../pacemaker/model/lookup";
import { resourceAndAncestors, resolveResourceIds } from "../../pacemaker/model/placement";
import { parseScore } from "../../pacemaker/model/values";
import { children, descendants } from "../../pacemaker/model/xml";
import type { LintEvidence } from "./evidence";
import { Partition } from "./partition";
import { gateConstraintIds, gatesOf } from "../../pacemaker/model/gate";

/** Returns the ids that a constraint refers to, including those in resource sets. */
function referencedIds({ cib }: LintEvidence, { id }: Constraint): readonly string[] {
  return cib.memo(indexReferencedIds, cib).get(id) ?? [];
}

const indexReferencedIds = ({ references }: Cib): Map<string, readonly string[]> =>
  new Map(references.filter(({ kind }) => kind === "constraint").map(({ id, resources }) => [id, resources]));

/**
 * Returns the id of the outermost group, clone or bundle that contains a resource, or the resource's own id if it is
 * standalone. For a tag or a template, its first resource is used.
 */
export function topLevelIdOf({ placement }: LintEvidence, id: string): string | undefined {
  const [firstId] = resolveResourceIds(placement, id);
  return firstId === undefined ? undefined : resourceAndAncestors(placement, firstId).at(-1)?.id;
}

/**
 * Maps each top-level resource to the constraints of one kind that refer to it or to its contents. Each constraint is
 * represented by the set of top-level resources that it refers to.
 */
type Links = Map<string, Set<ReadonlySet<string>>>;

function indexLinks(evidence: LintEvidence): Record<Constraint["kind"], Links> {
  const links: Record<Constraint["kind"], Links> = {
    colocation: new Map(),
    order: new Map(),
    location: new Map(),
    ticket: new Map(),
  };
  for (const constraint of evidence.cib.constraints) {
    const linksByResource = links[constraint.kind];
    const topLevelIds = new Set(referencedIds(evidence, constraint).flatMap((id) => topLevelIdsOf(evidence, id)));
    for (const topLevelId of topLevelIds)
      linksByResource.set(
        topLevelId,
        (linksByResource.get(topLevelId) ?? new Set<ReadonlySet<string>>()).add(topLevelIds),
      );
  }
  return links;
}

function linksOf(
  evidence: LintEvidence,
  kind: Constraint["kind"],
  topLevelId: string,
): ReadonlySet<ReadonlySet<string>> {
  return evidence.cib.memo(indexLinks, evidence)[kind].get(topLevelId) ?? new Set();
}

/** Whether a constraint of the given kind refers to both top-level resources, or to resources inside them. */
export function areLinkedByConstraint(
  evidence: LintEvidence,
  kind: Constraint["kind"],
  firstId: string,
  secondId: string,
): boolean {
  const firstLinks = linksOf(evidence, kind, firstId);
  const secondLinks = linksOf(evidence, kind, secondId);
  const fewer = firstLinks.size < secondLinks.size ? firstLinks : secondLinks;
  return [...fewer].some((linkedIds) => linkedIds.has(firstId) && linkedIds.has(secondId));
}

/** Whether a colocation constraint refers to this top-level resource and to at least one other. */
export function isColocated(evidence: LintEvidence, topLevelId: string): boolean {
  for (const linkedIds of linksOf(evidence, "colocation", topLevelId)) if (linkedIds.size > 1) return true;
  return false;
}

/** Whether order constraints place one top-level resource before another, directly or through other resources. */
export function isOrderedBefore(evidence: LintEvidence, earlierId: string, laterId: string): boolean {
  const ordersAfter = evidence.cib.memo(indexOrders, evidence);
  const seen = new Set([earlierId]);
  for (const topLevelId of seen) {
    if (topLevelId === laterId) return true;
    for (const { then } of ordersAfter([topLevelId])) for (const next of topLevelIdsOf(evidence, then)) seen.add(next);
  }
  return false;
}

function indexOrders(evidence: LintEvidence): Lookup<Order> {
  return indexBy(listMandatoryOrders(evidence.placement), ({ first }) => topLevelIdsOf(evidence, first));
}

const topLevelIdsOf = (evidence: LintEvidence, id: string): string[] =>
  resolveResourceIds(evidence.placement, id).map((resourceId) => topLevelIdOf(evidence, resourceId)!);

/**
 * Returns the sets of top-level resources that move together because colocations with a positive score join them. A
 * resource without such a colocation forms a set of its own. In each set, the resource that the others follow comes
 * first. Clones, which run on every node, and fencing devices are excluded.
 */
export const colocatedSets = (evidence: LintEvidence): string[][] => evidence.cib.memo(findColocatedSets, evidence);

function findColocatedSets(evidence: LintEvidence): string[][] {
  const { cib, placement } = evidence;
  const candidateIds = [...placement.objects.values()]
    .filter((object) => object.parent === undefined && !isCloneOrBundle(object))
    .map(({ id }) => id)
    .filter((id) => !isFencingDevice(cib.primitives.get(id)));
  const followers = new Set<string>();
  const movable = new Set(candidateIds);
  const partition = new Partition();
  for (const constraint of cib.constraints) {
    const { kind, attributes, element } = constraint;
    const scores = [element, ...children(element, "resource_set")].map((scored) =>
      parseScore(scored.attributes.score ?? "INFINITY"),
    );
    if (kind !== "colocation" || scores.some((score) => score <= 0)) continue;
    const colocatedIds = referencedIds(evidence, constraint)
      .map((id) => topLevelIdOf(evidence, id) ?? "")
      .filter((id) => movable.has(id));
    if (colocatedIds.length < 2) continue;
    const follower = topLevelIdOf(evidence, attributes.rsc ?? "");
    if (follower !== undefined) followers.add(follower);
    for (const id of colocatedIds) partition.join(colocatedIds[0]!, id);
  }
  return partition
    .listsOf(candidateIds)
    .map((ids) => ids.sort((a, b) => Number(followers.has(a)) - Number(followers.has(b))));
}

/**
 * Whether a location constraint prefers some node for this top-level resource. If so, the resource is meant to move
 * back to that node.
 */
export function hasPreferredNode(evidence: LintEvidence, topLevelId: string): boolean {
  const { byPattern, topLevelIds } = evidence.cib.memo(findPreferredResources, evidence);
  return byPattern || topLevelIds.has(topLevelId);
}

/**
 * Returns the top-level resources that a permanent location constraint gives a positive score on some node. `byPattern`
 * is true if such a constraint has an `rsc-pattern`, which may match any resource.
 */
function findPreferredResources(evidence: LintEvidence): {
  byPattern: boolean;
  topLevelIds: ReadonlySet<string | undefined>;
} {
  // A gate's preference exists only after a takeover, and does not say where the address belongs.
  const ofGates = gatesOf(evidence.cib).map(({ options: { service = "" } }) => gateConstraintIds(service).taken);
  const preferences = evidence.cib.constraints.filter((constraint) => {
    const { kind, element } = constraint;
    if (kind !== "location" || asTemporaryConstraint(constraint) || ofGates.includes(constraint.id)) return false;
    return [element, ...descendants(element)].some((scored) => parseScore(scored.attributes.score) > 0);
  });
  return {
    byPattern: preferences.some(({ attributes }) => attributes["rsc-pattern"] !== undefined),
    topLevelIds: new Set(
      preferences.flatMap((constraint) => referencedIds(evidence, constraint)).map((id) => topLevelIdOf(evidence, id)),
    ),
  };
}
