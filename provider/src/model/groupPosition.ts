/** The place in a group that a replaced member returns to. */
import type { Cib } from "./cib";
import { isDisabled, stagedMark, unstage } from "./staging";
import {
  addToGroup,
  clearMeta,
  setMeta,
  type PcsCommand,
} from "../pcs/commands";

/** A group as it was when the first of its members was deleted. */
export interface LeftGroup {
  readonly id: string;
  readonly members: readonly string[];
  readonly meta: Readonly<Record<string, string>>;
  /** The members that an operator had disabled. */
  readonly disabled: readonly string[];
}

/** What is to be remembered of the group that a member is about to leave. */
export function leftGroup(
  cib: Cib,
  member: string,
  before: LeftGroup | undefined,
): LeftGroup | undefined {
  const group = cib.groups.get(cib.primitives.get(member)?.group ?? "");
  // While several are replaced at once, only the first one sees all of them.
  if (!group || before?.members.includes(member)) return before;
  const disabled = group.members.filter((id) =>
    isDisabled(cib.primitives.get(id) ?? { meta: {} }),
  );
  return { id: group.id, members: group.members, meta: group.meta, disabled };
}

/** What happens at the same time to other members of the group. */
export interface Meanwhile {
  /** What the same transaction makes, in its order. */
  readonly coming: readonly string[];
  /** What is being deleted, and may still run. */
  readonly going: ReadonlySet<string>;
  /** The members in the order that the program declares now. Default: the order that the group had. */
  readonly order?: readonly string[];
}

/**
 * Puts a member that is being created back where it was, and starts it and those that had to stop with it: up to the
 * first member that is still to be made again, since none runs without the ones before it. A member that the program now
 * puts behind another one also stays stopped: the update of the group starts it.
 */
export function returnTo(
  cib: Cib,
  id: string,
  { id: group, members, meta, disabled }: LeftGroup,
  { coming, going, order = members }: Meanwhile = {
    coming: [],
    going: new Set(),
  },
): PcsCommand[] {
  const found = cib.groups.get(group);
  const isTaken = !found && cib.ids.has(group);
  if (cib.primitives.has(id) || isTaken) return [];
  const earlier = coming
    .slice(0, Math.max(0, coming.indexOf(id)))
    .filter((one) => members.includes(one) && !cib.primitives.has(one));
  const isThere = (member: string): boolean =>
    earlier.includes(member) || (found?.members.includes(member) ?? false);
  const at = members.indexOf(id);
  const before = members.slice(0, at).filter(isThere).at(-1);
  const after = members.slice(at + 1).find(isThere);
  const hasNewPredecessor = (member: string, index: number): boolean =>
    order
      .slice(0, Math.max(0, order.indexOf(member)))
      .some((one) => !members.slice(0, index).includes(one));
  const missing = members.findIndex(
    (member, index) =>
      hasNewPredecessor(member, index) ||
      (member !== id && (!isThere(member) || going.has(member))),
  );
  const complete = missing < 0 ? members : members.slice(0, missing);
  const starting = complete.filter(
    (member) =>
      (member === id ||
        earlier.includes(member) ||
        cib.primitives.get(member)?.meta[stagedMark] === group) &&
      !disabled.includes(member),
  );
  const wasDisabled = disabled.includes(id);
  const isFirst = !found && earlier.length === 0;
  return [
    addToGroup(
      group,
      [id],
      before !== undefined
        ? { after: before }
        : after !== undefined
          ? { before: after }
          : undefined,
    ),
    ...(isFirst && Object.keys(meta).length > 0 ? [setMeta(group, meta)] : []),
    ...unstage(starting),
    // The role that is left is the operator's.
    ...(wasDisabled ? [clearMeta([id], [stagedMark])] : []),
  ];
}
