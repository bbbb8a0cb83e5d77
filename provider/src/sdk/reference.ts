/** Resolves references to cluster resources, which are resource objects or ids. */
import * as pulumi from "@pulumi/pulumi";

/** A reference to a cluster resource: a resource object of this package, or its id. */
export type ResourceReference = pulumi.Input<string> | { readonly resourceId: pulumi.Input<string> };

/** The ids that are plain strings at construction time, keyed by the resource object and by its `resourceId` output. */
const knownIds = new WeakMap<object, string>();

/** Records the id of a resource for `knownId`, unless the id is an Output or a Promise. */
export function recordKnownId(resource: object, output: object, id: unknown): void {
  if (typeof id !== "string") return;
  knownIds.set(resource, id);
  knownIds.set(output, id);
}

/** Returns the id of the referenced resource if it is known synchronously, and undefined otherwise. */
export function knownId(reference: ResourceReference | undefined): string | undefined {
  return typeof reference === "object" ? knownIds.get(reference) : reference;
}

/** Returns the id of the referenced resource as a Pulumi input. */
export function idOf(reference: ResourceReference): pulumi.Input<string> {
  // An Output is a proxy that answers to every property name, so it must be ruled out first.
  return typeof reference === "object" && !pulumi.Output.isInstance(reference) && "resourceId" in reference
    ? reference.resourceId
    : reference;
}
