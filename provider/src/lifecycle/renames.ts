/**
 * Keeps an object in the cluster when its resource is renamed without an alias. Pulumi creates the new resource first,
 * which adopts the object, and then deletes the old one.
 *
 * The rule needs no URN from the state, where it would be missing after an upgrade and stale after an alias or `pulumi
 * state rename`: an object that a resource of the program has created or kept in this run is not deleted. Before Pulumi
 * replaces that resource, it checks it again as a new one, which ends the protection.
 */
import type { ClusterObject } from "../session/objectOwners";
import type { HandlerContext } from "./context";
import { objectKey, type CommonInputs } from "./resourceType";

function objectOf({ type }: HandlerContext, { connection, resourceId }: CommonInputs): ClusterObject {
  return { key: objectKey(type, resourceId), connection };
}

/** Records that Pulumi has checked a resource. Only the program's resources are checked; a refresh diffs all of the state. */
export function markChecked(context: HandlerContext, inputs: CommonInputs): void {
  // With `ignoreChanges: ["*"]`, the URN in `__resource` does not arrive.
  const urn = context.urn ?? (context.deployment.pulumi.engine && "");
  if (urn !== undefined) context.deployment.owners.recordChecked(objectOf(context, inputs), urn);
}

/** Records that a resource was created, or was diffed and is not replaced. */
export function confirmOwner(context: HandlerContext, inputs: CommonInputs): void {
  context.deployment.owners.confirm(objectOf(context, inputs), context.urn);
}

/** Whether the object of a deleted resource now belongs to another one. If the deleted URN is not known, the object stays. */
export function isRenamed(context: HandlerContext, state: CommonInputs): boolean {
  return context.deployment.owners.belongsToAnother(objectOf(context, state), context.urn);
}
