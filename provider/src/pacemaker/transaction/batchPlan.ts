/** Decides which pending changes go into one transaction, and collects the pcs commands of each. */
import { planStartupMark } from "../marks/earlyTakeover";
import { planYieldingStickiness } from "../marks/stickiness";
import type { Cib } from "../model/cib";
import { writeClusterMarks, type PcsCommand } from "../pcs/commands";
import type { Observation } from "../cib/cibReader";
import { resolveChange, rejectChange } from "./changes";
import type { Change, ClusterWriter, CreatingChange } from "./writer";
import type { NodeClient } from "../nodes/nodeSet";

/** A change with the pcs commands that its plan returned. */
export interface PlannedChange {
  readonly change: Change;
  readonly commands: readonly PcsCommand[];
}

/** Blocks a change until the objects that it needs exist. It joins the transaction that creates them. */
export function blockChange(change: Change): void {
  change.session.transactions.blocked.add(change);
}

/** Returns the changes that are waiting for objects that they need. */
export function blockedChanges(session: ClusterWriter): Change[] {
  return [...session.transactions.blocked];
}

/** Whether the change is waiting for objects that it needs, and is therefore not part of a transaction. */
export function isChangeBlocked(change: Change): boolean {
  return change.session.transactions.blocked.has(change);
}

/** Removes a change from the blocked set. Returns whether it was blocked. */
export function unblockChange(change: Change): boolean {
  return change.session.transactions.blocked.delete(change);
}

/**
 * Plans a batch of changes and returns their commands in dependency order.
 *
 * A change is blocked if it needs an object that is neither in the CIB nor created by this batch. A change with no
 * commands is resolved here, and a change whose plan throws is rejected here.
 */
export function planBatch(changes: readonly Change[], observation: Observation): PlannedChange[] {
  const unsettled = new Set(changes);
  for (;;) {
    const runnable = findRunnableChanges([...unsettled], observation.cib);
    const createdInBatch = new Set(runnable.flatMap(({ makes }) => makes ?? []));
    const planned = runnable.flatMap((change) => planChange(change, observation, createdInBatch));
    const withCommands = new Set(planned.map(({ change }) => change));
    const settled = runnable.filter((change) => !withCommands.has(change));
    for (const change of settled) {
      unsettled.delete(change);
      unblockChange(change);
    }
    const isCreateDropped = settled.some(({ makes }) => makes !== undefined && !observation.cib.ids.has(makes));
    // An object that was expected from this batch will not be created. Plan again, as other changes may depend on it.
    if (isCreateDropped) continue;
    for (const change of unsettled) blockChange(change);
    for (const { change } of planned) unblockChange(change);
    return planned;
  }
}

/** Returns the changes whose needed objects exist or are created by an earlier change in the result. */
function findRunnableChanges(changes: readonly Change[], cib: Cib): Change[] {
  const needs = new Map(changes.map((change) => [change, change.needsAreMet ? [] : (change.needs?.(cib) ?? [])]));
  const runnable = new Set<Change>();
  const createdIds = new Set<string>();
  for (;;) {
    const newlyRunnable = changes.filter(
      (change) => !runnable.has(change) && needs.get(change)!.every((id) => createdIds.has(id)),
    );
    if (newlyRunnable.length === 0) return [...runnable];
    for (const change of newlyRunnable) {
      runnable.add(change);
      if (change.makes !== undefined) createdIds.add(change.makes);
    }
  }
}

/** Runs the plan of one change. If it has no commands or throws, settles the change and returns an empty list. */
function planChange(change: Change, observation: Observation, createdInBatch: ReadonlySet<string>): PlannedChange[] {
  try {
    const commands = change.plan(observation, createdInBatch);
    // If an earlier push had an unknown outcome and nothing is left to do, that push was applied.
    const { sentAfter: before = observation } = change;
    // Keep `sentAfter` while commands remain, because the earlier push may still be applied.
    if (commands.length > 0)
      return [{ change, commands: [...commands, ...(change.planMarks?.(observation.cib) ?? [])] }];
    delete change.sentAfter;
    if (before !== observation) recordCreatedObject(change, before.cib);
    resolveChange(change, before);
  } catch (error) {
    void rejectChange(change, error);
  }
  return [];
}

/**
 * Returns the commands of a batch in the order in which they run, each with its change. All plans see the CIB from
 * before the transaction, so one may add a hold on a resource that another one deletes. The deletions therefore come
 * last, and remove those holds too. Otherwise each hold would be refused, and the batch would be staged again. The
 * marks of all changes are written by one command, because each command on a large CIB takes time.
 */
export function orderCommands(planned: readonly PlannedChange[], cib: Cib): { change: Change; command: PcsCommand }[] {
  const all = planned.flatMap(({ change, commands }) => commands.map((command) => ({ change, command })));
  const marking = all.filter(({ command }) => command.clusterMarks);
  const marks = Object.fromEntries(marking.flatMap(({ command }) => Object.entries(command.clusterMarks!)));
  const closing = [planStartupMark, planYieldingStickiness].flatMap((plan) =>
    plan(
      cib,
      all.map(({ command }) => command),
    ),
  );
  return [
    ...all.filter(({ command }) => !command.deletesResource && !command.clusterMarks),
    ...marking.slice(0, 1).map(({ change }) => ({ change, command: writeClusterMarks(marks) })),
    ...all.filter(({ command }) => command.deletesResource),
    ...all.slice(-1).flatMap(({ change }) => closing.map((command) => ({ change, command }))),
  ];
}

// Tracks the objects that this run has created, so that they can be created again if another writer removes them. Older
// pcs commands read the whole configuration and write it back, which discards any change made in between.

/** Records in the journal that the change created its object, unless the object was already in the earlier CIB. */
export function recordCreatedObject(change: Change, before: Cib): void {
  const { session, makes } = change;
  if (makes === undefined || before.ids.has(makes)) return;
  session.journal.created.record({ ...change, makes });
}

/**
 * Returns the changes that created the missing objects, and removes them from the journal so that only one caller
 * replays them.
 */
export function claimLostCreates(session: ClusterWriter, missingIds: readonly string[]): CreatingChange[] {
  return session.journal.created.claimLost(missingIds);
}

/** Warns that another writer removed an object, and that it was created again. */
export function warnOfReplayedCreate(session: NodeClient, id: string): void {
  session.reporter.warn(
    id,
    `was removed by someone else's change right after it was created (older pcs commands, for example, overwrite the whole ` +
      `configuration). It was recreated. Run "pulumi up --refresh" to check whether anything else is missing.`,
  );
}
