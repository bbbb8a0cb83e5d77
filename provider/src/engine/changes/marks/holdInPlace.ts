/** Keeps resources that are about to be deleted from starting, moving or being promoted. */
import type { Observation } from "../../../pacemaker/cib/cibReader";
import { clonedPrimitives, type Cib } from "../../../pacemaker/model/cib";
import { holdBanningAllExcept, holdOnNode, type NewHold } from "../../../pacemaker/marks/holds";
import { indexById } from "../../../pacemaker/model/lookup";
import type { Reference } from "../../../pacemaker/model/references";
import { isTrue } from "../../../pacemaker/model/placement";
import type { PcsCommand } from "../../../pacemaker/pcs/commands";
import { findCloneInstances } from "../../waits/clone";

/**
 * Returns the commands that keep resources in their current state. A running resource gets a preference for its current
 * node, and a stopped one is banned from all nodes. The same applies to the promoted role of a clone.
 *
 * @param constraint the id of the constraint that Pulumi deletes, or that no longer names the resources
 * @param isConstraintKept whether that constraint stays in the CIB. If not, a clone gets no preference, which would not
 *   keep further instances from starting, and is banned from the nodes that have no instance instead.
 */
export function holdInPlace(
  { cib, status }: Observation,
  constraint: string,
  resources: readonly string[],
  isConstraintKept: boolean,
): PcsCommand[] {
  return resources.flatMap((resource) => {
    const clone = cib.clones.get(resource);
    const primitives = clonedPrimitives(cib, clone?.content ?? resource);
    if (primitives.length === 0) return [];
    const keepOn = (hold: NewHold, nodes: readonly string[]): PcsCommand[] =>
      nodes.length === 0 || (clone && !isConstraintKept)
        ? holdBanningAllExcept(cib, hold, nodes)
        : nodes.flatMap((node) => holdOnNode(cib, hold, node));
    const hold: NewHold = { purpose: "deleting", constraint, resource };
    const activeNodes = primitives.flatMap((id) => status.resources.get(id)?.nodes ?? []);
    const { promotedNodes } = findCloneInstances(status, primitives);
    return [
      ...keepOn(hold, [...new Set(activeNodes)]),
      ...(isTrue(clone?.meta.promotable) ? keepOn({ ...hold, role: "Promoted" }, promotedNodes) : []),
    ];
  });
}

/**
 * Returns the objects that a constraint on this id applies to. A tag resolves to its resources, and a cloned resource
 * to its clone.
 */
export function constrainedObjects(cib: Cib, id: string): string[] {
  const [tag] = cib.memo(indexById<Reference>, cib.references)([id]);
  if (tag?.kind === "tag") return tag.resources.flatMap((resource) => constrainedObjects(cib, resource));
  const { parent } = cib.primitives.get(id) ?? cib.groups.get(id) ?? {};
  const clone = cib.clones.get(parent?.id ?? "");
  return [clone?.content === id ? clone.id : id];
}
