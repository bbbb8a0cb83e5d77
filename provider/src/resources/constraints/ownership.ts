/**
 * Pulumi deletes a constraint before the resources that it names, and does not say whether it deletes those too. A
 * destroy does not even run the program. The state of a constraint therefore records which of its resources the program
 * owns, and the delete handler derives from that what happens to each.
 */
import { isDeepStrictEqual } from "node:util";
import type { ResourceFate } from "../../engine/changes/marks/constraintRemoval";
import type { ClusterSession } from "../../engine/session/clusterSession";

/** Outputs of a constraint that only the provider reads. */
export interface Ownership {
  /** The constraint's resources that Pulumi deletes with the stack. States of release 0.1 lack this list. */
  readonly ownResources?: readonly string[];
  /** The entries of `ownResources` that have the `protect` option. */
  readonly protectedResources?: readonly string[] | undefined;
  /** Set by `pulumi import`. The first `up` after an import must show no change, so `ownResources` is recorded only by a later update. */
  readonly isImported?: true;
}

/**
 * Returns the ownership outputs of a constraint: which of its resources the program owns, and which are protected.
 * @param referencedIds the ids that the constraint refers to, including tags
 */
export function computeOwnership(
  session: ClusterSession,
  referencedIds: readonly string[],
  previous: Ownership = {},
): Required<Pick<Ownership, "ownResources">> & Ownership {
  const previouslyOwned = previous.ownResources ?? [];
  const ownResources = expandDeclaredTags(session, referencedIds).filter((id) => {
    const lifetime = session.program.lifetimeOf(id);
    // A run with targets may not tell the provider about a resource that the program still declares.
    return lifetime === undefined ? previouslyOwned.includes(id) : lifetime !== "retained";
  });
  const protectedResources = ownResources.filter((id) => session.program.lifetimeOf(id) === "protected");
  return { ownResources, protectedResources: protectedResources.length > 0 ? protectedResources : undefined };
}

/** Whether the state has to be updated to record the ownership. Such an update does not touch the cluster. */
export function isOwnershipOutdated(
  session: ClusterSession,
  constraintId: string,
  referencedIds: readonly string[],
  stored: Ownership,
): boolean {
  // A refresh also calls diff, but does not run the program.
  if (!session.program.isDeclared(constraintId)) return false;
  if (stored.isImported && stored.ownResources === undefined) return false;
  const current = computeOwnership(session, referencedIds, stored);
  // Without a record, the constraint waits for its resources to be deleted, which is right if the program owns them all.
  const recorded = stored.ownResources ?? expandDeclaredTags(session, referencedIds);
  return (
    !current.ownResources.every((id) => recorded.includes(id)) ||
    expandDeclaredTags(session, referencedIds).some(
      (id) => recorded.includes(id) && !current.ownResources.includes(id),
    ) ||
    (stored.ownResources !== undefined && !isDeepStrictEqual(current.protectedResources, stored.protectedResources))
  );
}

/**
 * Returns whether the run that deletes a constraint also deletes the constraint's resource `id`.
 *
 * @param state the constraint's state, with its URN if that is known
 */
export function predictResourceFate(
  session: ClusterSession,
  state: Ownership & { readonly resourceId: string; readonly urn?: string | undefined },
  id: string,
): ResourceFate {
  if (session.program.keeps(id)) return "kept";
  const isOwned = state.ownResources?.includes(id) ?? isPlacementConstraintOf(state, state.urn, id);
  if (isOwned === false) return "kept";
  if (session.pulumi.isTargeted())
    return session.pulumi.excludesConstrainedResources(state.resourceId) || state.protectedResources?.includes(id)
      ? "kept"
      : "unknown";
  return isOwned ? "deleted" : "unknown";
}

/**
 * Returns true if the URN shows that the constraint was created by the `prefers`, `avoids`, `with` or `after` input of
 * the resource `id`. Otherwise it returns undefined, because the ownership is unknown.
 */
function isPlacementConstraintOf(state: object, urn: string | undefined, id: string): true | undefined {
  const { then, resource = then } = state as Record<string, unknown>;
  const [, , types, name = ""] = urn?.split("::") ?? [];
  const [, parentType = ""] = types?.split("$").reverse() ?? [];
  const isChild =
    /-(prefers|avoids|with|after)-/.test(name) &&
    /:(Clone|FloatingIp|Primitive|ResourceGroup|SystemdResource)$/.test(parentType);
  return (isChild && resource === id) || undefined;
}

/** Replaces each tag of the program by the resources that it names. */
function expandDeclaredTags(session: ClusterSession, referencedIds: readonly string[]): string[] {
  const ids = referencedIds.flatMap((id) => {
    const tag = session.program.declaredAs("tag", id) as { readonly resources: readonly string[] } | undefined;
    return tag?.resources ?? [id];
  });
  return [...new Set(ids)];
}
