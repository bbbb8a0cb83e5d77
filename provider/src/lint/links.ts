/** What constraints bind together, whatever way they say it. */
import { orders, type Order } from "../diagnosis/causes/dependencies";
import { isFencing } from "../model/cib";
import { temporary, type Constraint } from "../model/constraints";
import { isClone } from "../model/inherited";
import { indexBy, type Lookup } from "../model/lookup";
import { chainOf, resolve } from "../model/placement";
import { parseScore } from "../model/score";
import { children, descendants } from "../model/xml";
import { perEvidence, type Evidence } from "./evidence";
import { Partition } from "./partition";

/** By constraint: the ids that it names, in sets too. */
const references = perEvidence(
  ({ cib }) =>
    new Map(
      cib.references
        .filter(({ kind }) => kind === "constraint")
        .map(({ id, resources }) => [id, resources]),
    ),
);

function referencedBy(
  evidence: Evidence,
  { id }: Constraint,
): readonly string[] {
  return references(evidence).get(id) ?? [];
}

/** The outermost object around a resource; of a tag or a template, that of its first resource. */
export function unitOf(
  { placement }: Evidence,
  id: string,
): string | undefined {
  const [found] = resolve(placement, id);
  return found === undefined ? undefined : chainOf(placement, found).at(-1)?.id;
}

/** For each outermost object: the constraints of one kind that name it or what it holds, each as the set of its objects. */
type Links = Map<string, Set<ReadonlySet<string>>>;

function indexLinks(evidence: Evidence): Record<Constraint["kind"], Links> {
  const links: Record<Constraint["kind"], Links> = {
    colocation: new Map(),
    order: new Map(),
    location: new Map(),
    ticket: new Map(),
  };
  for (const constraint of evidence.cib.constraints) {
    const byUnit = links[constraint.kind];
    const units = new Set(
      referencedBy(evidence, constraint).flatMap((id) => unitsOf(evidence, id)),
    );
    for (const unit of units)
      byUnit.set(
        unit,
        (byUnit.get(unit) ?? new Set<ReadonlySet<string>>()).add(units),
      );
  }
  return links;
}

function linksOf(
  evidence: Evidence,
  kind: Constraint["kind"],
  unit: string,
): ReadonlySet<ReadonlySet<string>> {
  return evidence.cib.memo(indexLinks, evidence)[kind].get(unit) ?? new Set();
}

/** Whether any constraint of that kind names both, or what they hold. */
export function areLinked(
  evidence: Evidence,
  wanted: Constraint["kind"],
  one: string,
  other: string,
): boolean {
  const ofOne = linksOf(evidence, wanted, one);
  const ofOther = linksOf(evidence, wanted, other);
  const fewer = ofOne.size < ofOther.size ? ofOne : ofOther;
  return [...fewer].some((units) => units.has(one) && units.has(other));
}

/** Whether a colocation names it together with anything else. */
export function isColocated(evidence: Evidence, unit: string): boolean {
  for (const units of linksOf(evidence, "colocation", unit))
    if (units.size > 1) return true;
  return false;
}

/** Whether orders lead from one to the other, over whatever lies between. */
export function isBefore(
  evidence: Evidence,
  one: string,
  other: string,
): boolean {
  const ordersAfter = evidence.cib.memo(indexOrders, evidence);
  const seen = new Set([one]);
  for (const unit of seen) {
    if (unit === other) return true;
    for (const { then } of ordersAfter([unit]))
      for (const next of unitsOf(evidence, then)) seen.add(next);
  }
  return false;
}

function indexOrders(evidence: Evidence): Lookup<Order> {
  return indexBy(orders(evidence.placement), ({ first }) =>
    unitsOf(evidence, first),
  );
}

const unitsOf = (evidence: Evidence, id: string): string[] =>
  resolve(evidence.placement, id).map((one) => unitOf(evidence, one)!);

/**
 * What moves as one: the resources that stand by themselves, and those that colocations bring to one node, with the one that the
 * others follow first. Clones run on every node, and are none of them.
 */
export const attractedTogether = perEvidence((evidence): string[][] => {
  const { cib, placement } = evidence;
  const single = [...placement.objects.values()]
    .filter((one) => one.parent === undefined && !isClone(one))
    .map(({ id }) => id)
    .filter((id) => !isFencing(cib.primitives.get(id)));
  const followers = new Set<string>();
  const movable = new Set(single);
  const together = new Partition();
  for (const constraint of cib.constraints) {
    const { kind, attributes, element } = constraint;
    const scores = [element, ...children(element, "resource_set")].map((one) =>
      parseScore(one.attributes.score ?? "INFINITY"),
    );
    if (kind !== "colocation" || scores.some((score) => score <= 0)) continue;
    const units = referencedBy(evidence, constraint)
      .map((id) => unitOf(evidence, id) ?? "")
      .filter((id) => movable.has(id));
    if (units.length < 2) continue;
    const follower = unitOf(evidence, attributes.rsc ?? "");
    if (follower !== undefined) followers.add(follower);
    for (const id of units) together.join(units[0]!, id);
  }
  return together
    .listsOf(single)
    .map((units) =>
      units.sort((a, b) => Number(followers.has(a)) - Number(followers.has(b))),
    );
});

/** Whether somebody wishes it on some nodes rather than on others: then it is to go back. */
export function isPreferred(evidence: Evidence, unit: string): boolean {
  const { byPattern, units } = evidence.cib.memo(preferredUnits, evidence);
  return byPattern || units.has(unit);
}

/** The objects that a lasting location constraint draws to a node. A constraint with a pattern may mean any object. */
function preferredUnits(evidence: Evidence): {
  byPattern: boolean;
  units: ReadonlySet<string | undefined>;
} {
  const preferences = evidence.cib.constraints.filter((constraint) => {
    const { kind, element } = constraint;
    if (kind !== "location" || temporary(constraint)) return false;
    return [element, ...descendants(element)].some(
      (one) => parseScore(one.attributes.score) > 0,
    );
  });
  return {
    byPattern: preferences.some(
      ({ attributes }) => attributes["rsc-pattern"] !== undefined,
    ),
    units: new Set(
      preferences
        .flatMap((constraint) => referencedBy(evidence, constraint))
        .map((id) => unitOf(evidence, id)),
    ),
  };
}
