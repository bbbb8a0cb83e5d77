import type { Cib } from "../model/cib";
import { hasStagedMark, movingMark } from "../model/staging";
import { hasOperationInProgress, type ClusterStatus } from "../model/status";
import { normalizeRole } from "../model/values";
import { cleanUp, observeRecent, observeShared } from "../cluster/cibReader";
import { leaveGroup, startAlone } from "./leaveGroup";
import { noteFailed } from "../cluster/await/start";
import { hasPlace } from "./restore";
import type { ClusterSession } from "../session/clusterSession";

/** Where a member belongs. */
interface Place {
  readonly resourceId: string;
  readonly group?: string;
}

/** What comes before a change of a member, once nothing forbids it. */
export async function prepareMember(
  session: ClusterSession,
  member: Place,
  previous: Place | undefined,
): Promise<void> {
  session.journal.reconcile.declaredGroups.set(member.resourceId, member.group);
  const isRepeated = previous !== undefined && "incomplete" in previous;
  const observation = await (previous ? observeRecent : observeShared)(session);
  noteFailed(session, observation, member.resourceId, isRepeated);
  await leaveForeignGroup(session, member, previous);
}

/**
 * What a change has made of a member, given the configuration before: a new one waits, staged, for its group.
 */
export async function madeMember(
  session: ClusterSession,
  before: Cib,
  member: Place,
): Promise<{ existed: boolean; isStaged: boolean }> {
  const { resourceId, group } = member;
  const existed = before.primitives.has(resourceId);
  const hasStarted =
    hasPlace(session, member) &&
    !isStagedIn((await observeRecent(session)).cib, resourceId);
  // An earlier run may have made it, and not have got to its group.
  const isNewMember =
    group !== undefined &&
    !hasStarted &&
    (!existed || waits(before, resourceId));
  if (isNewMember)
    session.journal.reconcile.stagedMembers.set(resourceId, group);
  // What stands alone may wait for what the program puts on it.
  const isStaged =
    isNewMember ||
    (group === undefined &&
      isStagedIn((await observeRecent(session)).cib, resourceId));
  // Its group looks at the cluster next, so that look begins here. What goes wrong is the group's to meet.
  if (isStaged) observeRecent(session).catch(() => undefined);
  return { existed, isStaged };
}

/** Whether it is in no group, and waits: for whatever it was to wait, the group that is declared now starts it. */
function waits(cib: Cib, id: string): boolean {
  return cib.primitives.get(id)?.group === undefined && isStagedIn(cib, id);
}

function isStagedIn(cib: Cib, id: string): boolean {
  const found = cib.primitives.get(id);
  return found !== undefined && hasStagedMark(found);
}

/**
 * Takes a member out of a group that should have let it go, and did not since the last change: nobody updates that group
 * any more. It stops, leaves and starts.
 */
async function leaveForeignGroup(
  session: ClusterSession,
  { resourceId: id, group }: Place,
  previous: Place | undefined,
): Promise<void> {
  if (!previous || previous.group !== undefined || group !== undefined) return;
  const { cib } = await observeRecent(session);
  const found = cib.primitives.get(id);
  if (found?.group === undefined || found.meta[movingMark] !== id) return;
  await leaveGroup(session, found.group, [id]);
  await startAlone(session, [id]);
}

/**
 * Forgets the failures of resources that do not run, so that the cluster tries them again: what made them fail may have
 * been mended since, and Pacemaker cannot know.
 */
export async function cleanUpFailures(
  session: ClusterSession,
  status: ClusterStatus,
  resources: readonly string[],
): Promise<void> {
  for (const id of failedOf(status, resources)) await cleanUp(session, id);
}

/**
 * The same of a resource that has just been changed. Before the change it would be tried as it was, such as with a time-out that is too
 * short.
 *
 * @param before as things stood before the change: what ran then is only being restarted, and its old failures keep it off their nodes
 */
export async function tryAgain(
  session: ClusterSession,
  id: string,
  before: ClusterStatus,
): Promise<void> {
  const role = before.resources.get(id)?.role;
  if (role === undefined || isRunning(role)) return;
  const { status } = await observeRecent(session);
  await cleanUpFailures(session, status, [id]);
}

/** The same of a clone's content that runs on some nodes, and has failed on others. */
export async function tryEverywhere(
  session: ClusterSession,
  { resources, failures }: ClusterStatus,
  content: readonly string[],
): Promise<void> {
  for (const id of content) {
    const nodes = resources.get(id)?.nodes ?? [];
    const isPartial = failures.some(
      ({ resource, node }) => resource === id && !nodes.includes(node),
    );
    if (nodes.length > 0 && isPartial) await cleanUp(session, id);
  }
}

/** Those of the resources whose failures are forgotten when they are changed. */
export function failedOf(
  status: ClusterStatus,
  resources: readonly string[],
): string[] {
  return resources.filter((id) => {
    const failed = status.failures.some((failure) => failure.resource === id);
    const found = status.resources.get(id);
    if (!failed || !found || found.blocked || hasOperationInProgress(found))
      return false;
    return !isRunning(found.role);
  });
}

/** What runs in a promotable clone is no "Started". */
const isRunning = (role: string): boolean =>
  ["started", "promoted", "unpromoted"].includes(normalizeRole(role));

/**
 * Gives back into Pacemaker's hands what it leaves alone since a stop of it failed, once it is no more to stop: before that, the
 * stop would be tried again.
 *
 * @param status as it was before the change
 */
export async function freeLeftAlone(
  session: ClusterSession,
  status: ClusterStatus,
  resources: readonly string[],
): Promise<void> {
  for (const id of leftAloneOf(status, resources)) await cleanUp(session, id);
}

export function leftAloneOf(
  status: ClusterStatus,
  resources: readonly string[],
): string[] {
  return resources.filter((id) => {
    const found = status.resources.get(id);
    return found?.blocked === true && found.failed;
  });
}
