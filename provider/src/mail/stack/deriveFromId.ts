/** Derives the inputs of a component's children from an id. */
import * as pulumi from "@pulumi/pulumi";

/**
 * Derives a value from an id, synchronously if the id is a plain string. The other resources of the program can wait
 * only for ids that are known when they are constructed, so a plain id must not become an Output.
 */
export function deriveFromId<Value>(
  id: pulumi.Input<string>,
  derive: (id: string) => Value,
): Value | pulumi.Output<Value> {
  return typeof id === "string" ? derive(id) : pulumi.output(id).apply(derive);
}
