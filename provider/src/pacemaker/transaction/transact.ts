/** Applies changes to the CIB in batched transactions: observe, plan, stage on a copy, verify, and push. */
import { deferred, withTimeoutFallback } from "../../common/promises";
import { PacemakerError, errorMessage } from "../../common/errors";
import { observe, observeRecent, type ClusterReader, type Observation } from "../cib/cibReader";
import type { ChangeOptions, Plan } from "./plan";
import { push, refreshCibVersion } from "./push";
import { deprioritizeNode } from "../nodes/nodeSet";
import { sectionsRelevantToDiff } from "../model/patch";
import {
  recordCreatedObject,
  claimLostCreates,
  warnOfReplayedCreate,
  blockedChanges,
  blockChange,
  isChangeBlocked,
  unblockChange,
  orderCommands,
  planBatch,
  type PlannedChange,
} from "./batchPlan";
import { warmUpPcsRunner, stageOnAnyNode, type StagingAttempt } from "./stageOnNode";
import { awaitReservedSlots, batchWindowMs, awaitBatchWindow } from "./batchWindow";
import {
  resolveChange,
  hookDependsOn,
  runPreCommitHooks,
  compareHooksLast,
  rejectChanges,
  runningMemberChecks,
  type ChangeQueue,
} from "./changes";
import type { TransactionQueue, Change, ClusterWriter } from "./writer";

/** How many times a change is planned before it fails because other writers keep changing the configuration. */
const maxPlanAttempts = 10;

/** How many times the same diff is pushed if only unrelated parts of the CIB have changed in the meantime. */
const maxPushAttempts = 50;

/**
 * Applies a change to the CIB: observes the cluster, stages the plan's commands on a copy, verifies the copy, and
 * pushes the diff as a compare-and-swap. Changes that are submitted while a transaction runs are batched into the next
 * one. They take effect together, and a rejected change does not block the others.
 *
 * @param what a description of the change for error messages, such as "delete smtp_ip"
 * @returns the observation from before the change
 * @throws PacemakerError (conflict) if other writers kept changing the configuration. Errors of the plan are passed on.
 */
export function transact(
  session: ClusterWriter,
  what: string,
  plan: Plan,
  options: ChangeOptions = {},
): Promise<Observation> {
  const { change, made: applied } = createChange(session, what, plan, options);
  enqueue(change);
  return applied;
}

/** Creates a change and the promise for its result, and releases the batch slot that was reserved for it. */
function createChange(
  session: ClusterWriter,
  what: string,
  plan: Plan,
  options: ChangeOptions,
): { readonly change: Change; readonly made: Promise<Observation> } {
  session.transactions.hasBegun = true;
  options.announcement?.end();
  const { promise: applied, ...callbacks } = deferred<Observation>();
  return { change: { ...options, session, what, plan, ...callbacks }, made: applied };
}

/** A handle to a change that is blocked until the objects that it needs exist. */
export interface BlockedChange {
  /** Resolves once the change is applied, to the observation from before the change. */
  readonly applied: Promise<Observation>;
  /** Whether the change is still blocked, and is therefore not part of a transaction. */
  readonly isBlocked: () => boolean;
  /** Queues the change. Call this once the objects that it needs exist. */
  readonly begin: () => void;
  /** Rejects the change with the given error if it is still blocked. */
  readonly giveUp: (error: unknown) => void;
}

/**
 * Like `transact`, for a change that depends on objects that do not exist yet. If this session creates them, the change
 * joins the same transaction. Otherwise the caller starts or abandons it through the returned handle.
 */
export function transactBlocked(
  session: ClusterWriter,
  what: string,
  plan: Plan,
  options: ChangeOptions & Required<Pick<ChangeOptions, "needs">>,
): BlockedChange {
  const { change, made: applied } = createChange(session, what, plan, options);
  blockChange(change);
  return {
    applied,
    isBlocked: () => isChangeBlocked(change),
    begin() {
      change.needsAreMet = true;
      if (unblockChange(change)) enqueue(change);
    },
    giveUp(error) {
      if (unblockChange(change)) change.reject(error);
    },
  };
}

/**
 * Stages and verifies a change on a copy of the CIB, without pushing it.
 *
 * @param mustVerify whether the resulting configuration must pass crm_verify. Pass false if other changes may come
 *   first and make it valid. Then only a rejected command is an error.
 * @throws PacemakerError if the plan or the tools reject the change, or if no node can stage it.
 */
export async function validateOnCopy(session: ClusterWriter, plan: Plan, mustVerify = true): Promise<void> {
  const staging = await stageOnAnyNode(session, observeRecent, (observation) => plan(observation, new Set()));
  if (!staging || !("error" in staging.staged)) return;
  if (mustVerify || "refusedCommand" in staging.staged) throw staging.staged.error;
}

