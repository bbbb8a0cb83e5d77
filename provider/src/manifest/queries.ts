/** Questions that handlers ask about the rest of the program. The answers cover what is known so far in this run. */
import type { Cib, Group, Primitive } from "../model/cib";
import { sameAddress } from "../model/network";
import type { KnownProgram } from "./knownProgram";

/** Whether the program is known to declare the id. This is always false in a destroy, which checks no resources. */
export function isDeclared(program: KnownProgram, id: string): boolean {
  return program.declaredIds.has(id);
}

/** Like `isDeclared`, but in a dry run it also counts the resources that the dry run does not cover. */
export function staysInProgram(program: KnownProgram, id: string): boolean {
  return isDeclared(program, id) || isDeclared(program.original ?? program, id);
}

/** Whether it is certain that the program does not declare the id, even before Pulumi has checked all resources. */
export function hasLeftProgram(program: KnownProgram, id: string): boolean {
  const { all } = program.inventory ?? program.original?.inventory ?? {};
  return all !== undefined && !all.includes(id) && !staysInProgram(program, id);
}

/** Returns how Pulumi treats a resource on destroy, or undefined if the program is not known to declare it. */
export function lifetimeOf(program: KnownProgram, id: string): "deleted" | "protected" | "retained" | undefined {
  const { inventory } = program;
  if (inventory?.retained.includes(id)) return "retained";
  if (inventory?.protected.includes(id)) return "protected";
  return isDeclared(program, id) || inventory?.all?.includes(id) ? "deleted" : undefined;
}

/** Returns the inputs of a resource, if Pulumi has checked it. */
export function declaredAs(program: KnownProgram, type: string, id: string): object | undefined {
  return program.resources.get(`${type} ${id}`)?.inputs;
}

/**
 * Returns the ids of the constraints and clones that the program declares for any of the resources. The search is
 * transitive: for a group it finds the group's clone, and the constraints on that clone.
 */
export function declaredOn({ constraints }: KnownProgram, ids: readonly string[]): string[] {
  const found = new Set(ids);
  for (const id of found) for (const constraint of constraints[id] ?? []) found.add(constraint);
  return [...found].filter((id) => !ids.includes(id));
}

/** Returns a test for whether a constraint on the given resource belongs to the program. */
export function isOwnOn(program: KnownProgram, resource: string): (constraint: string) => boolean {
  const constraints = declaredOn(program, [resource]);
  return (id) => constraints.includes(id) || isDeclared(program, id);
}

/** Returns the id of the clone around a resource in the CIB, if that clone belongs to the program. */
export function ownClone(program: KnownProgram, resource: Primitive | Group | undefined): string | undefined {
  const { parent } = resource ?? {};
  if (!resource || parent?.kind !== "clone") return undefined;
  if (program.original && ownClone(program.original, resource) !== undefined) return parent.id;
  // The plugin may not have seen the clone yet. Assume that it is ours, unless this resource type cannot be cloned.
  if (program.isPartial && !program.cloneRefusals.has(resource.id)) return parent.id;
  const group = resource.kind === "primitive" ? resource.group : undefined;
  const ids = [resource.id, ...(group === undefined ? [] : [group])];
  return declaredOn(program, ids).includes(parent.id) ? parent.id : undefined;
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
    return (
      holder !== undefined && holder !== id && isDeclared(program, holder) && program.memberships.get(member) === id
    );
  });
}

/**
 * Whether the program declares the resource without a group, and no group but `holder` lists it. When `holder` releases
 * such a resource, it must also start it, because no other update will.
 */
export function standsAlone(program: KnownProgram, id: string, holder: string): boolean {
  const isMember = [...program.groups].some(([group, members]) => group !== holder && members.includes(id));
  return (
    !isMember &&
    [...program.resources.values()].some(
      ({ type, inputs }) => inputs.resourceId === id && type.inputNames.includes("group") && inputs.group === undefined,
    )
  );
}

/** Returns, by id, the checked resources that may have any agent. */
export function primitivesDeclared(program: KnownProgram): Map<string, Pick<Primitive, "agent" | "options" | "meta">> {
  return new Map(
    [...program.resources.values()].flatMap(({ type, inputs }) =>
      type.asPrimitive ? [[inputs.resourceId, type.asPrimitive(inputs)]] : [],
    ),
  );
}

/** Returns the ids of the resources to which the program gives this address. */
export function declaredFor(program: KnownProgram, ip: string): string[] {
  return Object.entries(program.exclusiveValues).flatMap(([id, values]) =>
    values.some((value) => sameAddress(value, ip)) ? [id] : [],
  );
}
