/** Finds the fencing levels of a node. */
import type { Cib } from "../../model/cib";
import type { Placement } from "../../model/placement";
import { readFencingLevels, type FencingLevelInCib } from "../../plan/stonithLevel";

/** Returns the levels of a node in the order in which they are tried. Levels that name it replace those that match it. */
export function levelsOf(cib: Cib, { nodes }: Placement, node: string): FencingLevelInCib[] {
  const levels = readFencingLevels(cib).toSorted((left, right) => left.level - right.level);
  const named = levels.filter(({ target }) => "node" in target && target.node === node);
  if (named.length > 0) return named;
  const attributes = nodes.find(({ name }) => name === node)?.attributes;
  return levels.filter(({ target }) => {
    if ("pattern" in target) return matches(target.pattern, node);
    return "attribute" in target && attributes?.get(target.attribute)?.value === target.value;
  });
}

function matches(pattern: string, node: string): boolean {
  try {
    return new RegExp(pattern).test(node);
  } catch {
    return false;
  }
}
