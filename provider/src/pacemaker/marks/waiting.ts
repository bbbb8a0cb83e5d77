/**
 * Keeps a resource stopped until the objects that the program declares for it, such as constraints, exist. The resource
 * then never starts on a node that a constraint forbids. Its `pulumi-staged` mark lists the ids of these objects, and
 * the object that is written last starts the resource.
 */
import { stagedMark } from "../model/markNames";
import type { PcsCommand } from "../pcs/commands";
import type { Cib } from "../model/cib";
import { holdsWaitingFor, removeHolds } from "./holds";
import { indexById } from "../model/lookup";
import type { Reference } from "../model/references";
import { primitivesWaitingFor, releaseHeldStoppedCommands } from "./staged";

/**
 * Returns the value of the `pulumi-staged` mark for a resource that waits for these objects. Ids cannot contain commas.
 */
export function formatWaitingMark(ids: readonly string[]): string {
  return ids.join(",");
}

/** Returns the ids of the primitives that wait for this object, and possibly for other objects too. */
export function idsWaitingFor(cib: Cib, id: string): string[] {
  return primitivesWaitingFor(cib, id).map((primitive) => primitive.id);
}

/**
 * Returns the commands to run when the object with this id is written to the CIB. They start the held-stopped resources
 * that wait for nothing else, and remove the temporary hold constraints that wait for the object.
 */
export function releaseWaitersCommands(cib: Cib, id: string): PcsCommand[] {
  const ready = idsWaitingFor(cib, id).filter((waitingId) => {
    const { meta, group, parent } = cib.primitives.get(waitingId)!;
    const ownIds = [waitingId, group, parent?.id];
    const refersToResource = (referencedId: string): boolean =>
      ownIds.includes(referencedId) || cib.ids.get(referencedId) === "tag";
    return (meta[stagedMark] ?? "")
      .split(",")
      .every((awaitedId) => awaitedId === id || isAwaitedObjectPresent(cib, awaitedId, refersToResource));
  });
  return [...releaseHeldStoppedCommands(ready), ...removeHolds(holdsWaitingFor(cib, id))];
}

/**
 * Whether an object that a resource waits for is in the CIB. A constraint counts only if it also refers to the
 * resource. It can exist without that reference, for example while a member of its resource set is being replaced.
 */
export function isAwaitedObjectPresent(
  cib: Cib,
  id: string,
  refersToResource: (referencedId: string) => boolean,
): boolean {
  if (!cib.ids.get(id)?.startsWith("rsc_")) return cib.ids.has(id);
  const [constraint] = cib.memo(indexById<Reference>, cib.references)([id]);
  return constraint?.resources.some(refersToResource) === true;
}
