/** The test's own record of who has made each object, or was handed it. It never reads the provider's marks. */
import { isDeepStrictEqual } from "node:util";
import type { Stored } from "./engine";
import type { Declared, Place } from "./program";
import type { Objects, Observed } from "./site";

/** What one commit has done to one object. */
export interface Change extends Place {
  readonly before: Observed | undefined;
  readonly after: Observed | undefined;
  /** The name of the stack that owned the object before. Undefined if it was made by hand, or did not exist. */
  readonly owner: string | undefined;
  /** The objects of its cluster after the commit. */
  readonly objects: Objects;
}

/** What a run knows of its stack. */
export interface Actor {
  readonly name: string;
  readonly stateBefore: readonly Stored[];
  readonly stateAfter: readonly Stored[];
  /** Empty in a refresh and in a destroy. */
  readonly program: readonly Declared[];
  /** The objects of the resources that the run has set out to create, update or delete. */
  readonly addressed: readonly Place[];
  readonly hasFailed: boolean;
}

const keyOf = ({ site, id }: Place): string => `${site} ${id}`;

export const standsFor = ({ places }: Pick<Declared, "places">, place: Place): boolean =>
  places.some((one) => keyOf(one) === keyOf(place));

export class Book {
  /** By cluster and id: the name that the owner had when it made the object, was handed it or last deployed it. */
  private readonly owners = new Map<string, string>();

  ownerOf(place: Place): string | undefined {
    return this.owners.get(keyOf(place));
  }

  setOwner(place: Place, name: string | undefined): void {
    if (name === undefined) this.owners.delete(keyOf(place));
    else this.owners.set(keyOf(place), name);
  }

  /** Returns the changes of a commit, and records the stack as the owner of what is new. */
  recordCommit(site: number, stack: string, earlier: Objects, objects: Objects): Change[] {
    const changes = [...new Set([...earlier.keys(), ...objects.keys()])]
      .map((id) => ({ site, id, before: earlier.get(id), after: objects.get(id), objects }))
      .filter(({ before, after }) => !isDeepStrictEqual(before, after))
      .map((change) => ({ ...change, owner: this.ownerOf(change) }));
    for (const change of changes)
      if (!change.before || !change.after) this.setOwner(change, change.after ? stack : undefined);
    return changes;
  }

  /** Once a renamed stack has deployed its object, the former name no longer counts. */
  recordDeployed(actor: Actor, deployed: readonly Declared[]): void {
    for (const place of deployed.flatMap(({ places }) => places))
      if (isOwner(actor, place, this.ownerOf(place))) this.setOwner(place, actor.name);
  }
}

/**
 * A stack is known by its name, and by the name under which it last deployed the resource. That name also counts in the
 * other cluster if the program points the resource at it, because nothing tells this from a move to new addresses.
 */
export function isOwner({ name, stateBefore, program }: Actor, place: Place, owner: string | undefined): boolean {
  const names = program.filter((one) => standsFor(one, place)).flatMap((one) => [one.name, ...one.aliases]);
  const resources = stateBefore.filter((stored) => standsFor(stored, place) || names.includes(stored.name));
  return owner === name || resources.some(({ deployedAs }) => deployedAs === owner);
}

/**
 * Whether the stack may change the object. It needs a resource for it in this very cluster, because a copy of the
 * cluster has the same owners. An object that was made by hand is handed to each stack that adopts it.
 */
function isEntitled(actor: Actor, change: Change): boolean {
  // A step may start and stop what belongs with its object, but it deletes no other object, and stays in its cluster.
  const isMeant = ({ site, id }: Place): boolean => site === change.site && (id === change.id || !!change.after);
  if (!actor.addressed.some(isMeant)) return false;
  const isStored = [...actor.stateBefore, ...actor.stateAfter].some((stored) => standsFor(stored, change));
  const declarations = actor.program.filter((declared) => standsFor(declared, change));
  const { before, owner } = change;
  if (!isStored && declarations.length === 0) return false;
  if (!before) return true;
  if (owner !== undefined) return isOwner(actor, change, owner);
  return isStored || declarations.some(({ inputs }) => inputs.adopt === "update");
}

/** Whether Pacemaker cannot have it otherwise once another object is deleted. That delete is judged by itself. */
function followsFromDelete({ before, after, objects }: Change): boolean {
  if (before?.resource !== undefined) return !after && !objects.has(before.resource);
  if (before?.members) {
    const members = before.members.filter((id) => objects.has(id));
    return isDeepStrictEqual(after, members.length > 0 ? { ...before, members } : undefined);
  }
  if (before?.group !== undefined && !objects.has(before.group))
    return isDeepStrictEqual(after, { ...before, group: undefined });
  return false;
}

/**
 * Whether a member of a group has only paused while the stack changed another member, which it depends on. It must end
 * the run as it began it. Only a member without an owner may still wait, if the run fails halfway through a replacement.
 */
function isPauseInGroup(
  actor: Actor,
  change: Change,
  changes: readonly Change[],
  rightful: readonly Change[],
): boolean {
  const group = change.before?.group;
  const own = changes.filter((other) => keyOf(other) === keyOf(change));
  const isInGroup = ({ site, before, after }: Change): boolean =>
    site === change.site && [before?.group, after?.group].includes(group);
  const { after } = own.at(-1)!;
  const stillWaits = actor.hasFailed && change.owner === undefined && after?.group === group;
  return group !== undefined && rightful.some(isInGroup) && (stillWaits || isDeepStrictEqual(own[0]!.before, after));
}

/** Returns the changes that the stack had no right to make. */
export function findTrespasses(actor: Actor, changes: readonly Change[]): Change[] {
  const rightful = changes.filter((change) => isEntitled(actor, change));
  return changes.filter(
    (change) =>
      !rightful.includes(change) && !followsFromDelete(change) && !isPauseInGroup(actor, change, changes, rightful),
  );
}
