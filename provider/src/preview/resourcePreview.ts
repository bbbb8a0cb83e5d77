import { foretell, type Coming, type Step } from "./changePreview";
import type { Cib } from "../model/cib";
import {
  createPlaceholderPrimitive,
  removeFromGroup,
  type PcsCommand,
} from "../pcs/commands";
import { holdStoppedCommands } from "../model/staging";
import { removeMembersCommands } from "../model/removal";
import { departingMembers, type DeclaredGroup } from "../plan/group";
import {
  hotStandbyParts,
  planGroupOrHotStandby,
  type PreviousGroup,
} from "../plan/hotStandby";
import type { ClusterSession } from "../session/clusterSession";
import { isOwnOn } from "../manifest/queries";

/**
 * Tells what a change of a primitive will make the cluster do.
 *
 * @param id the primitive as it is called now
 * @param step what the change amounts to where it is not replaced
 */
export function foretellPrimitive(
  session: ClusterSession,
  id: string,
  isReplacement: boolean,
  step: Coming["step"],
): Promise<void> {
  return foretell(session, {
    what: id,
    resources: [id],
    step: isReplacement ? ({ cib }) => replacing(cib, [id]) : step,
  });
}

/** Tells what a change of a group will make the cluster do. */
export function foretellGroup(
  session: ClusterSession,
  members: readonly string[],
  declaredIn: (cib: Cib) => DeclaredGroup,
  previous: DeclaredGroup,
  isReplacement: boolean,
): Promise<void> {
  return foretell(session, {
    what: previous.id,
    resources: members,
    step: ({ cib }) => {
      if (isReplacement) return replacing(cib, previous.members);
      const declared = declaredIn(cib);
      const hot = declared.standby === "hot" ? declared : previous;
      const isOwn = isOwnOn(session.program, hotStandbyParts(hot, cib).service);
      return { commands: foreseeGroup(cib, declared, previous, isOwn) };
    },
  });
}

function replacing(cib: Cib, ids: readonly string[]): Step {
  return {
    commands: ids.flatMap((id) => holdStoppedCommands(cib, id)),
    afterStop: "replacement",
  };
}

/**
 * What the steps of a group's change amount to together. Members that are still to be made, or to be let go by another
 * group, are taken as they will be by then.
 *
 * @param isOwn whether the program declares a constraint: see `planMembers`. What only looks for a refusal need not know.
 */
export function foreseeGroup(
  cib: Cib,
  declared: DeclaredGroup,
  previous: PreviousGroup | undefined,
  isOwn?: (constraint: string) => boolean,
): PcsCommand[] {
  const { id, members } = declared;
  const primitives = new Map(cib.primitives);
  const arrival = members.flatMap((member): PcsCommand[] => {
    const found = cib.primitives.get(member);
    if (!found) {
      primitives.set(member, standIn(member));
      return [createPlaceholderPrimitive(member)];
    }
    const { group, ...alone } = found;
    if (group === undefined || group === id) return [];
    primitives.set(member, alone);
    const from = cib.groups.get(group);
    // Of a group that is replaced itself, the configuration that is looked at knows nothing any more.
    return from
      ? removeMembersCommands(cib, from, [member])
      : [removeFromGroup(group, [member])];
  });
  const holder = cib.groups.get(id);
  const leaving = departingMembers(cib, declared, previous?.members ?? []);
  return [
    ...arrival,
    ...planGroupOrHotStandby({ ...cib, primitives }, declared, previous, isOwn),
    ...(holder && leaving.length > 0
      ? removeMembersCommands(cib, holder, leaving)
      : []),
    ...leaving.flatMap((member) => holdStoppedCommands(cib, member)),
  ];
}

const standIn = (id: string) => ({
  kind: "primitive" as const,
  id,
  agent: "",
  options: {},
  meta: {},
  operations: [],
  isAlone: true,
});
