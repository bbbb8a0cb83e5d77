/**
 * Adds a required service to a running group, and takes it out again. Pacemaker restarts a service when something that
 * it depends on starts or stops. The required service is therefore started first, and the dependency is written
 * afterwards. A start that fails then leaves the group alone.
 */
import { nodesRunningService, waitForHotStandby } from "../waits/hotStandby";
import { waitForStart } from "../waits/start";
import { observeRecent, type Observation } from "../../pacemaker/cib/cibReader";
import { transact } from "../../pacemaker/transaction/transact";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { findRestorableConstraints, restoreConstraintsCommands } from "./marks/restore";
import { hasStagedMark, releaseHeldStoppedCommands } from "../../pacemaker/marks/staged";
import type { Cib } from "../../pacemaker/model/cib";
import {
  containerOfService,
  desiredCloneBindings,
  findRequiredServices,
  hotStandbyCloneId,
  isInHotStandbyClone,
} from "../../pacemaker/model/hotStandby";
import { addToGroup, type PcsCommand } from "../../pacemaker/pcs/commands";
import {
  planBindings,
  planHoldUntilJoined,
  planRequiredClone,
  planUnbinding,
  releaseJoined,
} from "../../pacemaker/plan/requiredServices";
import type { ClusterSession } from "../session/clusterSession";
import { leaveGroup } from "./leaveGroup";
import { stopResources } from "./stop";

/** A member of a group. The functions of this file do nothing for one without `requiredBy`. */
export interface Member {
  readonly resourceId: string;
  readonly group?: string;
  readonly requiredBy?: string;
  readonly standby?: string | undefined;
}

interface PendingJoin {
  readonly service: string;
  readonly group: string;
  /** Whether the member joins as a clone. If the program changes the mode, the group converts all members later. */
  readonly isCloned: boolean;
}

/** Returns the service that requires the member, if it is set up in the CIB and does not depend on the member yet. */
function findPendingJoin(
  cib: Cib,
  { resourceId, group, standby, requiredBy: service }: Member,
): PendingJoin | undefined {
  if (service === undefined || group === undefined) return undefined;
  const own = cib.primitives.get(resourceId);
  if (own?.group !== undefined) return undefined;
  if (findRequiredServices(cib, service).includes(resourceId)) return undefined;
  if (isInHotStandbyClone(cib, service)) return { service, group, isCloned: true };
  const dependent = cib.primitives.get(service);
  if (dependent?.group !== group || dependent.parent) return undefined;
  const isCloned = standby === "hot";
  return isCloned || !own?.parent ? { service, group, isCloned } : undefined;
}

/** Returns the nodes on which the member starts before its group is updated: those of the service that requires it. */
export function earlyStartNodes(session: ClusterSession, { cib, status }: Observation, member: Member): string[] {
  const join = findPendingJoin(cib, member);
  const lacksConstraint = session.program.declaredOn([member.resourceId]).some((id) => !cib.ids.has(id));
  return join && !lacksConstraint ? nodesRunningService(status, join.service) : [];
}

/**
 * Returns the commands that start the member beside the service that requires it. They follow the commands that create
 * it. For a cloned member that was replaced, they restore its clone and its constraints.
 */
export function earlyStartCommands(session: ClusterSession, observation: Observation, member: Member): PcsCommand[] {
  const { cib } = observation;
  const { resourceId: id } = member;
  const join = findPendingJoin(cib, member);
  if (!join) return [];
  const [node] = earlyStartNodes(session, observation, member);
  const existing = cib.primitives.get(id);
  const start = releaseHeldStoppedCommands(!existing || hasStagedMark(existing) ? [id] : []);
  if (!join.isCloned) return node === undefined ? [] : [...planHoldUntilJoined(cib, id, node), ...start];
  const clones = [hotStandbyCloneId(id)];
  if (node === undefined && findRestorableConstraints(session, cib, clones).length === 0) return [];
  return [
    ...releaseJoined(cib, [id]),
    ...planRequiredClone(cib, id),
    ...restoreConstraintsCommands(session, cib, clones, new Set()),
    ...start,
  ];
}

/**
 * Waits for a member that was started early, and then makes the service depend on it. From then on a failover takes
 * both along, even if this run does not reach the update of the group.
 *
 * @throws PacemakerError with a diagnosis if the member does not start.
 */
export async function joinOnceStarted(session: ClusterWriter, member: Member): Promise<void> {
  const { resourceId: id } = member;
  const { cib: before } = await observeRecent(session);
  const join = findPendingJoin(before, member);
  const primitive = before.primitives.get(id);
  if (!join || !primitive || hasStagedMark(primitive) || join.isCloned !== isInHotStandbyClone(before, id)) return;
  const { service, group, isCloned } = join;
  const started = await (isCloned
    ? waitForHotStandby(session, id, { service: id, addresses: [] })
    : waitForStart(session, id, [id]));
  if (!started) return;
  await transact(session, `make ${service} depend on ${id}`, ({ cib }) => {
    if (findPendingJoin(cib, member)?.isCloned !== isCloned) return [];
    return isCloned
      ? planBindings(cib, desiredCloneBindings([id], containerOfService(cib, service)))
      : [addToGroup(group, [id], { before: service }), ...releaseJoined(cib, [id])];
  });
}

/**
 * Prepares the delete of a member on which the service still depends. The service must not run while the member is
 * replaced. It must keep running if the member joined in a run that ended before the update of the group.
 */
export async function prepareRemoval(session: ClusterSession, member: Member, isReplaced: boolean): Promise<void> {
  const { resourceId: id, group, requiredBy: service } = member;
  if (service === undefined || group === undefined) return;
  const observation = await observeRecent(session);
  const { cib } = observation;
  const isBoundClone = findRequiredServices(cib, service).includes(id);
  if (isReplaced) {
    // With the same id, holds stand in for the constraints. With another id, the update of the group starts the service.
    if (isBoundClone && !session.journal.replacements.returnsWithSameId(id))
      await stopResources(session, id, () => [id, service], group);
    return;
  }
  const hasJoined = isBoundClone || cib.primitives.get(id)?.group === group;
  if (!hasJoined || !session.program.keeps(service)) return;
  await session.service.engine.assertNotUsed(session, observation, [id], [service]);
  if (isBoundClone)
    await transact(session, `take ${id} out of ${group}`, (current) => planUnbinding(current.cib, id, service));
  else await leaveGroup(session, group, [id]);
}
