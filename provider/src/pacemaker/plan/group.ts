/** Plans the creation and update of a resource group: its members, their order and its meta attributes. */
import type { Cib, Group } from "../model/cib";
import { describeDifference } from "../model/secrets";
import { movingMark, stagedMark } from "../model/markNames";
import { cloneOrBundleProblem } from "../model/unsupported";
import { formatWaitingMark } from "../marks/waiting";
import { setAttributes, setMarks } from "../model/cibEdits";
import { addToGroup, removeFromGroup, setMeta, type PcsCommand } from "../pcs/commands";
import { finishMoveCommands, hasStagedMark } from "../marks/staged";
import { diffAttributes } from "./primitive";
import { releaseJoined } from "./requiredServices";
import { assertNoProblems } from "./refusals";

/** A group as a program declares it. */
export interface DeclaredGroup {
  readonly id: string;
  readonly members: readonly string[];
  readonly meta: Readonly<Record<string, string>>;
  /** "hot" for hot standby (see hotStandby.ts). By default, the members form an ordinary group. */
  readonly standby?: "hot";
  /** The members that the service requires. In hot standby they run on every node. */
  readonly requires?: readonly string[] | undefined;
  /** The required members that run on every node in cold standby (see everyNode.ts). */
  readonly everyNode?: readonly string[] | undefined;
  /** The members of a hot standby that move with its first address (see pacemaker/model/networkMembers.ts). */
  readonly networkMembers?: readonly string[] | undefined;
  /** The ids of the objects, such as constraints, that must exist before the members start. */
  readonly awaits?: readonly string[];
  /** The id of the clone that the program declares for this group, if any. */
  readonly clone?: string;
  /** Members that may be taken from the group that holds them now, even if their `pulumi-moves-to` mark is missing. */
  readonly expected?: readonly string[];
}

/**
 * Returns the commands that put the members into the group in the declared order, set its meta attributes, and start
 * the members that were held stopped for the group.
 *
 * @param previous the previous declaration, or undefined if the group is newly declared. In that case an existing group
 *   is adopted only if it matches.
 * @throws PacemakerError (conflict) if the id is in use, an existing group differs, or a member belongs to another
 *   group, a clone or a bundle
 */
export function planGroup(
  cib: Cib,
  declared: DeclaredGroup,
  previous?: Pick<DeclaredGroup, "meta" | "members">,
): PcsCommand[] {
  const { id, members } = declared;
  const existing = cib.groups.get(id);
  assertNoGroupConflict(cib, declared, existing, previous !== undefined);
  const meta = diffAttributes(existing?.meta ?? {}, declared.meta, previous?.meta);
  return [
    ...(existing ? planMemberOrder(existing, members) : [addToGroup(id, members)]),
    ...(existing
      ? setAttributes(cib, existing, "meta_attributes", meta)
      : Object.keys(meta).length > 0
        ? [setMeta(id, meta)]
        : []),
    ...releaseJoined(cib, members),
    ...planMemberStarts(
      cib,
      [...members, ...heldForeignMembers(cib, declared, existing, previous?.members ?? [])],
      declared.awaits,
    ),
  ];
}

/**
 * Returns the commands that start the members that are held stopped. If objects such as constraints are still missing,
 * those members stay stopped instead, and their `pulumi-staged` mark is set to the missing ids.
 */
export function planMemberStarts(cib: Cib, members: readonly string[], awaits: readonly string[] = []): PcsCommand[] {
  if (awaits.length === 0) return finishMoveCommands(cib, members);
  const existing = members.flatMap((member) => cib.primitives.get(member) ?? []);
  const stagedMarkValue = formatWaitingMark(awaits);
  return [
    ...finishMoveCommands(
      cib,
      existing.filter((primitive) => !hasStagedMark(primitive)).map((primitive) => primitive.id),
    ),
    ...existing
      .filter((primitive) => hasStagedMark(primitive) && primitive.meta[stagedMark] !== stagedMarkValue)
      .map((primitive) => setMarks(cib, primitive, { [stagedMark]: stagedMarkValue })),
  ];
}

/** Returns the undeclared members of the group that were held stopped because a declared member had to stop. */
function heldForeignMembers(
  cib: Cib,
  { id, members }: DeclaredGroup,
  existing: Group | undefined,
  previous: readonly string[],
): string[] {
  return (existing?.members ?? []).filter(
    (member) =>
      !members.includes(member) && !previous.includes(member) && cib.primitives.get(member)?.meta[stagedMark] === id,
  );
}