/**
 * Recreates those of the missing objects that this run created and another writer has removed.
 *
 * @returns whether this run had created any of the missing objects
 */
export async function replayLostCreates(session: ClusterWriter, missingIds: readonly string[]): Promise<boolean> {
  const changes = claimLostCreates(session, missingIds);
  await Promise.all(
    changes.map(async ({ what, plan, group, makes }) => {
      // Another writer may have restored the object in the meantime.
      const ifMissing: Plan = (observation, createdInBatch) =>
        observation.cib.ids.has(makes) ? [] : plan(observation, createdInBatch);
      const options = { group, makes };
      const { cib } = await transact(session, what, ifMissing, options);
      if (!cib.ids.has(makes)) warnOfReplayedCreate(session, makes);
    }),
  );
  return changes.length > 0;
}

/** Adds a change to the queue, and starts processing the queue if no transaction is running. */
function enqueue(change: Change): void {
  const { queue } = change.session;
  if (queue.pending) {
    queue.pending.push(change);
    for (const notify of queue.arrivalWaiters.splice(0)) notify();
  } else {
    queue.pending = [change];
    void drainQueue(queue, queue.pending);
  }
}

function changeQueueOf(queue: TransactionQueue): ChangeQueue {
  return {
    add: enqueue,
    next: () =>
      new Promise((resolve) => {
        if (queue.pending?.length) resolve();
        else queue.arrivalWaiters.push(resolve);
      }),
  };
}

/** Runs transactions until the queue is empty. Each transaction takes all pending changes of one session. */
async function drainQueue(queue: TransactionQueue, pending: Change[]): Promise<void> {
  while (pending.length > 0) {
    const { session } = pending[0]!;
    await awaitMoreChanges(session, pending);
    const batch = pending.filter((change) => change.session === session);
    pending.splice(0, pending.length, ...pending.filter((change) => !batch.includes(change)));
    await commit(session, batch);
  }
  delete queue.pending;
}

/**
 * Waits briefly for the changes that are about to be submitted. Pulumi checks one member of a group while it creates the
 * previous one. The group cannot start without either of them, so the earlier member loses nothing by waiting.
 */
async function awaitMoreChanges(session: ClusterWriter, pending: readonly Change[]): Promise<void> {
  const checks = pending.flatMap(runningMemberChecks);
  if (checks.length === 0) {
    await Promise.all([awaitBatchWindow(session), awaitReservedSlots(session)]);
    return;
  }
  await warmUpPcsRunner(session);
  await withTimeoutFallback(batchWindowMs, Promise.all(checks), () => undefined);
  await awaitBatchWindow(session);
  // The member that was checked has started its change by now, and has reserved a slot if it needs one.
  await awaitReservedSlots(session);
}

/**
 * Applies the changes in one transaction, together with any blocked changes that they unblock, and settles each.
 *
 * @param skipBlocked whether to leave the blocked changes out of this transaction
 */
async function commit(session: ClusterWriter, changes: readonly Change[], skipBlocked = false): Promise<void> {
  const inTransaction = new Set(changes);
  try {
    await runTransaction(session, changes, inTransaction, skipBlocked);
  } catch (error) {
    // Rejecting a change that is already settled has no effect on its result.
    await rejectChanges([...inTransaction], error);
  }
}

/**
 * Plans, stages and pushes a batch, and retries if another writer changes the CIB or the node is lost. If staging
 * rejects the batch, splits it so that only the faulty changes fail.
 *
 * @param inTransaction is kept up to date with the changes in the batch, including blocked changes that join it. The
 *   caller rejects them if this function throws.
 */
