/** Checks the rest of the program before a change to hot standby, which has no group in the CIB. */
import type { Cib } from "../../pacemaker/model/cib";
import { hotStandbyAddresses } from "../../pacemaker/model/hotStandby";
import { describeDeclared } from "../../pacemaker/plan/carriedReferences";
import type { DeclaredGroup } from "../../pacemaker/plan/group";
import { assertNoProblems } from "../../pacemaker/plan/refusals";
import type { ClusterSession } from "../../engine/session/clusterSession";

/**
 * The plan knows the objects of a program by their owner marks. This also finds those that have none.
 *
 * @throws PacemakerError (conflict) if the program declares a constraint on the group that the change would delete
 */
export function assertGroupUnreferenced({ program }: ClusterSession, cib: Cib, group: DeclaredGroup): void {
  const [from, to] = [group.id, hotStandbyAddresses(group)[0]];
  if (group.standby !== "hot" || !cib.groups.has(from) || to === undefined) return;
  const declared = program.declaredOn([from]);
  assertNoProblems(
    `${from} cannot change to hot standby, which deletes the group`,
    cib.references
      .filter(({ id, resources }) => resources.includes(from) && declared.includes(id))
      .map(({ kind, id }) => describeDeclared(kind, id, { from, to })),
  );
}