/** Whether a primitive is meant to move into this group, according to its marks or to the group's `expected` list. */
function isMovingToGroup(
  cib: Cib,
  { id, expected = [] }: Pick<DeclaredGroup, "id" | "expected">,
  member: string,
): boolean {
  const meta = cib.primitives.get(member)?.meta;
  return meta?.[movingMark] === id || meta?.[stagedMark] === id || expected.includes(member);
}

/** Throws a conflict error that lists every reason why the group cannot be created or updated as declared. */
function assertNoGroupConflict(
  cib: Cib,
  { id, members, meta, clone, expected = [] }: DeclaredGroup,
  existing: Group | undefined,
  isManaged: boolean,
): void {
  const elementWithId = cib.ids.get(id);
  const resources = [existing, ...members.map((member) => cib.primitives.get(member))];
  const problems = [
    ...resources.flatMap((resource) => {
      const isInDeclaredClone = resource?.parent && resource.parent.id === clone;
      const problem = isInDeclaredClone ? undefined : cloneOrBundleProblem(resource);
      return problem === undefined ? [] : [problem];
    }),
    ...(!existing && elementWithId !== undefined
      ? [`the cluster's configuration already uses this id for a <${elementWithId}>`]
      : []),
    ...members.flatMap((member) => {
      const primitive = cib.primitives.get(member);
      const group = primitive?.group;
      return group !== undefined && group !== id && !isMovingToGroup(cib, { id, expected }, member)
        ? [
            `${member} is a member of the group ${group}: remove it from that group first ` +
              `("pcs resource group remove ${group} ${member}")`,
          ]
        : [];
    }),
    ...(existing && !isManaged
      ? [
          ...(existing.members.join() === members.join()
            ? []
            : [`its members are ${existing.members.join(", ")}, but the program declares ${members.join(", ")}`]),
          ...Object.entries(diffAttributes(existing.meta, meta)).map(
            ([name, value]) => `meta: its ${describeDifference(name, existing.meta[name], value)}`,
          ),
        ]
      : []),
  ];
  assertNoProblems(`${id} cannot be configured as declared`, problems);
}

/**
 * Returns the commands that put the declared members in order, moving as few as possible. Undeclared members are not
 * moved.
 */
function planMemberOrder({ id, members: current }: Group, desired: readonly string[]): PcsCommand[] {
  const unmoved = longestCommonOrder(current, desired);
  const anchor = desired.find((member) => unmoved.has(member)) ?? current[0];
  return desired.flatMap((member, index) => {
    if (unmoved.has(member)) return [];
    const predecessor = desired[index - 1];
    return [
      ...(current.includes(member) ? [removeFromGroup(id, [member])] : []),
      addToGroup(
        id,
        [member],
        predecessor !== undefined ? { after: predecessor } : anchor !== undefined ? { before: anchor } : undefined,
      ),
    ];
  });
}

/** Returns the members that this group is to take from other groups, by the id of the group that holds them now. */
export function incomingMembersByGroup(cib: Cib, { id, members, expected = [] }: DeclaredGroup): Map<string, string[]> {
  const groups = new Map<string, string[]>();
  for (const group of cib.groups.values()) {
    const arriving = group.members.filter(
      (member) => members.includes(member) && isMovingToGroup(cib, { id, expected }, member),
    );
    if (group.id !== id && arriving.length > 0) groups.set(group.id, arriving);
  }
  return groups;
}

/** Returns the members that are still in the group but are no longer declared, in the group's order. */
export function departingMembers(cib: Cib, { id, members }: DeclaredGroup, previous: readonly string[]): string[] {
  return (cib.groups.get(id)?.members ?? []).filter((member) => previous.includes(member) && !members.includes(member));
}

/** Returns the largest set of members that have the same relative order in both lists. */
export function longestCommonOrder(current: readonly string[], desired: readonly string[]): Set<string> {
  const common = desired.filter((member) => current.includes(member));
  const chains: string[][] = [];
  for (const [index, member] of common.entries()) {
    const longestPrefix = chains
      .slice(0, index)
      .filter((chain) => current.indexOf(chain.at(-1)!) < current.indexOf(member))
      .reduce<string[]>((longest, chain) => (chain.length > longest.length ? chain : longest), []);
    chains.push([...longestPrefix, member]);
  }
  return new Set(chains.reduce<string[]>((longest, chain) => (chain.length > longest.length ? chain : longest), []));
}
