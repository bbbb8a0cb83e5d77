/**
 * Finds the other nodes on which a resource may end up. Among nodes with equal scores, Pacemaker chooses the node with
 * the fewest resources so far. If several changes arrive at about the same time, the placement therefore depends on
 * their order.
 */
import { splitStatusSection, resourceHistoryPattern } from "../../pacemaker/model/history";
import { resourceAndAncestors, parsePlacement, primitivesIn, type Placement } from "../../pacemaker/model/placement";
import { infinityScore, parseScore } from "../../pacemaker/model/values";
import { parseSimulatedStatus, type SimulatedStatus } from "../../pacemaker/model/simulation";
import { withNodeFailover, parseToolOutput } from "../../pacemaker/nodes/nodeSet";
import type { Effect } from "./effects";
import type { ShadowCluster } from "./shadow/cluster";
import { withAwaitedPromotions } from "./shadow/promotion";
import { simulate } from "../../pacemaker/cib/simulate";
import { withoutInstanceNumber } from "../../pacemaker/model/status";

/**
 * Annotates each effect whose target node is uncertain, because other nodes have the same score or because it waits for
 * a promotion.
 */
export async function withPlacementAlternatives(
  shadow: ShadowCluster,
  effects: readonly Effect[],
): Promise<readonly Effect[]> {
  return withEqualNodes(shadow, withAwaitedPromotions(shadow.initial, shadow.now(), effects));
}

/** Sets `orTo` on each start or move for which other nodes have the same score as the simulated target. */
async function withEqualNodes(
  { session, initial, now, transitions }: ShadowCluster,
  effects: readonly Effect[],
): Promise<readonly Effect[]> {
  const placedIds = effects.filter(targetsOneNode).map(({ resource }) => resource);
  const isSingleTransition = transitions.filter((transition) => transition.length > 0).length < 2;
  if (placedIds.length === 0 || isSingleTransition) return effects;
  const text = withoutResourceHistory(now().text, placedIds);
  const placement = parsePlacement(text);
  // The CIB after the previewed changes no longer contains a deleted resource. Look up its group and its colocation
  // constraints in the CIB before the changes; otherwise it would count as a resource that is placed independently.
  const before = parsePlacement(initial.text);
  const leaders = new Set(
    effects
      .filter(({ what }) => placementChanges.includes(what))
      .map(({ resource }) => findPlacementLeader(placement.objects.has(resource) ? placement : before, resource)),
  );
  // If only one independently placed resource is affected, the order of the changes cannot influence its node.
  if (leaders.size < 2) return effects;
  const simulated = await withNodeFailover(session, async (clusterNode) =>
    parseToolOutput(
      clusterNode,
      "crm_simulate",
      await simulate(clusterNode, text, { showScores: true }),
      parseSimulatedStatus,
    ),
  );
  return effects.map((effect) => {
    const others =
      targetsOneNode(effect) && !effect.afterPromotionOf
        ? bestScoringNodes(placement, simulated, effect.resource).filter((node) => !effect.to.includes(node))
        : [];
    return others.length > 0 ? { ...effect, orTo: others } : effect;
  });
}

/** The effects that change how many resources Pacemaker counts on a node. */
const placementChanges: readonly string[] = ["starts", "stops", "moves", "restarts"];

/**
 * Whether the effect is a start on, or a move to, a single node. Clone instances that start on several nodes get one
 * node each, so only their number matters, and the order of the changes does not affect it.
 */
const targetsOneNode = ({ what, to }: Effect): boolean => (what === "starts" || what === "moves") && to.length === 1;

/**
 * Removes the operation history of these resources from the CIB, so that stickiness does not keep them on their nodes.
 */
function withoutResourceHistory(text: string, ids: readonly string[]): string {
  const [configuration, status] = splitStatusSection(text);
  return (
    configuration +
    status.replace(resourceHistoryPattern, (history, name: string) =>
      ids.includes(withoutInstanceNumber(name)) ? "" : history,
    )
  );
}

/**
 * Returns the resource whose placement decides where `id` runs. Follows mandatory colocations, then takes the first
 * member of the group.
 *
 * @param visited the colocation targets that were followed already, to end a cycle
 */
export function findPlacementLeader(placement: Placement, id: string, visited: readonly string[] = []): string {
  const outermost = resourceAndAncestors(placement, id).at(-1)?.id ?? id;
  const inside = [outermost, ...primitivesIn(placement, outermost)];
  const colocatedWith = placement.constraints.find(
    ({ name, attributes }) =>
      name === "rsc_colocation" &&
      parseScore(attributes.score) === infinityScore &&
      inside.includes(attributes.rsc ?? "") &&
      !inside.includes(attributes["with-rsc"] ?? ""),
  )?.attributes["with-rsc"];
  return colocatedWith === undefined || visited.includes(colocatedWith)
    ? (primitivesIn(placement, outermost)[0] ?? outermost)
    : findPlacementLeader(placement, colocatedWith, [...visited, colocatedWith]);
}

/**
 * Returns the available nodes that share the highest score for the resource's placement leader. The list is empty if no
 * node can run it.
 */
export function bestScoringNodes(placement: Placement, { nodes, scores }: SimulatedStatus, id: string): string[] {
  const availableNodes = nodes.filter(
    ({ online, standby, isStandbyOnFail, maintenance }) => online && !standby && !isStandbyOnFail && !maintenance,
  );
  const leaderScores = scores.get(findPlacementLeader(placement, id));
  const scoreOf = (node: string) => leaderScores?.get(node) ?? -infinityScore;
  const best = Math.max(...availableNodes.map(({ name }) => scoreOf(name)));
  return best <= -infinityScore ? [] : availableNodes.map(({ name }) => name).filter((name) => scoreOf(name) === best);
}
