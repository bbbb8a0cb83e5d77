/** Finds the inputs of a statement that refer to other objects. */

/** Inputs that refer to another object by its Pulumi resource. */
export const resourceReferenceInputs = "resource withResource first then resources with after".split(" ");

/** Inputs that refer to another object by its `resourceId` output. */
export const idReferenceInputs = "members devices reference id".split(" ");

/** Inputs that hold free-form names and values. Nothing inside them is treated as a reference to another object. */
export const freeFormInputs = "options meta properties values attributes utilization operations hosts timeouts".split(
  " ",
);

/**
 * Returns the ids that a value refers to, at any depth.
 *
 * @param name the key under which the value is stored
 */
export function listReferences(value: unknown, name = ""): string[] {
  if (freeFormInputs.includes(name)) return [];
  if (Array.isArray(value)) return value.flatMap((element) => listReferences(element, name));
  if (typeof value === "object" && value !== null)
    return Object.entries(value).flatMap(([key, field]) => listReferences(field, key));
  return [...resourceReferenceInputs, ...idReferenceInputs].includes(name) ? [String(value)] : [];
}
