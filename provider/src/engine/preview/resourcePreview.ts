/** Plans the commands with which the change of a single primitive or group is previewed. */
import { previewChange } from "./changePreview";
import type { Cib } from "../../pacemaker/model/cib";
import { createPlaceholderPrimitive, removeFromGroup, type PcsCommand } from "../../pacemaker/pcs/commands";
import { holdStoppedCommands } from "../../pacemaker/marks/staged";
import { removeMembersCommands } from "../../pacemaker/model/removal";
import { departingMembers, type DeclaredGroup } from "../../pacemaker/plan/group";
import { hotStandbyParts, planGroupOrHotStandby, type PreviousGroup } from "../../pacemaker/plan/hotStandby";
import type { ClusterSession } from "../session/clusterSession";
import { isOwnOn } from "../manifest/queries";
import type { PendingChange, ChangeStep } from "./pendingChange";

/**
 * Reports what a change of a primitive will make the cluster do.
 *
 * @param id the current id of the primitive
 * @param step plans the change if the primitive is updated in place
 */
export function previewPrimitiveChange(
  session: ClusterSession,
  id: string,
  isReplacement: boolean,
  step: PendingChange["step"],
): Promise<void> {
  return previewChange(session, {
    what: id,
    resources: [id],
    step: isReplacement ? ({ cib }) => replacementStep(cib, [id]) : step,
  });
}

/** Reports what a change of a group will make the cluster do. */
export function previewGroupChange(
  session: ClusterSession,
  members: readonly string[],
  declaredIn: (cib: Cib) => DeclaredGroup,
  previous: DeclaredGroup,
  isReplacement: boolean,
): Promise<void> {
  return previewChange(session, {
    what: previous.id,
    resources: members,
    step: ({ cib }) => {
      if (isReplacement) return replacementStep(cib, previous.members);
      const declared = declaredIn(cib);
      const hot = declared.standby === "hot" ? declared : previous;
      const isOwn = isOwnOn(session.program, hotStandbyParts(hot, cib).service);
      return { commands: groupPreviewCommands(cib, declared, previous, isOwn) };
    },
  });
}

/** Returns the first step of a replacement, which stops the old resources. */
function replacementStep(cib: Cib, ids: readonly string[]): ChangeStep {
  return { commands: ids.flatMap((id) => holdStoppedCommands(cib, id)), afterStop: "replacement" };
}

/**
 * Returns the commands of all steps of a group's change, for one simulation. Members that do not exist yet are created
 * as placeholders, and members of another group are first removed from that group.
 *
 * @param isOwn whether the program declares a constraint (see `planGroupOrHotStandby`). A caller that only checks for a refusal
 *   can omit it.
 */
export function groupPreviewCommands(
  cib: Cib,
  declared: DeclaredGroup,
  previous: PreviousGroup | undefined,
  isOwn?: (constraint: string) => boolean,
): PcsCommand[] {
  const { id, members } = declared;
  const primitives = new Map(cib.primitives);
  const joinCommands = members.flatMap((member): PcsCommand[] => {
    const primitive = cib.primitives.get(member);
    if (!primitive) {
      primitives.set(member, placeholderPrimitive(member));
      return [createPlaceholderPrimitive(member)];
    }
    const { group, ...ungrouped } = primitive;
    if (group === undefined || group === id) return [];
    primitives.set(member, ungrouped);
    const oldGroup = cib.groups.get(group);
    // If the member's old group is itself being replaced, the given CIB no longer contains that group.
    return oldGroup ? removeMembersCommands(cib, oldGroup, [member]) : [removeFromGroup(group, [member])];
  });
  const currentGroup = cib.groups.get(id);
  const leaving = departingMembers(cib, declared, previous?.members ?? []);
  return [
    ...joinCommands,
    ...planGroupOrHotStandby({ ...cib, primitives }, declared, previous, isOwn),
    ...(currentGroup && leaving.length > 0 ? removeMembersCommands(cib, currentGroup, leaving) : []),
    ...leaving.flatMap((member) => holdStoppedCommands(cib, member)),
  ];
}

const placeholderPrimitive = (id: string) => ({
  kind: "primitive" as const,
  id,
  agent: "",
  options: {},
  meta: {},
  operations: [],
  isAlone: true,
});
