/** The polling loop that waits for the cluster to reach a state after a change. */
import { observeStatus, type Observation, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import type { SchedulerSnapshot } from "../../pacemaker/model/simulation";
import { hasOperationInProgress, withoutPendingMonitors, type ClusterStatus } from "../../pacemaker/model/status";
import { isDcIdle, observeScheduledActions, scheduledActionsFor } from "../../pacemaker/cib/schedulerReader";
import { isNodeLostError, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { Diagnostic } from "../../inspect/diagnosis/diagnostic";
import { formatFindings, formatFinding } from "../../common/finding";
import { poll, pollNeverEnds } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";

/** Describes the state that `waitFor` waits for. */
export interface WaitOptions<Result> {
  /** A phrase that follows "waited for" in messages, such as "smtp-stack to start". */
  readonly description: string;
  /** The ids of the resources whose scheduled and running actions matter to the wait. */
  readonly resources: readonly string[];
  /** The caller applies `timeoutFactor`, because the operation timeouts in this limit must not be scaled. */
  readonly timeoutSeconds: number;
  /**
   * Returns the result if the status shows the awaited state, or undefined to keep waiting.
   *
   * @throws PacemakerError if the state can no longer be reached.
   */
  readonly reached: (status: ClusterStatus) => Result | undefined;
  /** Whether one of the resources is already in the awaited state. Progress lines omit such resources. */
  readonly isResourceReady?: (status: ClusterStatus, id: string) => boolean;
  /**
   * Whether the result counts only when no action is scheduled or running for the resources. Right after a change, a
   * resource that is about to restart still appears as started.
   */
  readonly untilSettled?: boolean;
  /**
   * A recent observation of the cluster. If the session has not pushed a CIB yet, it is checked before polling begins.
   */
  readonly seen?: Observation;
  /** How long to keep waiting after the cluster has become idle, in milliseconds. The minimum is 1500, scaled. */
  readonly idleGraceMs?: number;
  /**
   * Returns the reasons why the state is not reached in the given status. It may query the cluster, and must not throw.
   */
  readonly explain: (status: ClusterStatus) => readonly Diagnostic[] | Promise<readonly Diagnostic[]>;
}

const minPollIntervalMs = 25;
const maxPollIntervalMs = 100;

/** How long the cluster must be idle before a wait concludes that it has stopped trying. */
const minIdleGraceMs = 1500;

/**
 * How long the controller must be idle before a wait ignores the actions that crm_simulate still schedules. The
 * controller does not call the scheduler again after a transition that went as planned, although the scheduler may then
 * want more actions: Pacemaker 2.1.5 can schedule moving a clone instance to a node that already has one.
 */
const ignorePlansAfterIdleMs = 15_000;

/**
 * How long a wait continues while no node returns the cluster status. This covers the election of a new DC, or a short
 * network outage.
 */
const statusOutageTimeoutMs = 30_000;

/**
 * Polls the cluster status until `wait.reached` returns a result, and returns that result.
 *
 * @throws PacemakerError (cluster) if the controller is idle and schedules nothing for the resources, but the state is
 *   not reached; (timeout) if `wait.timeoutSeconds` has passed.
 */
export async function waitFor<Result>(session: ClusterReader, wait: WaitOptions<Result>): Promise<Result> {
  const { seen } = wait;
  if (seen && session.cibCache.pushCount === 0) {
    // A program may adopt hundreds of resources unchanged. They can all share one observation.
    const readPlans = () => scheduledActionsFor(session, seen);
    const result = await checkReached(wait, seen.status, readPlans);
    if (result !== undefined) return result;
  }
  const intervalMs = (pauses: number): number => Math.min(maxPollIntervalMs, minPollIntervalMs * 1.3 ** pauses);
  let idleSince: number | undefined;
  let lastBusyAt = Date.now();
  for await (const round of poll({ intervalMs, nodes: session.connection })) {
    const status = await readStatusWithRetry(session);
    const readPlans = () => observeScheduledActions(session, status);
    const result = await checkReached(wait, status, readPlans);
    if (result !== undefined) {
      // Later changes must not be planned with a CIB that was read before this state was reached.
      session.cibCache.invalidate();
      return result;
    }
    const elapsedMs = round.elapsedMs();
    if (elapsedMs > wait.timeoutSeconds * 1000) {
      // With a start-delay, the first monitor operation can stay pending for minutes after everything else has
      // finished.
      const settled = await statusIfNothingScheduled(readPlans(), status, wait.resources);
      const isBusy = wait.resources.some((id) => hasOperationInProgress(settled?.resources.get(id)));
      const lateResult = settled && !isBusy ? wait.reached(withoutPendingMonitors(settled)) : undefined;
      if (lateResult !== undefined) {
        session.cibCache.invalidate();
        return lateResult;
      }
      throw new PacemakerError(
        "timeout",
        `waited for ${wait.description}, but timed out after ${wait.timeoutSeconds} s:\n${formatFindings(await wait.explain(status))}\n` +
          `Fix the cause and run this again. ${timeoutAdvice}`,
      );
    }
    if (round.isProgressDue()) {
      const diagnostics = await wait.explain(status);
      session.reporter.progress(
        wait.description,
        elapsedMs / 1000,
        wait.timeoutSeconds,
        describeProgress(status, diagnostics, wait.isResourceReady),
      );
    }
    if (elapsedMs > minIdleGraceMs) {
      const isNowIdle = await isDcIdle(session, status).catch(ignoreLostNode);
      if (!isNowIdle) lastBusyAt = Date.now();
      const settled = isNowIdle ? await statusIfNothingScheduled(readPlans(), status, wait.resources) : undefined;
      if (!settled) {
        idleSince = undefined;
        const idleResult =
          Date.now() - lastBusyAt > scaleLimit(session.connection, ignorePlansAfterIdleMs)
            ? acceptDespitePlans(session, wait, status)
            : undefined;
        if (idleResult !== undefined) {
          session.cibCache.invalidate();
          return idleResult;
        }
      } else {
        idleSince ??= Date.now();
        const graceMs = Math.max(wait.idleGraceMs ?? 0, scaleLimit(session.connection, minIdleGraceMs));
        if (Date.now() - idleSince > graceMs) {
          // A pending first monitor is waited for only while the cluster is busy. Now ignore pending monitors, because
          // a recurring one may be in progress at any time.
          const idleResult = wait.reached(withoutPendingMonitors(settled));
          if (idleResult !== undefined) {
            session.cibCache.invalidate();
            return idleResult;
          }
          throw new PacemakerError(
            "cluster",
            `waited for ${wait.description}, but the cluster has stopped trying:\n${formatFindings(await wait.explain(status))}\n` +
              `Fix the cause and run this again; the next run cleans up the recorded failures.`,
          );
        }
      }
    }
  }
  return pollNeverEnds();
}

/**
 * Returns the result although the scheduler still plans an action that the idle controller does not run, and warns
 * about that action.
 */
function acceptDespitePlans<Result>(
  session: NodeClient,
  wait: WaitOptions<Result>,
  status: ClusterStatus,
): Result | undefined {
  const result = wait.reached(status);
  if (result !== undefined)
    session.reporter.warn(
      wait.resources.join(", "),
      `the cluster is idle, but its scheduler still plans an action for it. Pacemaker will run the action at the next change or ` +
        `recheck. Run "crm_simulate --live-check --run" to see it.`,
    );
  return result;
}

/**
 * Reads the cluster status, and retries for up to `statusOutageTimeoutMs` if the node is lost. Throws at once if the
 * session has never reached a node.
 */
async function readStatusWithRetry(session: ClusterReader): Promise<ClusterStatus> {
  for await (const round of poll({ intervalMs: maxPollIntervalMs })) {
    try {
      return await observeStatus(session);
    } catch (error) {
      if (
        !isNodeLostError(error) ||
        !session.nodes.isReached ||
        round.elapsedMs() > scaleLimit(session.connection, statusOutageTimeoutMs)
      )
        throw error;
    }
  }
  return pollNeverEnds();
}

/** Ignores the error of a lost node, because the next poll repeats the query. Rethrows any other error. */
function ignoreLostNode(error: unknown): undefined {
  if (!isNodeLostError(error)) throw error;
}

/**
 * Returns the result of the wait if it is reached. With `untilSettled`, also requires that no action is scheduled or
 * running for the resources.
 */
async function checkReached<Result>(
  wait: WaitOptions<Result>,
  status: ClusterStatus,
  readPlans: () => Promise<SchedulerSnapshot>,
): Promise<Result | undefined> {
  const result = wait.reached(status);
  if (result === undefined || !wait.untilSettled) return result;
  const unplanned = await statusIfNothingScheduled(readPlans(), status, wait.resources);
  // The scheduler does not list a stop or start that is already in progress, so check for those separately.
  const isBusy = wait.resources.some((id) => hasOperationInProgress(unplanned?.resources.get(id)));
  return unplanned && !isBusy ? wait.reached(unplanned) : undefined;
}

/**
 * Returns the status if the scheduler plans no runnable action for the resources, or else undefined. The resource
 * states in the result come from the scheduler's snapshot, because a planned action may have begun between reading the
 * status and running the scheduler.
 */
async function statusIfNothingScheduled(
  planning: Promise<SchedulerSnapshot>,
  status: ClusterStatus,
  ids: readonly string[],
): Promise<ClusterStatus | undefined> {
  const plans = await planning.catch(ignoreLostNode);
  const isPlanned = plans?.actions.some(({ resource, blocked }) => ids.includes(resource) && !blocked);
  return !plans || isPlanned ? undefined : { ...status, resources: plans.resources };
}

/** The maximum number of resources that one progress line names. */
const maxListedResources = 5;

/**
 * Lists the states of the resources that are not yet in the awaited state. If no single resource can be identified,
 * lists the states of all of them. If the diagnostics contain no resource states, returns the first diagnostic.
 */
function describeProgress(
  status: ClusterStatus,
  diagnostics: readonly Diagnostic[],
  isResourceReady?: (status: ClusterStatus, id: string) => boolean,
): string {
  const states = diagnostics.filter(({ code }) => code === "stopped" || code === "resource-state");
  if (states.length === 0) return diagnostics[0] ? formatFinding(diagnostics[0]) : "";
  const unready = states.filter(({ subject }) => !isResourceReady?.(status, subject));
  const listed = unready.length > 0 ? unready : states;
  const phrases = listed.slice(0, maxListedResources).map((state) => {
    const { role, pending } = status.resources.get(state.subject) ?? {};
    // A resource whose first monitor is still pending already has the role Started.
    const note = pending !== undefined && pending !== role ? ` (pending: ${pending})` : "";
    return formatFinding(state) + note;
  });
  if (listed.length > phrases.length) phrases.push(`and ${listed.length - phrases.length} more`);
  return phrases.join("; ");
}
