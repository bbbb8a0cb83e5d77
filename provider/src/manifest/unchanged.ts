/** What a program declares and Pulumi leaves as it is, whatever somebody has done to it by hand: on paper, nobody waits for it. */
import type { Cluster } from "../cluster/nodes/nodeSet";

/** By id: whether it is in the configuration at first. */
const idle = new WeakMap<Cluster, ReadonlyMap<string, boolean>>();

export function noteIdle(
  paper: Cluster,
  isThere: ReadonlyMap<string, boolean>,
): void {
  idle.set(paper, isThere);
}

/** Whether it keeps what it has. */
export const isIdle = (cluster: Cluster, id: string): boolean =>
  idle.get(cluster)?.has(id) === true;

/** Whether it is not there, and does not come. */
export const staysAway = (cluster: Cluster, id: string): boolean =>
  idle.get(cluster)?.get(id) === false;
