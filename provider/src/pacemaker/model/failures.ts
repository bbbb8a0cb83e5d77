/** Reads the fail counts of resources from node attributes. */
import { indexBy, type Lookup } from "./lookup";
import type { NodeAttribute, NodeFacts, Placement } from "./placement";
import { infinityScore, parseScore } from "./score";

/**
 * Returns the fail count of a resource on a node. It is the sum of the per-operation counts, such as
 * `fail-count-web_ip#start_0`, capped at INFINITY.
 */
export function failCount(placement: Placement, node: NodeFacts, id: string): number {
  const count = placement
    .memo(
      indexFailCounts,
      node,
    )([id])
    .reduce((sum, [, { value }]) => sum + parseScore(value), 0);
  return Math.min(count, infinityScore);
}

function indexFailCounts(node: NodeFacts): Lookup<[string, NodeAttribute]> {
  return indexBy([...node.attributes], ([name]) => /^fail-count-([^#:]+)/.exec(name)?.slice(1) ?? []);
}
