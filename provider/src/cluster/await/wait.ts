import { setTimeout as sleep } from "node:timers/promises";
import { PacemakerError } from "../../common/errors";
import type { SchedulerSnapshot } from "../../model/simulatedActions";
import {
  hasOperationInProgress,
  withoutPendingMonitors,
  type ClusterStatus,
} from "../../model/status";
import {
  isIdle,
  observePlans,
  observeStatus,
  plansIn,
  type Observation,
} from "../cibReader";
import { isLost } from "../nodes/nodeSet";
import type { ClusterSession } from "../../session/clusterSession";
import {
  type Diagnostic,
  formatDiagnostics,
  formatDiagnostic,
} from "../../diagnosis/diagnostic";

export interface Wait<Result> {
  /** What is waited for, in words: "smtp-stack to start". */
  readonly what: string;
  /** The resources that it concerns. */
  readonly resources: readonly string[];
  /** The bound, in seconds. */
  readonly timeoutSeconds: number;
  /**
   * The result once it is reached, undefined while it may still come.
   *
   * @throws PacemakerError when it is decided that it will not come.
   */
  readonly reached: (status: ClusterStatus) => Result | undefined;
  /**
   * Whether the result counts only once the cluster plans nothing more for the resources: right after a change, those
   * that it will restart still look as before.
   */
  readonly untilSettled?: boolean;
  /** What was observed a moment ago. As long as this process has changed nothing, that may show the result already. */
  readonly seen?: Observation;
  /** How long a cluster with nothing to do may still bring it, in milliseconds. Default 1500. */
  readonly idleFor?: number;
  /** Why it did not come, in words, given the last status. It may look further; it must not fail. */
  readonly explain: (
    status: ClusterStatus,
  ) => readonly Diagnostic[] | Promise<readonly Diagnostic[]>;
}

/** When a person is first told that the wait goes on, in ms; each next time after twice as long. */
const firstTold = 10_000;

const shortestPause = 25;
const longestPause = 100;

/** How long the cluster must have had nothing left to do before we believe that it has stopped trying, in ms. */
const idleBeforeDecided = 1500;

/**
 * How long the controller may be idle, in ms, before we believe that it will not run what crm_simulate still plans. The controller
 * does not call the scheduler again after a transition that went as planned, although the scheduler may then want more:
 * Pacemaker 2.1.5 can plan to move a clone instance to a node that has one already.
 */
const idleBeforePlansIgnored = 15_000;

/**
 * How long a wait goes on while no node tells how things stand, in ms: until another designated controller is elected in the place
 * of a lost one, or until the way to the nodes is open again.
 */
const longestBlind = 30_000;

/**
 * Looks at the cluster until the result is reached, or it is decided that it will not be: the controller is idle and
 * plans nothing for these resources.
 *
 * @throws PacemakerError (cluster) when it will not be reached, (timeout) when the bound ended.
 */
