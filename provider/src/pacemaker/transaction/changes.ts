/** Defines a pending change to the CIB, resolves or rejects it, and runs the pre-commit hooks of a batch. */
import { withTimeoutFallback } from "../../common/promises";
import { PacemakerError } from "../../common/errors";
import type { Observation } from "../cib/cibReader";
import { batchWindowMs } from "./batchWindow";
import { runPreCommitHook, rollBackPreCommitHook } from "./plan";
import type { Change, ClusterWriter } from "./writer";

/**
 * Registers the running preflight check of a group member. Pulumi creates one resource while it checks the next, so a
 * member's pre-commit hook waits for the checks of the other members, and is not run if one of them fails.
 *
 * @param check resolves to the error that the check found, or to undefined if it passed
 */
export function trackMemberCheck(
  session: ClusterWriter,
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
