/** Waits for a primitive, or for the members of a group, to start on one node. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { observe, observeRecent, type Observation, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { withLaterGroupMembers, type Cib, type Primitive } from "../../pacemaker/model/cib";
import { waitTimeoutSeconds, attributeDampeningMs } from "./timeout";
import { collectEvidence } from "../../inspect/diagnosis/collectEvidence";
import { enableResourceCommand, explainNotStarted, diagnoseNotStarted } from "../../inspect/diagnosis/explain";
import { tolerateStartIfHeld, warnIfHeld } from "./operatorHold";
import { reportIfKeptStopped } from "./keptStopped";
import { isDisabled, hasStagedMark } from "../../pacemaker/marks/staged";
import { findHotStandby } from "../../pacemaker/model/hotStandby";
import { isStackAgent } from "../../pacemaker/model/stackAgents";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { waitFor } from "./wait";
import type { ClusterSession } from "../session/clusterSession";
import type { TimeoutScale } from "../../common/timeoutFactor";

/**
 * The base timeout of a start. The cluster may try three nodes in turn, each with an operation timeout of up to 100 s.
 */
export const baseStartTimeoutSeconds = 300;

/**
 * Returns the timeout for starting the resources, in seconds. It includes stopping them first, because a change may
 * restart them.
 */
export const startTimeoutSeconds = (scale: TimeoutScale, cib: Cib, resources: readonly string[]): number =>
  waitTimeoutSeconds(scale, cib, resources, baseStartTimeoutSeconds, ["stop", "start", "promote"]);

/** The node on which the resources were found started, with the CIB and the cluster status at that time. */
export interface StartedResources {
  readonly node: string;
  readonly cib: Cib;
  readonly status: ClusterStatus;
}

/**
 * Waits until all the resources are started on one node. If the wait fails, reads the CIB again and retries without the
 * resources that another handler or an operator has removed or stopped in the meantime.
 *
 * @param label the name of the group or resource in messages
 * @param selection the resource ids in start order, or a function that reads them from the CIB if they may change
 * @returns the node, CIB and status, or undefined if the resources are not expected to start, for example because an
 *   operator has disabled them or they are waiting for maintenance to end
 * @throws PacemakerError with a diagnosis if the cluster cannot start the resources.
 */
export async function waitForStart(
  session: ClusterReader,
  label: string,
  selection: readonly string[] | ((cib: Cib) => readonly string[]),
): Promise<StartedResources | undefined> {
  const startedAt = Date.now();
  const selectResources = ({ cib, status }: Observation): string[] =>
    (typeof selection === "function" ? selection(cib) : selection).filter(
      (id) => !followsStoppedStack(cib, status, id),
    );
  const seen = await observeRecent(session);
  const { cib: initialCib, status: before } = seen;
  const resources = selectResources(seen);
  warnIfHeld(session, label, seen, resources);
  // A running resource that the change restarts still appears as started at first, so the scheduler must be checked
  // too. If all the resources are stopped now, any start is the result of the change.
  const untilSettled = resources.some((id) => isUp(before, id));
  let cib = initialCib;
  let expected = takeUntilDisabled(cib, resources);
  const firstDisabled = resources.find((id) => !expected.includes(id));
  if (firstDisabled !== undefined) {
    const disabled = findDisablingResource(cib, firstDisabled)!;
    session.reporter.warn(
      label,
      `${resources.slice(resources.indexOf(firstDisabled)).join(", ")} is not started: ${disabled} is disabled by an operator ` +
        `(target-role=Stopped); it was left stopped. Run "${enableResourceCommand(cib, disabled)}" to enable it.`,
    );
  }
  while (expected.length > 0) {
    const awaitedIds = expected;
    const attemptCib = cib;
    const timeoutSeconds = startTimeoutSeconds(session.connection, attemptCib, awaitedIds);
    try {
      const started = await waitFor(session, {
        description: `${label} to start`,
        resources: awaitedIds,
        timeoutSeconds,
        reached: (status) => {
          const node = findCommonStartedNode(status, awaitedIds);
          return node === undefined ? undefined : { node, cib: attemptCib, status };
        },
        isResourceReady: (status, id) => findCommonStartedNode(status, [id]) !== undefined,
        untilSettled,
        ...(attemptCib === initialCib ? { seen } : {}),
        idleGraceMs: attributeDampeningMs(attemptCib, awaitedIds),
        explain: async (status) => diagnoseNotStarted(status, attemptCib, awaitedIds, await collectEvidence(session)),
      });
      warnOfIgnoredStartFailures(session, label, started.status, awaitedIds);
      return started;
    } catch (error) {
      const current = await observe(session);
      ({ cib } = current);
      const stillExpected = takeUntilDisabled(cib, selectResources(current));
      expected = awaitedIds.filter((id) => stillExpected.includes(id));
      // Retry if the configuration has changed during the wait: another handler may have stopped a resource and started
      // it again.
      const isFinalAttempt = hasSameConfigVersion(attemptCib, cib) || Date.now() - startedAt > timeoutSeconds * 1000;
      if (expected.length < awaitedIds.length || !isFinalAttempt) continue;
      if (await tolerateStartIfHeld(session, label, awaitedIds, error)) return undefined;
      if (await reportIfKeptStopped(session, awaitedIds, error)) return undefined;
      throw error;
    }
  }
  return undefined;
}

