/**
 * Keeps an object in the cluster when its resource is renamed without an alias. Pulumi creates the new resource first,
 * which adopts the object, and then deletes the old one.
 *
 * The rule needs no URN from the state, where it would be missing after an upgrade and stale after an alias or `pulumi
 * state rename`: an object that a resource of the program has created or kept in this run is not deleted. Before Pulumi
 * replaces that resource, it checks it again as a new one, which ends the protection.
 */
import { haveCommonHost, type Connection } from "../common/connection";
import type { HandlerContext } from "./context";
import { objectKey, type CommonInputs } from "./resourceType";

/** The resource of the program that declares a CIB object. */
export interface Owner {
  /** Empty if it is not known. */
  readonly urn: string;
  /** The program's connection. The deleted resource's stored one can differ, for example after an SSH key has changed. */
  readonly connection: Connection;
  /** Whether Pulumi has checked the resource, so that it is known to be in the program. */
  readonly isChecked: boolean;
  /** False while Pulumi has only checked the resource. */
  readonly isConfirmed: boolean;
}

function ownerOf({ deployment, type }: HandlerContext, { connection, resourceId }: CommonInputs): Owner | undefined {
  return deployment.owners
    .get(objectKey(type, resourceId))
    ?.find((owner) => haveCommonHost(owner.connection, connection));
}

function setOwner(
  { deployment, type }: HandlerContext,
  { connection, resourceId }: CommonInputs,
  owner: Omit<Owner, "connection">,
): void {
  const key = objectKey(type, resourceId);
  const inOtherClusters = (deployment.owners.get(key) ?? []).filter(
    (other) => !haveCommonHost(other.connection, connection),
  );
  deployment.owners.set(key, [...inOtherClusters, { ...owner, connection }]);
}

/** Records that Pulumi has checked a resource. Only the program's resources are checked; a refresh diffs all of the state. */
export function markChecked(context: HandlerContext, inputs: CommonInputs): void {
  // With `ignoreChanges: ["*"]`, the URN in `__resource` does not arrive.
  const urn = context.urn ?? (context.deployment.pulumi.engine && "");
  if (urn !== undefined) setOwner(context, inputs, { urn, isChecked: true, isConfirmed: false });
}

/** Records that a resource was created, or was diffed and is not replaced. */
export function confirmOwner(context: HandlerContext, inputs: CommonInputs): void {
  const owner = ownerOf(context, inputs);
  const isChecked = owner?.isChecked === true;
  // With `--refresh --run-program`, the old resource is diffed after the new one.
  const urn = isChecked ? owner.urn : context.urn;
  if (urn !== undefined) setOwner(context, inputs, { urn, isChecked, isConfirmed: true });
}

/** Whether the object of a deleted resource now belongs to another one. If the deleted URN is not known, the object stays. */
export function isRenamed(context: HandlerContext, state: CommonInputs): boolean {
  const owner = ownerOf(context, state);
  return owner?.isConfirmed === true && owner.urn !== context.urn;
}
