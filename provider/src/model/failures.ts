import { indexBy, type Lookup } from "./lookup";
import type { NodeAttribute, NodeFacts, Placement } from "./placement";
import { infinity, parseScore } from "./score";

/** How often a resource has failed on a node: the sum of each operation's count, `fail-count-web_ip#start_0`. */
export function failCount(
  placement: Placement,
  node: NodeFacts,
  id: string,
): number {
  const count = placement
    .memo(
      indexFailCounts,
      node,
    )([id])
    .reduce((sum, [, { value }]) => sum + parseScore(value), 0);
  return Math.min(count, infinity);
}

function indexFailCounts(node: NodeFacts): Lookup<[string, NodeAttribute]> {
  return indexBy(
    [...node.attributes],
    ([name]) => /^fail-count-([^#:]+)/.exec(name)?.slice(1) ?? [],
  );
}