/**
 * Whether the resource is an agent of an SmtpStack that starts after Postfix and its address, and one of these does not
 * run. Their group starts them later, and reports it if they fail.
 */
function followsStoppedStack(cib: Cib, status: ClusterStatus, id: string): boolean {
  const primitive = cib.primitives.get(id);
  if (!primitive || !isStackAgent(primitive)) return false;
  const { service = "" } = primitive.options;
  return [service, ...(findHotStandby(cib, service)?.addresses ?? [])].some((one) => !isUp(status, one));
}

/** Warns about resources whose start failed, but which Pacemaker reports as started because of on-fail=ignore. */
function warnOfIgnoredStartFailures(
  session: NodeClient,
  label: string,
  { resources, failures }: ClusterStatus,
  awaitedIds: readonly string[],
): void {
  for (const id of awaitedIds) {
    const { isFailureIgnored, nodes = [] } = resources.get(id) ?? {};
    const failure = failures.find(
      ({ resource, task, node }) => resource === id && task === "start" && nodes.includes(node),
    );
    if (isFailureIgnored && failure)
      session.reporter.warn(
        label,
        `${id} failed to start on ${failure.node} (${failure.exitReason || failure.exitStatus}), but counts as started because its ` +
          `start operation has on-fail=ignore.`,
      );
  }
}

/** Whether two CIBs have the same configuration version. Changes to the status section do not count. */
function hasSameConfigVersion(
  { version: left }: Pick<Cib, "version">,
  { version: right }: Pick<Cib, "version">,
): boolean {
  return left.adminEpoch === right.adminEpoch && left.epoch === right.epoch;
}

/**
 * Waits until a member that is already in its group, and the members after it, run again after a change. The wait
 * excludes everything from the first member that is staged (another handler starts it) or had failed before the change.
 *
 * @returns the node, CIB and status, or undefined if the member is not expected to start
 */
export async function waitForGroupMember(
  session: ClusterSession,
  id: string,
  group: string,
): Promise<StartedResources | undefined> {
  const failedFollowers = session.journal.checks.followersFailedBefore(id);
  const isExcluded = (primitive: Primitive): boolean => hasStagedMark(primitive) || failedFollowers.has(primitive.id);
  const { cib, status } = await observeRecent(session);
  const failedMember = withLaterGroupMembers(cib, id).find((member) => failedFollowers.has(member));
  if (failedMember !== undefined && status.resources.get(failedMember)?.role !== "Started")
    session.reporter.warn(
      id,
      `${failedMember}, a later member of the group ${group}, was not running before the change either, so it is not waited for:\n` +
        explainNotStarted(status, cib, [failedMember], await collectEvidence(session)),
    );
  return waitForStart(session, id, (currentCib) => {
    if (currentCib.primitives.get(id)?.group !== group) return [];
    const members = withLaterGroupMembers(currentCib, id);
    const end = members.findIndex((member) => isExcluded(currentCib.primitives.get(member)!));
    return end < 0 ? members : members.slice(0, end);
  });
}

