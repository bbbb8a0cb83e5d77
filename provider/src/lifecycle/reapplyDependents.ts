/**
 * What Pulumi leaves as it is in this run, since its inputs are the same: groups, clones and constraints. Where these name resources as
 * plain text, they may have been asked about before such a resource, which was gone, is made again. Then nobody else would start it.
 */
import { observeRecent } from "../cluster/cibReader";
import type { Cib } from "../model/cib";
import { hasStagedMark, stagedMark } from "../model/staging";
import type { ClusterSession } from "../session/clusterSession";

export interface Resting {
  /** What it is of: nothing can be done before all of these are there. */
  readonly named: readonly string[];
  /** Brings the cluster to what it declares. */
  readonly takeUp: () => Promise<unknown>;
  /** While it does. */
  busy?: Promise<unknown> | undefined;
}

/**
 * Has those that a resource waits for do what is left to do, once all that they name is there.
 *
 * @returns whether the resource waits no more; where it does, the others are still to come.
 */
export async function takenUp(
  session: ClusterSession,
  {
    resourceId,
    group,
  }: { readonly resourceId: string; readonly group?: string },
): Promise<boolean> {
  const known = session.journal.reconcile.unchangedDependents;
  // In a first run nothing rests, and nobody has to look.
  if (known.size === 0 || (group !== undefined && !known.has(group)))
    return false;
  const { cib } = await observeRecent(session);
  const waitsFor = group === undefined ? marksOf(cib, resourceId) : [group];
  const going = session.journal.removed.deleting;
  const ready = waitsFor.flatMap((id) => {
    const found = known.get(id);
    const isReady =
      found?.named.some(
        (one) => one === resourceId || cib.ids.get(one) === "tag",
      ) === true &&
      found.named.every((one) => cib.ids.has(one) && !going.has(one));
    return isReady ? [found] : [];
  });
  for (const one of ready) {
    one.busy ??= one.takeUp().finally(() => (one.busy = undefined));
    await one.busy;
  }
  return (
    ready.length > 0 &&
    marksOf((await observeRecent(session)).cib, resourceId).length === 0
  );
}

/** What a resource waits for, or the members of a group. */
function marksOf(cib: Cib, id: string): string[] {
  const members = cib.groups.get(id)?.members ?? [id];
  const marks = members.flatMap((one) => {
    const found = cib.primitives.get(one);
    return found && hasStagedMark(found)
      ? found.meta[stagedMark]!.split(",")
      : [];
  });
  return [...new Set(marks)];
}
