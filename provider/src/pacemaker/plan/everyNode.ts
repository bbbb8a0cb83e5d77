/**
 * Plans a group in cold standby of which some members run on every node. Each of them is a clone outside the group
 * element. The group runs only where all of these clones run, and starts after them.
 */
import type { Cib } from "../model/cib";
import { desiredCloneBindings, groupedMembers, isInHotStandbyClone, type StandbyConstraint } from "../model/hotStandby";
import { cloneOrBundleProblem } from "../model/unsupported";
import { removeFromGroup, type PcsCommand } from "../pcs/commands";
import { planGroup, planMemberStarts, type DeclaredGroup } from "./group";
import { findCloneProblems, planBindings, planRequiredClone, releaseJoined } from "./requiredServices";
import { assertNoProblems } from "./refusals";

/** Returns the constraints between a group in cold standby and its members that run on every node. */
export function everyNodeBindings({
  id,
  everyNode = [],
}: Pick<DeclaredGroup, "id" | "everyNode">): StandbyConstraint[] {
  return desiredCloneBindings(everyNode, id);
}

/**
 * Returns the commands of `planGroup`, and those that clone the members in `everyNode` and bind the group to them.
 *
 * @param formerBindings the constraints of the previous declaration. Those that are no longer needed are deleted.
 */
export function planGroupWithClones(
  cib: Cib,
  declared: DeclaredGroup,
  previous: Pick<DeclaredGroup, "meta" | "members"> | undefined,
  formerBindings: readonly StandbyConstraint[],
): PcsCommand[] {
  const { id, everyNode = [] } = declared;
  assertCanRunOnEveryNode(cib, declared);
  const stillGrouped = everyNode.filter((member) => cib.primitives.get(member)?.group === id);
  return [
    ...planGroup(cib, { ...declared, members: groupedMembers(declared) }, previous),
    ...(stillGrouped.length > 0 ? [removeFromGroup(id, stillGrouped)] : []),
    ...releaseJoined(cib, everyNode),
    ...planMemberStarts(cib, everyNode, declared.awaits),
    ...everyNode.flatMap((member) => planRequiredClone(cib, member)),
    ...planBindings(cib, everyNodeBindings(declared), formerBindings),
  ];
}

/** Throws a conflict error that lists every reason why a member of `everyNode` cannot be cloned. */
function assertCanRunOnEveryNode(cib: Cib, { id, everyNode = [] }: DeclaredGroup): void {
  const problems = everyNode.flatMap((member) => {
    const primitive = cib.primitives.get(member);
    const { agent = "", group = id } = primitive ?? {};
    return [
      ...findCloneProblems(cib, member),
      isInHotStandbyClone(cib, member) ? undefined : cloneOrBundleProblem(primitive),
      // A member that does not exist yet has no agent.
      agent === "" || agent.startsWith("systemd:") ? undefined : `${member} is ${agent}, but must be a systemd service`,
      group === id
        ? undefined
        : `${member} is a member of the group ${group}: remove it from that group first ` +
          `("pcs resource group remove ${group} ${member}")`,
    ].filter((problem) => problem !== undefined);
  });
  assertNoProblems(`${id} cannot run ${everyNode.join(", ")} on every node`, problems);
}
