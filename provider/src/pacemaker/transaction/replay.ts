/**
 * Tracks the objects that this run has created, so that they can be created again if another writer removes them. Older
 * pcs commands read the whole configuration and write it back, which discards any change made in between.
 */
import type { Cib } from "../model/cib";
import type { NodeClient } from "../nodes/nodeSet";
import type { Change, CreatingChange, ClusterWriter } from "./writer";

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
