/**
 * Promotion in a dry run. An agent sets its promotion scores when it runs, and crm_simulate runs no agent. Without
 * scores, a promotable clone that the dry run starts would never be promoted, and nothing that depends on the promotion
 * would start. The dry run therefore assumes scores, and leaves all other conditions of a promotion to Pacemaker's
 * scheduler.
 */
import { isCloneOrBundle } from "../../../pacemaker/model/inherited";
import { splitStatusSection } from "../../../pacemaker/model/history";
import {
  resourceAndAncestors,
  parsePlacement,
  primitivesIn,
  resolveResourceIds,
  type Placement,
} from "../../../pacemaker/model/placement";
import { infinityScore, normalizeRole } from "../../../pacemaker/model/values";
import type { ResourceStatus } from "../../../pacemaker/model/status";
import { renderXml } from "../../../pacemaker/model/xml";
import { listColocations, listMandatoryOrders } from "../../../inspect/diagnosis/causes/dependencies";
import type { Effect } from "../effects";
import type { ShadowState } from "./state";

/** A promotable clone that the dry run has started, and for which the real cluster has no promotion score. */
interface AssumedPromotion {
  readonly clone: string;
  /** The names of the node attributes that hold its promotion scores. */
  readonly attributes: readonly string[];
  /** The primitives that can start only after the promotion. */
  readonly dependents: ReadonlySet<string>;
}

/** The id prefix of the attribute sets with assumed scores. These sets exist only in the copy of the CIB. */
const setPrefix = "pulumi-assumed-promotion";

const assumedSets = new RegExp(`<instance_attributes id="${setPrefix}-[^]*?</instance_attributes>`, "g");

/**
 * Returns the CIB of `now` with the assumed promotion scores, or undefined if it needs no change.
 *
 * The agent may choose any node. Nodes on which a dependent resource runs today get the lowest score, so that the preview and
 * `maxDisruption` see the move that the agent's choice can cause.
 */
export function withAssumedScores(initial: ShadowState, now: ShadowState): string | undefined {
  const promotions = assumedPromotions(initial, now);
  if (promotions.length === 0) return undefined;
  const scoresOn = (node: string): [name: string, value: string][] =>
    promotions.flatMap(({ attributes, dependents }) => {
      const runsDependent = [...dependents].some((id) => initial.status.resources.get(id)?.nodes.includes(node));
      return attributes.map((name): [string, string] => [name, runsDependent ? "1" : "10000"]);
    });
  const online = new Set(now.status.nodes.filter((node) => node.online).map(({ name }) => name));
  const isCurrent = parsePlacement(now.text)
    .nodes.filter(({ name }) => online.has(name))
    .every(({ name: node, attributes }) =>
      scoresOn(node).every(([name, value]) => attributes.get(name)?.value === value),
    );
  if (isCurrent) return undefined;
  const [configuration, status] = splitStatusSection(now.text);
  return (
    configuration +
    status
      .replace(assumedSets, "")
      .replace(/<node_state [^>]*(?<!\/)>[^]*?<\/node_state>/g, (state) => withTransientAttributes(state, scoresOn))
  );
}

/** Adds a set of transient attributes to the text of a `node_state` element. */
function withTransientAttributes(state: string, valuesOn: (node: string) => readonly [string, string][]): string {
  const tag = state.slice(0, state.indexOf(">") + 1);
  const id = / id="([^"]*)"/.exec(tag)?.[1] ?? "";
  const node = / uname="([^"]*)"/.exec(tag)?.[1] ?? id;
  const set = renderXml({
    name: "instance_attributes",
    attributes: { id: `${setPrefix}-${id}` },
    children: valuesOn(node).map(([name, value], index) => ({
      name: "nvpair",
      attributes: { id: `${setPrefix}-${id}-${index}`, name, value },
      children: [],
    })),
  });
  const end = "</transient_attributes>";
  return state.includes(end)
    ? state.replace(end, () => set + end)
    : `${tag}<transient_attributes id="${id}">${set}${end}${state.slice(tag.length).replace(/<transient_attributes [^>]*\/>/, "")}`;
}

