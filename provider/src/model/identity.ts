/** What a cluster says about who it is, and whether two such answers come from the same cluster. */

/** It is stored in the state as `__cluster`, without `boots`. */
export interface ClusterIdentity {
  /** The `cluster_uuid` in corosync.conf. pcs writes one since 0.11.3. */
  readonly uuid?: string | undefined;
  /** The names of all nodes. */
  readonly nodes: readonly string[];
  /** By node that has answered: a digest of its /etc/machine-id. */
  readonly machines: Readonly<Record<string, string>>;
  /** By node that has answered: the kernel's boot id. It tells a machine from a copy of its disk. */
  readonly boots?: Readonly<Record<string, string>> | undefined;
}

export type Sameness = "same" | "different" | "unknown";

/** Names are never proof that two clusters are one, because staging and production often have the same. */
export function compareIdentities(left: ClusterIdentity | undefined, right: ClusterIdentity | undefined): Sameness {
  if (!left || !right) return "unknown";
  if (left.uuid && right.uuid && left.uuid !== right.uuid) return "different";
  const hasSameUuid = left.uuid !== undefined && left.uuid === right.uuid;
  const isSimultaneous = left.boots !== undefined && right.boots !== undefined;
  const commonNodes = left.nodes.filter((node) => right.nodes.includes(node));
  const compared = commonNodes.filter((node) => node in left.machines && node in right.machines);
  const matching = compared.filter(
    (node) =>
      left.machines[node] === right.machines[node] && (!isSimultaneous || left.boots[node] === right.boots[node]),
  );
  if (matching.length > 0) {
    // Over time, a node can move to another cluster.
    const hasMostNodes = 2 * commonNodes.length > Math.min(left.nodes.length, right.nodes.length);
    return isSimultaneous || hasSameUuid || hasMostNodes ? "same" : "unknown";
  }
  if (compared.length === 0 && commonNodes.length > 0) return hasSameUuid ? "same" : "unknown";
  // Over time, machines are replaced one by one. But a UUID can also be copied with corosync.conf.
  const mayBeReplaced =
    !isSimultaneous && (hasSameUuid || (2 * compared.length <= commonNodes.length && compared.length > 0));
  return mayBeReplaced ? "unknown" : "different";
}
