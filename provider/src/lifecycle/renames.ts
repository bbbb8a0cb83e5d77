/**
 * Keeps an object in the cluster when its resource is renamed without an alias. Pulumi creates the new resource first, which adopts
 * the object, and then deletes the old one.
 *
 * The rule needs no URN from the state, where it would be missing after an upgrade and stale after an alias or `pulumi state
 * rename`: an object that a resource of the program has created or kept in this run is not deleted. Before Pulumi replaces that
 * resource, it checks it again as a new one, which ends the protection.
 */
import { shareNode, type Connection } from "../common/connection";
import { isProviderProcess, urnOf } from "../pulumi/engine";
import { declaredUrn } from "./boundary";
import type { CommonInputs, Properties } from "./handlers";

interface Owner {
  /** Empty if it is not known. */
  readonly urn: string;
  /** The program's connection. The deleted resource's stored one can differ, for example after an SSH key or a host has changed. */
  readonly connection: Connection;
  /** Whether Pulumi has checked the resource, so that it is known to be in the program. */
  readonly isChecked: boolean;
  /** False while Pulumi has only checked the resource. */
  readonly isConfirmed: boolean;
}

/** By object (see uniqueId): the resource of the program that declares it, one for each cluster. */
const owners = new Map<string, readonly Owner[]>();

const ownerOf = (connection: Connection, object: string): Owner | undefined =>
  owners.get(object)?.find((one) => shareNode(one.connection, connection));

function setOwner(object: string, owner: Owner): void {
  const others = (owners.get(object) ?? []).filter(
    (one) => !shareNode(one.connection, owner.connection),
  );
  owners.set(object, [...others, owner]);
}

/**
 * Records that Pulumi has checked a resource. Only resources of the program are checked, whereas a refresh diffs all of the state.
 *
 * @param given the properties as Pulumi passed them
 */
export function markChecked(
  { connection }: CommonInputs,
  given: Properties,
  object: string,
): void {
  // With `ignoreChanges: ["*"]` the program's `__urn` does not arrive.
  const urn = declaredUrn(given) ?? (isProviderProcess() ? "" : undefined);
  if (urn !== undefined)
    setOwner(object, { urn, connection, isChecked: true, isConfirmed: false });
}

/** Records that a resource was created, or was diffed and is not replaced. */
export function noteOwner(
  { connection }: CommonInputs,
  given: Properties,
  object: string,
): void {
  const owner = ownerOf(connection, object);
  const isChecked = owner?.isChecked === true;
  // With `--refresh --run-program`, the old resource is diffed after the new one.
  const urn = isChecked ? owner.urn : urnOf(given);
  if (urn !== undefined)
    setOwner(object, { urn, connection, isChecked, isConfirmed: true });
}

/** Whether the object of a deleted resource belongs to a resource of the program. If the deleted URN is not known, the object stays. */
export function isRenamed(
  { connection }: CommonInputs,
  given: Properties,
  object: string,
): boolean {
  const owner = ownerOf(connection, object);
  return owner?.isConfirmed === true && owner.urn !== urnOf(given);
}
