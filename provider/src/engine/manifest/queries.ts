/** Questions that handlers ask about the rest of the program. The answers cover what is known so far in this run. */
import type { Cib, Group, Primitive } from "../../pacemaker/model/cib";
import { sameAddress } from "../../pacemaker/model/network";
import type { KnownProgram } from "./knownProgram";

/** Returns a test for whether a constraint on the given resource belongs to the program. */
export function isOwnOn(program: KnownProgram, resource: string): (constraint: string) => boolean {
  const constraints = program.declaredOn([resource]);
  return (id) => constraints.includes(id) || program.isDeclared(id);
}

/** Returns the id of the clone around a resource in the CIB, if that clone belongs to the program. */
export function ownClone(program: KnownProgram, resource: Primitive | Group | undefined): string | undefined {
  const { parent } = resource ?? {};
  if (!resource || parent?.kind !== "clone") return undefined;
  if (program.original && ownClone(program.original, resource) !== undefined) return parent.id;
  // The plugin may not have seen the clone yet. Assume that it is ours, unless this resource type cannot be cloned.
  if (program.isPartial() && program.cloneRefusalOf(resource.id) === undefined) return parent.id;
  const group = resource.kind === "primitive" ? resource.group : undefined;
  const ids = [resource.id, ...(group === undefined ? [] : [group])];
  return program.declaredOn(ids).includes(parent.id) ? parent.id : undefined;
}

/** Adds the program's own clone, if the CIB has the resource in one, to the resource's declaration. */
export function withClone<Declared extends object>(
  program: KnownProgram,
  cib: Cib,
  id: string,
  declared: Declared,
): Declared & { readonly clone?: string } {
  const clone = ownClone(program, cib.primitives.get(id) ?? cib.groups.get(id));
  return clone === undefined ? declared : { ...declared, clone };
}

/**
 * Returns the declared members of a group that are still in another group of the same program. Such a move has a mark in
 * the CIB, but the mark can be lost if the CIB manager that accepted it crashes.
 */
export function heldElsewhere(
  program: KnownProgram,
  cib: Cib,
  { id, members }: { readonly id: string; readonly members: readonly string[] },
): string[] {
  return members.filter((member) => {
    const holder = cib.primitives.get(member)?.group;
    return holder !== undefined && holder !== id && program.isDeclared(holder) && program.groupOf(member) === id;
  });
}

/**
 * Whether the program declares the resource without a group, and no group but `holder` lists it. When `holder` releases
 * such a resource, it must also start it, because no other update will.
 */
export function standsAlone(program: KnownProgram, id: string, holder: string): boolean {
  const isMember = program.groupsListing(id).some((group) => group !== holder);
  return (
    !isMember &&
    program
      .checkedResources()
      .some(
        ({ type, inputs }) =>
          inputs.resourceId === id && type.inputNames.includes("group") && inputs.group === undefined,
      )
  );
}

/** Returns, by id, the checked resources that may have any agent. */
export function primitivesDeclared(program: KnownProgram): Map<string, Pick<Primitive, "agent" | "options" | "meta">> {
  return new Map(
    program
      .checkedResources()
      .flatMap(({ type, inputs }) => (type.asPrimitive ? [[inputs.resourceId, type.asPrimitive(inputs)]] : [])),
  );
}

/** Returns the ids of the resources to which the program gives this address. */
export function declaredFor(program: KnownProgram, ip: string): string[] {
  return program
    .allExclusiveValues()
    .flatMap(([id, values]) => (values.some((value) => sameAddress(value, ip)) ? [id] : []));
}
