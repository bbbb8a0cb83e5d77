/** Defines a pending change to the CIB, resolves or rejects it, and runs the pre-commit hooks of a batch. */
import { withTimeoutFallback } from "../../common/deferred";
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../model/cib";
import type { PcsCommand } from "../../pcs/commands";
import { batchWindowMs, type BatchSlot } from "./batchSlots";
import type { Observation } from "../cibReader";
import { runPreCommitHook, rollBackPreCommitHook, type PreCommitHook, type PreCommitResult } from "./preCommit";
import type { ClusterSession } from "../../session/clusterSession";

/**
 * Computes the pcs commands for a change from the observed cluster. It must be pure, because it runs again whenever the
 * CIB changes before the push.
 *
 * @param createdInBatch the ids of the objects that the same transaction creates
 * @throws PacemakerError if the cluster's state does not allow the change. Nothing is changed in that case.
 */
export type Plan = (observation: Observation, createdInBatch: ReadonlySet<string>) => readonly PcsCommand[];

/** The optional settings of a change that is passed to `transact`. */
export interface ChangeOptions {
  /** The batch slot that was reserved for this change, if any. It is released when the change is submitted. */
  readonly announcement?: BatchSlot;
  /** A hook that runs before the change is pushed. It is skipped if the plan returns no commands. */
  readonly preparation?: PreCommitHook | undefined;
  /** The group of the resource. A member's pre-commit hook is not run if another member of the group was rejected. */
  readonly group?: string | undefined;
  /** The id of the CIB object that the change creates. */
  readonly makes?: string;
  /** Returns the commands that write the owner marks of what the change creates. They follow the plan's commands. */
  readonly planMarks?: ((cib: Cib) => readonly PcsCommand[]) | undefined;
  /** Returns the ids of the objects that the change depends on and that are missing from the given CIB. */
  readonly needs?: (cib: Cib) => readonly string[];
}

/** A submitted change, with the callbacks that settle the promise returned by `transact`. */
export interface Change extends ChangeOptions {
  readonly session: ClusterSession;
  /** A description of the change for error messages, such as "delete smtp_ip". */
  readonly what: string;
  readonly plan: Plan;
  readonly resolve: (observation: Observation) => void;
  readonly reject: (error: unknown) => void;
  /** The promise of the pre-commit hook, once it has started. `hookResult` is set when it has finished. */
  hookRun?: Promise<PreCommitResult>;
  hookResult?: PreCommitResult;
  /** Set once the change no longer waits for the objects in `needs`. */
  needsAreMet?: true;
  /** The observation that preceded a push of this change whose outcome is unknown. */
  sentAfter?: Observation;
}

/**
 * Registers the running preflight check of a group member. Pulumi creates one resource while it checks the next, so a
 * member's pre-commit hook waits for the checks of the other members, and is not run if one of them fails.
 *
 * @param check resolves to the error that the check found, or to undefined if it passed
 */
export function trackMemberCheck(
  session: ClusterSession,
  { resourceId, group }: { resourceId: string; group?: unknown },
  check: Promise<unknown>,
): void {
  if (typeof group !== "string") return;
  const groups = session.transactions.memberChecks;
  const runningChecks = groups.get(group) ?? new Set();
  groups.set(group, runningChecks.add(check));
  const rejectedMembers = rejectedMembersOf({ session, group });
  void check.then((error) => {
    runningChecks.delete(check);
    if (error !== undefined) rejectedMembers.add(resourceId);
  });
}

/** Returns the running preflight checks of the members of the change's group. */
export function runningMemberChecks({ session, group }: Change): Promise<unknown>[] {
  return [...(session.transactions.memberChecks.get(group ?? "") ?? [])];
}

/** Returns the session's mutable set of rejected members for the change's group. */
function rejectedMembersOf({ session, group }: Pick<Change, "session" | "group">): Set<string> {
  if (group === undefined) return new Set();
  const groups = session.transactions.refusedMembers;
  const members = groups.get(group) ?? new Set();
  groups.set(group, members);
  return members;
}

/** Resolves a change that was applied or had nothing to do. */
export function resolveChange(change: Change, before: Observation): void {
  rejectedMembersOf(change).delete(change.what);
  change.resolve(before);
}

