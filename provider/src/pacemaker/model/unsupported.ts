/** Rejects CIB structures that the provider cannot manage safely, before anything is changed. */
import { refusedChange } from "../../common/errors";
import type { Group, Primitive } from "./cib";

/**
 * Asserts that a resource is not part of a clone or bundle, which would run it on several nodes or in containers.
 * Clones that the program declares for the resource, such as that of a hot standby, are allowed.
 *
 * @param allowedCloneIds the ids of the clones that the program declares for the resource
 * @throws PacemakerError (conflict) that names the clone or bundle.
 */
export function assertNotInCloneOrBundle(
  resource: Primitive | Group | undefined,
  allowedCloneIds: readonly string[] = [],
): void {
  if (resource?.parent && !allowedCloneIds.includes(resource.parent.id))
    throw refusedChange(`${cloneOrBundleProblem(resource)}`);
}

/**
 * Returns a message, for a list of problems, if the resource is part of a clone or bundle. Otherwise returns undefined.
 */
export function cloneOrBundleProblem(resource: Primitive | Group | undefined): string | undefined {
  return resource?.parent
    ? `${resource.id} is part of the ${resource.parent.kind} ${resource.parent.id}, ${formatReasonAndRemedy(resource)}`
    : undefined;
}

/** Returns the end of the message: why a resource in a clone or bundle cannot be managed, and what to do. */
function formatReasonAndRemedy({ id, parent }: Primitive | Group): string {
  return parent?.kind === "clone"
    ? `which runs it on several nodes at once: it cannot be managed separately. Take it out of the clone first ` +
        `("pcs resource unclone ${id}"), or choose another resourceId.`
    : `which runs it in containers: it cannot be managed separately. Choose another resourceId.`;
}

/**
 * Asserts that no other resource refers to a part of this resource with `id-ref`. Deleting the resource would remove
 * that part from the other resource too.
 *
 * @throws PacemakerError (conflict) that names the referring resources.
 */
export function assertNoSharedParts(resource: Primitive | Group | undefined): void {
  const [shared] = resource?.source?.sharedParts ?? [];
  if (shared)
    throw refusedChange(
      `${resource!.id} contains ${shared.part}, which is referenced by ${shared.by.join(", ")} (id-ref): deleting it would remove it there too. ` +
        `Give ${shared.by.join(", ")} values of its own first.`,
    );
}