/**
 * Records in the journal which members after a running group member have already failed, so that the wait after its
 * change skips them.
 *
 * @param isRetry whether the previous change of this member ended with an error
 */
export function recordFailedFollowers(
  session: ClusterSession,
  { cib, status }: Observation,
  id: string,
  isRetry: boolean,
): void {
  const isStarted = status.resources.get(id)?.role === "Started";
  // If the previous change of this member failed, it may have broken the later members, so they are still waited for.
  const failed = withLaterGroupMembers(cib, id).filter(
    (member) =>
      member !== id &&
      isStarted &&
      !isRetry &&
      status.resources.get(member)?.role !== "Started" &&
      status.failures.some(({ resource }) => resource === member),
  );
  session.journal.checks.recordFailedFollowers(id, failed);
}

/**
 * Returns the primitives that run on no node and are not staged. `id` is a group, whose members are checked, or a
 * primitive, which is checked together with the members after it.
 */
export function findStoppedMembers({ cib, status }: Observation, id: string): string[] {
  const members = cib.groups.get(id)?.members ?? withLaterGroupMembers(cib, id);
  return members.filter((member) => {
    const primitive = cib.primitives.get(member);
    const { nodes = [] } = status.resources.get(member) ?? {};
    return primitive !== undefined && !hasStagedMark(primitive) && nodes.length === 0;
  });
}

/**
 * Returns the resources before the first one that an operator has disabled. In a group, no member runs from that one
 * on.
 */
function takeUntilDisabled(cib: Cib, resources: readonly string[]): string[] {
  const end = resources.findIndex((id) => findDisablingResource(cib, id) !== undefined);
  return resources.slice(0, end < 0 ? resources.length : end);
}

/**
 * Returns the id of the object that keeps a resource stopped because an operator set its target-role to Stopped: the
 * resource itself, an earlier member of its group, or the group.
 */
export function findDisablingResource(cib: Cib, id: string): string | undefined {
  const group = cib.groups.get(cib.primitives.get(id)?.group ?? "");
  const membersUpToId = group?.members.slice(0, group.members.indexOf(id) + 1) ?? [id];
  for (const member of membersUpToId) {
    const disabledId = findDisabledSelfOrGroup(cib, member);
    if (disabledId !== undefined) return disabledId;
  }
  return undefined;
}

/**
 * Returns the id of the primitive or of its group if an operator has disabled it. Earlier group members are not
 * considered.
 */
function findDisabledSelfOrGroup(cib: Cib, id: string): string | undefined {
  const primitive = cib.primitives.get(id);
  const group = primitive?.group ? cib.groups.get(primitive.group) : undefined;
  // The target-role of a primitive overrides that of its group.
  if (primitive && isDisabled(primitive)) return primitive.id;
  if (primitive?.meta["target-role"] !== undefined) return undefined;
  return group && isDisabled(group) ? group.id : undefined;
}

function isUp({ resources }: ClusterStatus, id: string): boolean {
  const resource = resources.get(id);
  return resource !== undefined && (resource.active || resource.nodes.length > 0);
}

/**
 * Returns the node on which all the resources are started without a pending operation, or undefined if there is no such
 * single node.
 */
export function findCommonStartedNode(status: ClusterStatus, resources: readonly string[]): string | undefined {
  const nodes = new Set<string>();
  for (const id of resources) {
    const resource = status.resources.get(id);
    const [node, ...others] = resource?.nodes ?? [];
    if (
      resource?.role !== "Started" ||
      // Accept a failed resource that an operator has made unmanaged, because Pacemaker will not recover it. A resource
      // that Pacemaker has given up on is also unmanaged, but is blocked as well, and is not accepted.
      (resource.failed && (resource.managed || resource.blocked)) ||
      resource.pending !== undefined ||
      node === undefined ||
      others.length > 0
    )
      return undefined;
    nodes.add(node);
  }
  return nodes.size === 1 ? [...nodes][0] : undefined;
}
