/** Finds the spools that leave a group while their Postfix stays in it. */
import { PacemakerError } from "../../common/errors";
import { primitivesDeclared } from "../../engine/manifest/queries";
import type { Cib } from "../../pacemaker/model/cib";
import { readQueues } from "../queues/queues";
import { assertSpoolIsEmpty } from "../spool/inspect";
import { locateSpool } from "../spool/model/locate";
import { instanceRunBy } from "../model/stacks";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Inputs } from "../../resources/group/schema";
import { mountDirectoryOf } from "../../pacemaker/model/agent";

/**
 * Returns the ids of these spools. Each must stop while it is still in the group, so that Pacemaker stops Postfix before
 * it unmounts the queue.
 *
 * @param previousMembers the members that the group has declared so far
 * @throws PacemakerError if mail would be left in such a spool, and `strandedMail` does not allow that.
 */
export async function checkDepartingSpools(
  session: ClusterSession,
  cib: Cib,
  { resourceId, members, standby, strandedMail }: Inputs,
  previousMembers: readonly string[] = [],
): Promise<string[]> {
  const current = (cib.groups.get(resourceId)?.members ?? []).flatMap((id) => cib.primitives.get(id) ?? []);
  const mounts = current.filter(
    (one) => previousMembers.includes(one.id) && !members.includes(one.id) && mountDirectoryOf(one) !== undefined,
  );
  if (mounts.length === 0) return [];
  const successors = [...primitivesDeclared(session.program)].filter(([id]) => members.includes(id));
  const spools: string[] = [];
  for (const instance of current.flatMap((one) => (members.includes(one.id) ? (instanceRunBy(one) ?? []) : []))) {
    const queues = await readQueues(session, instance);
    const spool = mounts.find(({ id }) => id === locateSpool(cib, queues)?.id);
    if (!spool) continue;
    if (standby === "hot")
      throw new PacemakerError(
        "conflict",
        `${resourceId}: Postfix cannot change to hot standby while it runs on the spool ${spool.id}. Remove the spool in a run ` +
          `of its own first. The group was not changed.`,
      );
    spools.push(spool.id);
    const isOnlyRenamed = successors.some(
      ([, next]) => mountDirectoryOf(next) === mountDirectoryOf(spool) && next.options.device === spool.options.device,
    );
    if (!isOnlyRenamed) assertSpoolIsEmpty(session, cib, resourceId, queues, strandedMail);
  }
  return spools;
}