/** Marks the starts, restarts and moves that wait for an assumed promotion. */
export function withAwaitedPromotions(
  initial: ShadowState,
  now: ShadowState,
  effects: readonly Effect[],
): readonly Effect[] {
  const promotions = assumedPromotions(initial, now);
  return effects.map((effect) => {
    const clones = promotions.filter(({ dependents }) => dependents.has(effect.resource)).map(({ clone }) => clone);
    return clones.length > 0 && ["starts", "restarts", "moves"].includes(effect.what)
      ? { ...effect, afterPromotionOf: clones }
      : effect;
  });
}

/** Returns the promotable clones that started between the two states and have no real promotion score. */
function assumedPromotions(initial: ShadowState, now: ShadowState): AssumedPromotion[] {
  // A clone that was already running without a score gets none, because its agent chose not to set one.
  const started = [...now.status.resources].filter(
    ([id, resource]) => runsAsPromotable(resource) && !runsAsPromotable(initial.status.resources.get(id)),
  );
  if (started.length === 0) return [];
  const placement = parsePlacement(now.text);
  const realAttributes = new Set([
    ...parsePlacement(initial.text).nodes.flatMap(({ attributes }) => [...attributes.keys()]),
    ...placement.nodes.flatMap(({ attributes }) =>
      [...attributes].filter(([, attribute]) => !attribute.isTransient).map(([name]) => name),
    ),
  ]);
  const byClone = new Map<string, string[]>();
  for (const [id, { instances = [] }] of started) {
    const clone = resourceAndAncestors(placement, id).find(isCloneOrBundle)?.id;
    if (clone === undefined) continue;
    // Each instance of a globally unique clone has a score of its own.
    const names = [id, ...instances.map((_, index) => `${id}:${index}`)].map((instance) => `master-${instance}`);
    byClone.set(clone, [...(byClone.get(clone) ?? []), ...names]);
  }
  return [...byClone]
    .filter(([, attributes]) => !attributes.some((name) => realAttributes.has(name)))
    .map(([clone, attributes]) => ({ clone, attributes, dependents: dependentsOfPromotion(placement, clone) }));
}

function runsAsPromotable(resource: ResourceStatus | undefined): boolean {
  return (resource ? (resource.instances ?? [resource]) : []).some(({ role }) =>
    ["promoted", "unpromoted"].includes(normalizeRole(role)),
  );
}

/** Returns the primitives that mandatory constraints or their group keep from starting until the clone is promoted. */
function dependentsOfPromotion(placement: Placement, clone: string): Set<string> {
  const primitives = (reference: string): string[] =>
    resolveResourceIds(placement, reference).flatMap((id) => primitivesIn(placement, id));
  const links = [
    ...listColocations(placement)
      .filter(({ score }) => score >= infinityScore)
      .map(({ primary, primaryRole = "", dependent }) => ({
        on: primitives(primary),
        needsPromotion: normalizeRole(primaryRole) === "promoted",
        dependents: primitives(dependent),
      })),
    ...listMandatoryOrders(placement).map(({ first, role, then }) => ({
      on: primitives(first),
      needsPromotion: role === "promote",
      dependents: primitives(then),
    })),
  ];
  const clonePrimitives = primitivesIn(placement, clone);
  const dependentIds = new Set(
    links
      .filter(({ on, needsPromotion }) => needsPromotion && on.some((id) => clonePrimitives.includes(id)))
      .flatMap(({ dependents }) => dependents),
  );
  // Iterating over a Set also visits the ids added during the loop, so this finds indirect dependents too.
  for (const id of dependentIds) {
    const parent = placement.objects.get(placement.objects.get(id)?.parent ?? "");
    const laterMembers = parent?.kind === "group" ? parent.children.slice(parent.children.indexOf(id) + 1) : [];
    const linked = links.filter(({ on }) => on.includes(id)).flatMap(({ dependents }) => dependents);
    for (const dependent of [...laterMembers, ...linked]) dependentIds.add(dependent);
  }
  return dependentIds;
}
