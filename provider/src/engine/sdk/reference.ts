/** Resolves references to cluster resources, which are resource objects or ids. */
import * as pulumi from "@pulumi/pulumi";

/** A reference to a cluster resource: a resource object of this package, or its id. */
export type ResourceReference = pulumi.Input<string> | { readonly resourceId: pulumi.Input<string> };

/**
 * What the program has declared for a value that Pulumi resolves only once a resource exists. The keys are resource
 * objects, their `resourceId` outputs, and the results of `deriveFromReferences`.
 */
const declaredValues = new WeakMap<object, string | (() => unknown)>();

/** Records the id of a resource for `knownId` and `withDeclaredIds`. */
export function recordDeclaredId(resource: object, output: object, id: unknown): void {
  const declared = typeof id === "string" ? id : () => withDeclaredIds(id);
  declaredValues.set(resource, declared);
  declaredValues.set(output, declared);
}

/** Returns the id of the referenced resource if it is known synchronously, and undefined otherwise. */
export function knownId(reference: ResourceReference | undefined): string | undefined {
  const declared = typeof reference === "object" ? declaredValues.get(reference) : reference;
  return typeof declared === "function" ? undefined : declared;
}

/** Like `pulumi.output(inputs).apply(derive)`, for inputs with `resourceId` outputs. `withDeclaredIds` sees through it. */
export function deriveFromReferences<Inputs extends object, Value>(
  inputs: Inputs,
  derive: (inputs: pulumi.Unwrap<Inputs>) => Value,
): pulumi.Output<Value> {
  // Both Outputs fail with one error object, so that Pulumi reports it once.
  let failure: unknown;
  const deriveOrFail = (resolved: pulumi.Unwrap<Inputs>): Value => {
    try {
      return derive(resolved);
    } catch (error) {
      failure ??= error;
      throw failure;
    }
  };
  const derived = pulumi.output(inputs).apply(deriveOrFail);
  declaredValues.set(derived, () => pulumi.output(withDeclaredIds(inputs) as Inputs).apply(deriveOrFail));
  return derived;
}

/** Returns a copy of an input with the declared ids in place of `resourceId` outputs, so that it waits for no create. */
export function withDeclaredIds(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  const declared = declaredValues.get(value);
  if (declared !== undefined) return typeof declared === "function" ? declared() : declared;
  if (Array.isArray(value)) return value.map(withDeclaredIds);
  if (value instanceof Promise || pulumi.Output.isInstance(value) || pulumi.Resource.isInstance(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, withDeclaredIds(field)]));
}

/** Returns the id of the referenced resource as a Pulumi input. */
export function idOf(reference: ResourceReference): pulumi.Input<string> {
  // An Output is a proxy that answers to every property name, so it must be ruled out first.
  return typeof reference === "object" && !pulumi.Output.isInstance(reference) && "resourceId" in reference
    ? reference.resourceId
    : reference;
}
