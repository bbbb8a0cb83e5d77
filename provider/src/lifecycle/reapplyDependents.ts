/**
 * What Pulumi leaves as it is in this run, since its inputs are the same: groups, clones and constraints. Where these name resources as
 * plain text, they may have been asked about before such a resource, which was gone, is made again. Then nobody else would start it.
 */
import { goingOf } from "../operations/restore";
import type { Cluster } from "../cluster/nodes/nodeSet";
import { observeRecent } from "../cluster/cibReader";
import type { Cib } from "../model/cib";
import { isStaged, stagedMark } from "../model/staging";
import type { Member } from "../manifest/manifest";

interface Resting {
  /** What it is of: nothing can be done before all of these are there. */
  readonly named: readonly string[];
  /** Brings the cluster to what it declares. */
  readonly takeUp: () => Promise<unknown>;
  /** While it does. */
  busy?: Promise<unknown> | undefined;
}

const all = new WeakMap<Cluster, Map<string, Resting>>();

export function noteResting(
  cluster: Cluster,
  id: string,
  resting: Resting | undefined,
): void {
  const known = all.get(cluster) ?? new Map<string, Resting>();
  all.set(cluster, known);
  if (resting) known.set(id, resting);
  else known.delete(id);
}

/**
 * Has those that a resource waits for do what is left to do, once all that they name is there.
 *
 * @returns whether the resource waits no more; where it does, the others are still to come.
 */
export async function takenUp(
  cluster: Cluster,
  { resourceId, group }: Member,
): Promise<boolean> {
  const known = all.get(cluster);
  // In a first run nothing rests, and nobody has to look.
  if (!known?.size || (group !== undefined && !known.has(group))) return false;
  const { cib } = await observeRecent(cluster);
  const waitsFor = group === undefined ? marksOf(cib, resourceId) : [group];
  const going = goingOf(cluster);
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
    marksOf((await observeRecent(cluster)).cib, resourceId).length === 0
  );
}

/** What a resource waits for, or the members of a group. */
function marksOf(cib: Cib, id: string): string[] {
  const members = cib.groups.get(id)?.members ?? [id];
  const marks = members.flatMap((one) => {
    const found = cib.primitives.get(one);
    return found && isStaged(found) ? found.meta[stagedMark]!.split(",") : [];
  });
  return [...new Set(marks)];
}
