/**
 * Abandoned groups and clones. Pulumi has deleted them, but they stay in the CIB because removing them would stop a
 * resource that may have to keep running. They carry the `pulumi-deleted` mark, and are removed together with their
 * last resource.
 */
import type { ClusterWriter } from "../../../pacemaker/transaction/writer";
import type { Cib, Clone, Group } from "../../../pacemaker/model/cib";
import { holdsIn, removeHolds } from "../../../pacemaker/marks/holds";
import { hasStagedMark } from "../../../pacemaker/marks/staged";
import { findHotStandby } from "../../../pacemaker/model/hotStandby";
import { setAttributes } from "../../../pacemaker/model/cibEdits";
import { observeRecent } from "../../../pacemaker/cib/cibReader";
import { transact } from "../../../pacemaker/transaction/transact";
import { movingMark } from "../../../pacemaker/model/markNames";
import { leaveGroup, startStandalone } from "../leaveGroup";
import { removePrimitive } from "../delete";
import { stopResources, waitForDependentDeletes } from "../stop";
import type { ClusterSession } from "../../session/clusterSession";

/**
 * The meta attribute that marks an abandoned group or clone. Its value is a comma-separated list: the id of the deleted
 * Pulumi resource, and then its uncertain members (see `Survivors`).
 */
export const abandonedMark = "pulumi-deleted";

/** The members of a deleted group or clone that may outlive this run. */
export interface Survivors {
  /** The members that this run does not delete. */
  readonly staying: readonly string[];
  /** The members that this run may or may not delete. Pulumi does not tell a provider which deletes will follow. */
  readonly uncertain: readonly string[];
}

type Container = Group | Clone;

export const isAbandoned = (container: Container | undefined): container is Container =>
  container !== undefined && abandonedMark in container.meta;

const findContainer = (cib: Cib, id: string): Container | undefined => cib.groups.get(id) ?? cib.clones.get(id);

/** Sets the `pulumi-deleted` mark of a group or clone. An empty value removes the mark. */
async function setAbandonedMark(
  session: ClusterWriter,
  description: string,
  containerId: string,
  value: string,
): Promise<void> {
  await transact(session, description, ({ cib }) => {
    const container = findContainer(cib, containerId);
    if (!container || (container.meta[abandonedMark] ?? "") === value) return [];
    return setAttributes(cib, container, "meta_attributes", { [abandonedMark]: value });
  });
}

/**
 * Marks a group or clone as abandoned instead of removing it, and logs a warning. No resource is stopped.
 *
 * @param id the id of the deleted Pulumi resource
 * @param containerId the id of its group in the CIB, or for a hot standby the id of the service's clone
 */
export async function abandonContainer(
  session: ClusterWriter,
  id: string,
  containerId: string,
  { staying, uncertain }: Survivors,
): Promise<void> {
  await setAbandonedMark(session, `delete ${id}`, containerId, [id, ...uncertain].join());
  // Remove the container's holds, which must not outlast the run. Constraints whose removal was deferred stay in force
  // for the remaining resources.
  await transact(session, `delete ${id}`, ({ cib }) =>
    removeHolds(holdsIn(cib).filter(({ resource }) => resource === containerId)),
  );
  session.reporter.warn(
    id,
    `stays in the cluster, because removing it would stop ${[...staying, ...uncertain].join(", ")}, which this run may not ` +
      `delete. It is removed together with the last resource in it. To manage it again, declare it and run "pulumi up".`,
  );
}

/** Removes the `pulumi-deleted` mark from an abandoned group or clone that the program declares again. */
export async function reclaimContainer(session: ClusterWriter, container: Container | undefined): Promise<void> {
  if (isAbandoned(container)) await setAbandonedMark(session, container.id, container.id, "");
}

/**
 * Moves a member that is now declared as standalone out of an abandoned group, and starts it. The group's update would
 * normally do this, but Pulumi no longer manages the group.
 */
export async function leaveAbandonedGroup(session: ClusterSession, id: string): Promise<void> {
  const { cib } = await observeRecent(session);
  const primitive = cib.primitives.get(id);
  const group = cib.groups.get(primitive?.group ?? "");
  if (!isAbandoned(group) || primitive?.meta[movingMark] !== id) return;
  await leaveGroup(session, group.id, [id]);
  await startStandalone(session, [id]);
}

/**
 * Removes a primitive like `removePrimitive`, but also accepts one that is in an abandoned group or clone. In that case
 * its dependents are started again only if at least one of them is known to stay. Otherwise Pulumi may delete them
 * next.
 */
export async function removeMember(
  session: ClusterSession,
  id: string,
  ownGroup: string | undefined,
  ownClone: string | undefined,
  isBeingReplaced: boolean,
): Promise<void> {
  const { cib } = await observeRecent(session);
  const primitive = cib.primitives.get(id);
  const parentGroup = cib.groups.get(primitive?.group ?? "");
  const parentClone = cib.clones.get(primitive?.parent?.id ?? "");
  const group = isAbandoned(parentGroup) ? parentGroup.id : ownGroup;
  const clone = isAbandoned(parentClone) ? parentClone.id : ownClone;
  const dependents = isBeingReplaced ? [] : findUncertainDependents(cib, id);
  if (dependents.length === 0) return removePrimitive(session, id, group, clone, isBeingReplaced);
  await waitForDependentDeletes(session, id);
  await stopResources(session, id, () => [id, ...dependents], group);
  // As during a replacement, the dependents are not started again.
  await removePrimitive(session, id, group, clone, true);
  const { cib: cibAfter } = await observeRecent(session);
  const stopped = dependents.filter((dependent) => {
    const primitive = cibAfter.primitives.get(dependent);
    return primitive && hasStagedMark(primitive) && !session.journal.removed.isDeleting(dependent);
  });
  if (stopped.length > 0)
    session.reporter.warn(
      id,
      `${stopped.join(", ")} depended on it and had to stop. Resources that this run does not delete stay stopped until "pulumi up" ` +
        `creates the group again.`,
    );
}

/**
 * Returns the members of an abandoned group or hot standby that stop together with the given member. Returns an empty
 * list if any of them is known to stay.
 */
function findUncertainDependents(cib: Cib, id: string): readonly string[] {
  const { container, dependents } = findContainerAndDependents(cib, id);
  const [, ...uncertain] = container?.meta[abandonedMark]?.split(",") ?? [];
  return dependents.every((dependent) => uncertain.includes(dependent)) ? dependents : [];
}

/** Returns the group or hot-standby clone that a primitive belongs to, and the members that cannot run without it. */
export function findContainerAndDependents(
  cib: Cib,
  id: string,
): { container?: Container | undefined; dependents: readonly string[] } {
  const group = cib.groups.get(cib.primitives.get(id)?.group ?? "");
  if (group) return { container: group, dependents: group.members.slice(group.members.indexOf(id) + 1) };
  const standby = findHotStandby(cib, id);
  if (!standby) return { dependents: [] };
  // The addresses depend on the service, and the further addresses on the first one.
  const chain = [standby.service, ...standby.addresses];
  const index = chain.indexOf(id);
  return {
    container: cib.clones.get(cib.primitives.get(standby.service)?.parent?.id ?? ""),
    dependents: index === 0 || index === 1 ? chain.slice(index + 1) : [],
  };
}
