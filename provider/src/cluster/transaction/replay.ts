/**
 * What this process has made, and somebody else's change has taken away again. The older ones of pcs's commands read the whole
 * configuration and write it back: what came in between is gone.
 */
import type { Cib } from "../../model/cib";
import type { Change } from "./changes";
import type { ClusterSession } from "../../session/clusterSession";

export interface Maker extends Change {
  readonly makes: string;
}

/** Notes that what the change makes, and was not there before, is there now. */
export function noteMade(change: Change, before: Cib): void {
  const { session, makes } = change;
  if (makes === undefined || before.ids.has(makes)) return;
  session.journal.created.set(makes, { ...change, makes });
}

/** The changes that made what is missing, given to the first who asks. */
export function takenAway(
  session: ClusterSession,
  missing: readonly string[],
): Maker[] {
  const all = session.journal.created;
  const found = missing.flatMap((id) => all.get(id) ?? []);
  for (const { makes } of found) all.delete(makes);
  return found;
}

export function tellTakenAway(session: ClusterSession, id: string): void {
  session.reporter.warn(
    id,
    `was taken away by somebody else's change right after it had been made, as by older pcs commands, which write the whole ` +
      `configuration back. It was made again; "pulumi up --refresh" shows whether anything else is missing.`,
  );
}
