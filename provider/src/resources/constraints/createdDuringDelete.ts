/** What is made before Pulumi asks for it: in the transaction that takes away what it replaces. */
import type { Cluster } from "../../cluster/nodes/nodeSet";

const ahead = new WeakMap<Cluster, Set<string>>();

export function noteAhead(cluster: Cluster, id: string): void {
  ahead.set(cluster, (ahead.get(cluster) ?? new Set()).add(id));
}

export function wasMadeAhead(cluster: Cluster, id: string): boolean {
  return ahead.get(cluster)?.has(id) === true;
}
