/**
 * An abandoned group or clone is one that Pulumi has deleted and that stays in the CIB, because a resource in it may stay. Removing it
 * would stop that resource. It carries a mark, and it is removed together with its last resource.
 */
import type { Cib, Clone, Group } from "../model/cib";
import { holdsIn, removeHolds } from "../model/holds";
import { hasStagedMark, movingMark } from "../model/staging";
import { findHotStandby } from "../model/hotStandby";
import { setAttributes } from "../model/cibEdits";
import { observeRecent } from "../cluster/cibReader";
import { transact } from "../cluster/transaction/transact";
import { leaveGroup, startAlone } from "./leaveGroup";
import { removePrimitive } from "./delete";
import { stopResources } from "./stop";
import { untilItsTurn } from "./deleteOrder";
import type { ClusterSession } from "../session/clusterSession";

/** The value is a comma-separated list: the id of the deleted resource, and then its uncertain members (see `Survivors`). */
export const abandonedMark = "pulumi-deleted";

/** The members of a group or clone that Pulumi is deleting, if this run does not or may not delete them too. */
export interface Survivors {
  /** Those that this run does not delete. */
  readonly staying: readonly string[];
  /** Those that this run may or may not delete. Pulumi does not tell a provider. */
  readonly uncertain: readonly string[];
}

type Container = Group | Clone;

export const isAbandoned = (found: Container | undefined): found is Container =>
  found !== undefined && abandonedMark in found.meta;

const containerIn = (cib: Cib, id: string): Container | undefined =>
  cib.groups.get(id) ?? cib.clones.get(id);

async function setMark(
  session: ClusterSession,
  what: string,
  container: string,
  value: string,
): Promise<void> {
  await transact(session, what, ({ cib }) => {
    const found = containerIn(cib, container);
    if (!found || (found.meta[abandonedMark] ?? "") === value) return [];
    return setAttributes(cib, found, "meta_attributes", {
      [abandonedMark]: value,
    });
  });
}

/**
 * Marks a group or a clone instead of removing it. Nothing stops.
 *
 * @param id the id of the deleted resource
 * @param container its object in the CIB, which for a hot standby is the clone of the service
 */
export async function abandon(
  session: ClusterSession,
  id: string,
  container: string,
  { staying, uncertain }: Survivors,
): Promise<void> {
  await setMark(session, `delete ${id}`, container, [id, ...uncertain].join());
  // A hold would outlast the run. The constraints whose removal was deferred stay in force for the resources that remain.
  await transact(session, `delete ${id}`, ({ cib }) =>
    removeHolds(holdsIn(cib).filter(({ resource }) => resource === container)),
  );
  session.reporter.warn(
    id,
    `stays in the cluster, because removing it would stop ${[...staying, ...uncertain].join(", ")}, which this run may not ` +
      `delete. It is removed together with the last resource in it. To manage it again, declare it and run "pulumi up".`,
  );
}

/** Removes the mark from a group or a clone that a program declares again. */
export async function reclaim(
  session: ClusterSession,
  found: Container | undefined,
): Promise<void> {
  if (isAbandoned(found)) await setMark(session, found.id, found.id, "");
}

/** Takes a member that is now declared to stand alone out of an abandoned group. No update of that group follows that would do it. */
export async function leaveAbandonedGroup(
  session: ClusterSession,
  id: string,
): Promise<void> {
  const { cib } = await observeRecent(session);
  const found = cib.primitives.get(id);
  const group = cib.groups.get(found?.group ?? "");
  if (!isAbandoned(group) || found?.meta[movingMark] !== id) return;
  await leaveGroup(session, group.id, [id]);
  await startAlone(session, [id]);
}

/**
 * Removes a primitive as `removePrimitive` does, also from an abandoned group or clone. There, the members that depend on it start
 * again only if one of them is known to stay, because the others may be deleted next.
 */
export async function removeMember(
  session: ClusterSession,
  id: string,
  ownGroup: string | undefined,
  ownClone: string | undefined,
  comesAgain: boolean,
): Promise<void> {
  const { cib } = await observeRecent(session);
  const found = cib.primitives.get(id);
  const inGroup = cib.groups.get(found?.group ?? "");
  const inClone = cib.clones.get(found?.parent?.id ?? "");
  const group = isAbandoned(inGroup) ? inGroup.id : ownGroup;
  const clone = isAbandoned(inClone) ? inClone.id : ownClone;
  const held = comesAgain ? [] : uncertainDependents(cib, id);
  if (held.length === 0)
    return removePrimitive(session, id, group, clone, comesAgain);
  await untilItsTurn(session, id);
  await stopResources(session, id, () => [id, ...held], group);
  // As during a replacement, the dependents are not started again.
  await removePrimitive(session, id, group, clone, true);
  const { cib: after } = await observeRecent(session);
  const stopped = held.filter((one) => {
    const left = after.primitives.get(one);
    return (
      left && hasStagedMark(left) && !session.journal.removed.deleting.has(one)
    );
  });
  if (stopped.length > 0)
    session.reporter.warn(
      id,
      `${stopped.join(", ")} depended on it and had to stop. What this run does not delete stays stopped until "pulumi up" ` +
        `creates the group again.`,
    );
}

/** The members of an abandoned group or hot standby that stop with a member, or none if one of them is known to stay. */
function uncertainDependents(cib: Cib, id: string): readonly string[] {
  const { container, dependents } = dependentsOf(cib, id);
  const [, ...uncertain] = container?.meta[abandonedMark]?.split(",") ?? [];
  return dependents.every((one) => uncertain.includes(one)) ? dependents : [];
}

function dependentsOf(
  cib: Cib,
  id: string,
): { container?: Container | undefined; dependents: readonly string[] } {
  const group = cib.groups.get(cib.primitives.get(id)?.group ?? "");
  if (group)
    return {
      container: group,
      dependents: group.members.slice(group.members.indexOf(id) + 1),
    };
  const standby = findHotStandby(cib, id);
  if (!standby) return { dependents: [] };
  // The addresses depend on the service, and the further addresses on the first one.
  const chain = [standby.service, ...standby.addresses];
  const at = chain.indexOf(id);
  return {
    container: cib.clones.get(
      cib.primitives.get(standby.service)?.parent?.id ?? "",
    ),
    dependents: at === 0 || at === 1 ? chain.slice(at + 1) : [],
  };
}
