/**
 * Pulumi deletes a constraint before the resources that it names, and does not say whether it deletes those too. A
 * destroy does not even run the program. The state of a constraint therefore records which of its resources the program
 * owns, and the delete handler derives from that what happens to each.
 */
import { isDeepStrictEqual } from "node:util";
import type { Cluster } from "../../cluster/nodes/nodeSet";
import {
  isPartOnly,
  leavesConstrainedResourcesOut,
  urnOf,
} from "../../pulumi/engine";
import {
  declaredAs,
  isDeclared,
  lifetimeOf,
  staysInProgram,
} from "../../manifest/manifest";

/** Outputs of a constraint that only the provider reads. */
export interface Ownership {
  /** The named resources that Pulumi deletes with the stack. States of release 0.1 lack this list. */
  readonly ownResources?: readonly string[];
  /** Those of them that have the `protect` option. */
  readonly protectedResources?: readonly string[] | undefined;
  /** Set by `pulumi import`. The first `up` after an import must show no change, so `ownResources` is recorded only by a later update. */
  readonly isImported?: true;
}

/** What the current run does with a resource. */
export type Fate = "deleted" | "kept" | "unknown";

/** @param named the ids that the constraint names, tags included */
export function ownershipOf(
  cluster: Cluster,
  named: readonly string[],
  previous: Ownership = {},
): Required<Pick<Ownership, "ownResources">> & Ownership {
  const before = previous.ownResources ?? [];
  const ownResources = withTaggedResources(cluster, named).filter((id) => {
    const lifetime = lifetimeOf(cluster, id);
    // A run with targets may not tell the provider about a resource that the program still declares.
    return lifetime === undefined
      ? before.includes(id)
      : lifetime !== "retained";
  });
  const protectedResources = ownResources.filter(
    (id) => lifetimeOf(cluster, id) === "protected",
  );
  return {
    ownResources,
    protectedResources:
      protectedResources.length > 0 ? protectedResources : undefined,
  };
}

/** Whether the state has to be updated to record the ownership. Such an update does not touch the cluster. */
export function isOwnershipOutdated(
  cluster: Cluster,
  constraint: string,
  named: readonly string[],
  stored: Ownership,
): boolean {
  // A refresh also calls diff, but does not run the program.
  if (!isDeclared(cluster, constraint)) return false;
  if (stored.isImported && stored.ownResources === undefined) return false;
  const current = ownershipOf(cluster, named, stored);
  // Without a record, the constraint waits for its resources to be deleted, which is right if the program owns them all.
  const recorded = stored.ownResources ?? withTaggedResources(cluster, named);
  return (
    !current.ownResources.every((id) => recorded.includes(id)) ||
    withTaggedResources(cluster, named).some(
      (id) => recorded.includes(id) && !current.ownResources.includes(id),
    ) ||
    (stored.ownResources !== undefined &&
      !isDeepStrictEqual(current.protectedResources, stored.protectedResources))
  );
}

/**
 * What the run that deletes a constraint does with one of the constraint's resources.
 *
 * @param state the constraint's state, as the delete handler received it
 */
export function fateOf(
  cluster: Cluster,
  state: Ownership & { readonly resourceId: string },
  id: string,
): Fate {
  if (staysInProgram(cluster, id)) return "kept";
  const isOwn = state.ownResources?.includes(id) ?? isParentOf(state, id);
  if (isOwn === false) return "kept";
  if (isPartOnly())
    return leavesConstrainedResourcesOut(state.resourceId) ||
      state.protectedResources?.includes(id)
      ? "kept"
      : "unknown";
  return isOwn ? "deleted" : "unknown";
}

/** True if the resource's `prefers`, `avoids`, `with` or `after` input made the constraint. Otherwise it is not known. */
function isParentOf(state: object, id: string): true | undefined {
  const { then, resource = then } = state as Record<string, unknown>;
  const [, , types, name = ""] = urnOf(state)?.split("::") ?? [];
  const [, parentType = ""] = types?.split("$").reverse() ?? [];
  const isChild =
    /-(prefers|avoids|with|after)-/.test(name) &&
    /:(Clone|FloatingIp|Primitive|ResourceGroup|SystemdResource)$/.test(
      parentType,
    );
  return (isChild && resource === id) || undefined;
}

/** Replaces each tag of the program by the resources that it names. */
function withTaggedResources(
  cluster: Cluster,
  named: readonly string[],
): string[] {
  const ids = named.flatMap((id) => {
    const tag = declaredAs(cluster, "tag", id) as
      { readonly resources: readonly string[] } | undefined;
    return tag?.resources ?? [id];
  });
  return [...new Set(ids)];
}