async function runTransaction(
  session: ClusterWriter,
  changes: readonly Change[],
  inTransaction: Set<Change>,
  skipBlocked: boolean,
): Promise<void> {
  if (changes.length === 0) return;
  let unknownOutcome: PacemakerError | undefined;
  let connectFailures = 0;
  let remaining = [...changes];
  let observeCluster = observeRecent;
  for (let tries = 0; tries < maxPlanAttempts;) {
    let planned: PlannedChange[] = [];
    let staging: StagingAttempt | undefined;
    try {
      staging = await stageOnAnyNode(session, observeCluster, (observation) => {
        planned = planBatch(
          skipBlocked ? remaining : [...new Set([...remaining, ...blockedChanges(session)])],
          observation,
        );
        if (planned.length > 0) warnOfOfflineNodes(session, observation);
        remaining = planned.map(({ change }) => change);
        inTransaction.clear();
        for (const change of remaining) inTransaction.add(change);
        return orderCommands(planned, observation.cib).map(({ command }) => command);
      });
    } catch (error) {
      throw unknownOutcome ? unverifiedPushError(unknownOutcome, error) : error;
    }
    observeCluster = observe;
    if (!staging) return;
    const { observation, staged } = staging;
    if ("error" in staged) {
      if (remaining.length === 1) return rejectChanges(remaining, staged.error);
      if ("refusedCommand" in staged) {
        // The command may fail only because of another change in the batch, such as one that deletes a group along with
        // its last member. Commit the others first, then plan the rejected change again. Changes of the same group with
        // a pre-commit hook go last, so that their hooks are skipped if it fails again.
        const refused = orderCommands(planned, observation.cib)[staged.refusedCommand]!.change;
        const others = remaining.filter((change) => change !== refused);
        const dependents = others.filter((change) => hookDependsOn(change, refused));
        for (const batch of [others.filter((change) => !dependents.includes(change)), [refused], dependents])
          await commit(session, batch, true);
      } else {
        // crm_verify does not show which change is at fault, so commit each change separately.
        for (const change of [...remaining].sort(compareHooksLast)) await commit(session, [change], true);
      }
      return;
    }
    const ready = await runPreCommitHooks(remaining, changeQueueOf(session.queue));
    if (ready.length < remaining.length) return commit(session, ready, skipBlocked);
    tries += 1;
    try {
      const pushed = await pushWithRetry(session, observation, staged.diff);
      if (pushed) {
        for (const change of remaining) {
          recordCreatedObject(change, observation.cib);
          resolveChange(change, observation);
        }
        return;
      }
      unknownOutcome = undefined;
    } catch (error) {
      // The connection failed before the patch was sent, so it is safe to retry on another node.
      if (
        error instanceof PacemakerError &&
        error.kind === "connect" &&
        (connectFailures += 1) < session.connection.hosts.length
      ) {
        deprioritizeNode(session, observation.clusterNode);
        continue;
      }
      // A patch applies to one CIB version only, so a retry cannot apply the change twice. After an unknown outcome,
      // observe and plan again: if nothing is left to do, the first patch was applied.
      const isOutcomeUnknown = error instanceof PacemakerError && error.kind === "unknown-outcome";
      if (isOutcomeUnknown) for (const change of remaining) change.sentAfter = observation;
      if (!isOutcomeUnknown || unknownOutcome) throw error;
      unknownOutcome = error;
      deprioritizeNode(session, observation.clusterNode);
    }
  }
  throw new PacemakerError(
    "conflict",
    `${remaining.map(({ what }) => what).join(", ")}: the cluster's configuration was changed by someone else during each of ` +
      `the ${maxPlanAttempts} attempts to apply this change. The change was not applied. Find out what else is changing the configuration ("pcs status", the ` +
      `cluster's log) and run this again.`,
  );
}

/** Builds the error for a push whose outcome is unknown, if the attempt to check the outcome failed too. */
function unverifiedPushError(pushError: PacemakerError, error: unknown): PacemakerError {
  return new PacemakerError(
    "unknown-outcome",
    `${pushError.message}\nThe outcome could not be checked: ${errorMessage(error)}`,
    pushError.host,
  );
}

/**
 * Pushes a diff. If other writers have changed only unrelated parts of the CIB, pushes the same diff against the new
 * version. Staging again is so slow that a frequent writer would always win the race.
 *
 * @returns the observation that the diff was applied to, or undefined if the change must be planned again
 */
async function pushWithRetry(
  session: ClusterReader,
  planned: Observation,
  diff: string,
): Promise<Observation | undefined> {
  let observation = planned;
  for (let attempt = 0; attempt < maxPushAttempts; attempt += 1) {
    if (await push(session, observation, diff)) return observation;
    observation =
      (await refreshCibVersion(observation).catch(() => undefined)) ??
      // `observe` fails over to another node if this one was lost.
      (await observe(session));
    const [currentCib, plannedCib] = [observation.cib, planned.cib];
    // A different admin_epoch means that an administrator has replaced the whole configuration, or see push.ts.
    if (
      currentCib.version.adminEpoch !== plannedCib.version.adminEpoch ||
      sectionsRelevantToDiff(currentCib, diff) !== sectionsRelevantToDiff(plannedCib, diff)
    )
      return undefined;
  }
  return undefined;
}

/**
 * Warns of offline nodes, which receive a change only when they rejoin. The warning is repeated only if the list of
 * offline nodes changes.
 */
function warnOfOfflineNodes(session: ClusterWriter, { status }: Observation): void {
  const nodes = status.nodes.filter((node) => !node.online).map((node) => node.name);
  const offline = nodes.join(", ");
  if (offline !== "" && session.transactions.offlineNodes !== offline) {
    const staleResourceIds = session.journal.checks.resourcesStoredOn(nodes);
    session.reporter.warn(
      "cluster",
      `offline: ${offline}. Continuing with the other nodes.` +
        (staleResourceIds.length > 0
          ? ` The outputs of ${staleResourceIds.join(", ")} are out of date: run "pulumi up --refresh" to update them.`
          : ""),
    );
  }
  session.transactions.offlineNodes = offline;
}
