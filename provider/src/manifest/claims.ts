/** Detects two resources of one program that manage the same id or setting. Each update of one would undo the other. */
import type { KnownProgram } from "./knownProgram";

/**
 * Records the settings that a resource claims, in place of its earlier claims.
 *
 * @returns the first claim that another resource holds already, and that resource
 */
export function claim(
  { claims }: KnownProgram,
  resource: string,
  wanted: readonly string[],
): { readonly claimed: string; readonly by: string } | undefined {
  release(claims, resource);
  for (const claimed of wanted) {
    const by = claims.get(claimed);
    if (by !== undefined) return { claimed, by };
    claims.set(claimed, resource);
  }
  return undefined;
}

/**
 * Records the id of a resource, in place of its earlier one.
 *
 * @param resource a name that is unique in the program
 * @returns the other resource that has this id already, if there is one
 */
export function claimId({ idOwners }: KnownProgram, resource: string, id: string): string | undefined {
  release(idOwners, resource);
  const owner = idOwners.get(id);
  if (owner === undefined) idOwners.set(id, resource);
  return owner;
}

/** Returns the claims of all resources but the given one. */
export function claimedElsewhere({ claims }: KnownProgram, resource: string): ReadonlySet<string> {
  return new Set([...claims].filter(([, by]) => by !== resource).map(([claimed]) => claimed));
}

function release(owners: Map<string, string>, resource: string): void {
  for (const [key, owner] of owners) if (owner === resource) owners.delete(key);
}
