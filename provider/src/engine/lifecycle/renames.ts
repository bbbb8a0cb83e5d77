/**
 * Keeps an object in the cluster when its resource is renamed without an alias. Pulumi creates the new resource first,
 * which adopts the object, and then deletes the old one.
 *
 * The rule needs no URN from the state, where it would be missing after an upgrade and stale after an alias or `pulumi
 * state rename`: an object that a resource of the program has created or kept in this run is not deleted. Before Pulumi
 * replaces that resource, it checks it again as a new one, which ends the protection.
 */
import type { Inputs } from "../manifest/inputs";
import type { ClusterRef } from "../../pacemaker/model/identity";
import { compareClusters } from "../session/sameCluster";
import type { ClusterObject } from "./objectOwners";
import type { HandlerContext } from "./context";
import { objectKey } from "./resourceType";
import { PacemakerError } from "../../common/errors";
import type { Deployment } from "./deployment";
import { forgetCommand } from "./unreachable";

function objectOf({ type }: HandlerContext, { connection, resourceId, __cluster }: Inputs): ClusterObject {
  return { key: objectKey(type, resourceId), connection, __cluster };
}

/** Records that Pulumi has checked a resource. Only the program's resources are checked; a refresh diffs all of the state. */
export function markChecked(context: HandlerContext, inputs: Inputs): void {
  // With `ignoreChanges: ["*"]`, the URN in `__resource` does not arrive.
  const urn = context.urn ?? (context.deployment.pulumi.engine && "");
  if (urn !== undefined) context.deployment.owners.recordChecked(objectOf(context, inputs), urn);
}

/** Records that a resource was created, or was diffed and is not replaced. */
export function confirmOwner(context: HandlerContext, inputs: Inputs): void {
  context.deployment.owners.confirm(objectOf(context, inputs), context.urn);
}

/** Whether the object of a deleted resource now belongs to another one. If the deleted URN is not known, the object stays. */
export function isRenamed({ deployment, type, urn }: HandlerContext, state: Inputs): Promise<boolean> {
  return sharesClusterWith(deployment, state, deployment.owners.otherOwners(objectKey(type, state.resourceId), urn));
}

/**
 * Whether a deleted resource is in the cluster of one of the resources that have its id and stay.
 *
 * @throws PacemakerError (conflict) if that cannot be told.
 */
export async function sharesClusterWith(
  deployment: Deployment,
  state: Inputs,
  owners: readonly ClusterRef[],
): Promise<boolean> {
  const answers = await Promise.all(owners.map((owner) => compareClusters(deployment, state, owner)));
  if (answers.includes("same")) return true;
  const unclear = owners[answers.findIndex((answer) => answer !== "different")];
  if (!unclear) return false;
  throw new PacemakerError(
    "conflict",
    `${state.resourceId}: it was not deleted on ${state.connection.hosts.join(", ")}, because the program has a resource ` +
      `with this id on ${unclear.connection.hosts.join(", ")}, which may be the same cluster or a copy of it. To tell, one ` +
      `node has to answer through both connections: start the machines that are switched off, and try again. If it is the ` +
      `same cluster, or if the former machines are gone for good, remove their resources from the state only:\n` +
      `    ${forgetCommand(deployment.pulumi, state.connection)}`,
  );
}