/** Rejects a change. If its pre-commit hook has started, waits for the hook and rolls it back first. */
export async function rejectChange(change: Change, error: unknown): Promise<void> {
  const { preparation, hookRun: preparing } = change;
  rejectedMembersOf(change).add(change.what);
  await preparing;
  change.reject(preparation && preparing ? await rollBackPreCommitHook(preparation, error) : error);
}

export async function rejectChanges(changes: readonly Change[], error: unknown): Promise<void> {
  await Promise.all(changes.map((change) => rejectChange(change, error)));
}

/** Whether `change` has a pre-commit hook that must not run if `other`, a change in the same group, is rejected. */
export function hookDependsOn(change: Change, other: Change): boolean {
  return change.preparation !== undefined && isSameGroup(change, other);
}

function isSameGroup(a: Change, b: Change): boolean {
  return a.group !== undefined && a.group === b.group;
}

/** A comparator that sorts changes with a pre-commit hook last. */
export function compareHooksLast(a: Change, b: Change): number {
  return Number(a.preparation !== undefined) - Number(b.preparation !== undefined);
}

/** Access to the queue of changes that are submitted while a transaction is running. */
export interface ChangeQueue {
  /** Resolves as soon as the queue holds a change. */
  readonly next: () => Promise<void>;
  readonly add: (change: Change) => void;
}

/**
 * Runs the pre-commit hooks of a batch, and rejects the changes whose hook fails. If a slow hook would delay other
 * changes, its change leaves the batch and is queued again when the hook finishes.
 *
 * @returns the changes that are ready to be pushed
 */
export async function runPreCommitHooks(changes: readonly Change[], queue: ChangeQueue): Promise<Change[]> {
  const unprepared = changes.filter(({ preparation, hookResult: prepared }) => preparation && !prepared?.isDone);
  const excluded = new Set<Change>();
  await Promise.all(unprepared.flatMap(runningMemberChecks));
  for (const change of unprepared) {
    const rejectedMember = [...rejectedMembersOf(change)].find((description) => description !== change.what);
    if (rejectedMember === undefined || change.hookRun) continue;
    excluded.add(change);
    change.reject(groupMemberRejectedError(change, rejectedMember));
  }
  const started = unprepared.filter((change) => !excluded.has(change));
  for (const change of started)
    change.hookRun ??= runPreCommitHook(change.preparation!).then((outcome) => (change.hookResult = outcome));
  const delaysOthers = changes.some(
    (change) => !unprepared.includes(change) && !started.every((other) => isSameGroup(change, other)),
  );
  await awaitHooks(started, delaysOthers, queue);
  for (const change of started) {
    const { hookResult: prepared, hookRun: preparing } = change;
    if (prepared?.isDone) continue;
    excluded.add(change);
    if (prepared) await rejectChange(change, prepared.error);
    else void preparing!.then(() => queue.add(change));
  }
  return changes.filter((change) => !excluded.has(change));
}

/**
 * Builds the error for a member whose hook is skipped because another member of its group was rejected. A running
 * service must not be stopped for a group that cannot start anyway.
 */
function groupMemberRejectedError({ group, what }: Change, rejectedMember: string): PacemakerError {
  return new PacemakerError(
    "conflict",
    `${what}: ${rejectedMember}, another member of the group ${group}, could not be created or updated; see its error. Nothing was ` +
      `changed for ${what}: running resources keep running. Fix the cause, and run this again.`,
  );
}

/**
 * Waits for the running pre-commit hooks to finish. After `batchWindowMs`, the wait also ends as soon as it delays
 * another change, either in this batch (`delaysOthers`) or newly queued.
 */
async function awaitHooks(changes: readonly Change[], delaysOthers: boolean, queue: ChangeQueue): Promise<void> {
  if (changes.length === 0) return;
  const allFinished = Promise.all(changes.map(({ hookRun: preparing }) => preparing));
  const nextArrival = queue.next();
  await withTimeoutFallback(batchWindowMs, allFinished, () => (delaysOthers ? undefined : nextArrival));
}