export async function waitFor<Result>(
  session: ClusterSession,
  wait: Wait<Result>,
): Promise<Result> {
  const { seen } = wait;
  if (seen && session.cibCache.pushCount === 0) {
    // One look serves all of the hundreds that may be taken over as they are.
    const plans = () => plansIn(session, seen);
    const result = await reachedBy(wait, seen.status, plans);
    if (result !== undefined) return result;
  }
  const started = Date.now();
  let pause = shortestPause;
  let idleSince: number | undefined;
  let lastBusy = started;
  let tellAfter = firstTold;
  for (;;) {
    const status = await statusAgain(session);
    const plans = () => observePlans(session, status);
    const result = await reachedBy(wait, status, plans);
    if (result !== undefined) {
      // What was read before it was reached must not be planned with.
      session.cibCache.invalidate();
      return result;
    }
    const elapsed = Date.now() - started;
    if (elapsed > wait.timeoutSeconds * 1000) {
      // With a start-delay, a first look may be under way for minutes after all the rest.
      const last = await whenUnplanned(plans(), status, wait.resources);
      const isBusy = wait.resources.some((id) =>
        hasOperationInProgress(last?.resources.get(id)),
      );
      const late =
        last && !isBusy
          ? wait.reached(withoutPendingMonitors(last))
          : undefined;
      if (late !== undefined) {
        session.cibCache.invalidate();
        return late;
      }
      throw new PacemakerError(
        "timeout",
        `waited for ${wait.what}, but it did not within ${wait.timeoutSeconds} s:\n${formatDiagnostics(await wait.explain(status))}\n` +
          `Fix the cause and run this again.`,
      );
    }
    if (elapsed > tellAfter) {
      tellAfter *= 2;
      const [first] = await wait.explain(status);
      session.reporter.progress(
        wait.what,
        elapsed / 1000,
        wait.timeoutSeconds,
        first ? formatDiagnostic(first) : "",
      );
    }
    if (elapsed > idleBeforeDecided) {
      const isNowIdle = await isIdle(session, status).catch(unlessLost);
      if (!isNowIdle) lastBusy = Date.now();
      const settled = isNowIdle
        ? await whenUnplanned(plans(), status, wait.resources)
        : undefined;
      if (!settled) {
        idleSince = undefined;
        const found =
          Date.now() - lastBusy > idleBeforePlansIgnored
            ? reachedDespitePlans(session, wait, status)
            : undefined;
        if (found !== undefined) {
          session.cibCache.invalidate();
          return found;
        }
      } else {
        idleSince ??= Date.now();
        const idleFor = Math.max(wait.idleFor ?? 0, idleBeforeDecided);
        if (Date.now() - idleSince > idleFor) {
          // A first look at what has started is waited for as long as the cluster has to do; a later one may always be under way.
          const found = wait.reached(withoutPendingMonitors(settled));
          if (found !== undefined) {
            session.cibCache.invalidate();
            return found;
          }
          throw new PacemakerError(
            "cluster",
            `waited for ${wait.what}, but the cluster has stopped trying:\n${formatDiagnostics(await wait.explain(status))}\n` +
              `Fix the cause and run this again; failures on record are cleaned up then.`,
          );
        }
      }
    }
    await sleep(pause);
    pause = Math.min(longestPause, pause * 1.3);
  }
}

function reachedDespitePlans<Result>(
  session: ClusterSession,
  wait: Wait<Result>,
  status: ClusterStatus,
): Result | undefined {
  const result = wait.reached(status);
  if (result !== undefined)
    session.reporter.warn(
      wait.resources.join(", "),
      `the cluster is idle, but its scheduler still plans an action for it. Pacemaker runs that with the next change or ` +
        `recheck: "crm_simulate --live-check --run" shows it.`,
    );
  return result;
}

/** The status, as soon as a node tells it again; of a cluster that has let nobody in, the error at once. */
async function statusAgain(session: ClusterSession): Promise<ClusterStatus> {
  const end = Date.now() + longestBlind;
  for (;;) {
    try {
      return await observeStatus(session);
    } catch (error) {
      if (!isLost(error) || !session.nodes.isReached || Date.now() > end)
        throw error;
      await sleep(longestPause);
    }
  }
}

/** What cannot be asked just now is asked again with the next look. */
function unlessLost(error: unknown): undefined {
  if (!isLost(error)) throw error;
}

/** The result, where it is reached and stays so. */
async function reachedBy<Result>(
  wait: Wait<Result>,
  status: ClusterStatus,
  plans: () => Promise<SchedulerSnapshot>,
): Promise<Result | undefined> {
  const result = wait.reached(status);
  if (result === undefined || !wait.untilSettled) return result;
  const unplanned = await whenUnplanned(plans(), status, wait.resources);
  // Of a stop or start under way nothing is planned any more.
  const changes = wait.resources.some((id) =>
    hasOperationInProgress(unplanned?.resources.get(id)),
  );
  return unplanned && !changes ? wait.reached(unplanned) : undefined;
}

/**
 * The status at a moment at which the cluster plans nothing for the resources; undefined where it does. The plans and what
 * runs must be of one moment: between two looks, what was planned may have begun.
 */
async function whenUnplanned(
  planning: Promise<SchedulerSnapshot>,
  status: ClusterStatus,
  ids: readonly string[],
): Promise<ClusterStatus | undefined> {
  const plans = await planning.catch(unlessLost);
  const isPlanned = plans?.actions.some(
    ({ resource, blocked }) => ids.includes(resource) && !blocked,
  );
  return !plans || isPlanned
    ? undefined
    : { ...status, resources: plans.resources };
}
