/** What a cluster says about who it is, and whether two such answers come from the same cluster. */
import type { Connection } from "../../common/connection";

/** It is stored in the state as `__cluster`, with `recorded` in the place of `boots`. */
export interface ClusterIdentity {
  /** The `cluster_uuid` in corosync.conf. pcs writes one since 0.11.3. */
  readonly uuid?: string | undefined;
  /** The names of all nodes. */
  readonly nodes: readonly string[];
  /** By node that has answered: a digest of its /etc/machine-id. */
  readonly machines: ByNode;
  /** By node that has answered in this run: a digest of the kernel's boot id. A copy of its disk has another one. */
  readonly boots?: ByNode | undefined;
  /**
   * In a state: the `boots` of the run that wrote it, and a digest of the route that they were read through. A node that
   * still has its boot id is the same machine. Another boot id means nothing, because the node may have been restarted.
   */
  readonly recorded?: { readonly route: string; readonly boots: ByNode } | undefined;
}

/** The part of a resource's inputs or state that says which cluster it is in. */
export interface ClusterRef {
  readonly connection: Connection;
  /** Inputs lack it, and so do states up to format 4. */
  readonly __cluster?: ClusterIdentity | undefined;
}

type ByNode = Readonly<Record<string, string>>;

/** Whether two things are in one cluster. "same" rests on something that a copy of the nodes' disks does not have. */
export type Sameness = "same" | "different" | "unknown";

/**
 * With "alike", everything that is on the disks agrees: it is the same cluster, or a copy of it. That is enough for
 * addresses that the state or the program names for a resource, and never for other addresses.
 */
export type Likeness = Sameness | "alike";

/** Whether it is the same cluster or a copy of it. */
export const looksSame = (likeness: Likeness): boolean => likeness === "same" || likeness === "alike";

/** Names are never proof that two clusters are one, because staging and production often have the same. */
export function compareIdentities(left: ClusterIdentity | undefined, right: ClusterIdentity | undefined): Likeness {
  if (!left || !right) return "unknown";
  if (left.uuid && right.uuid && left.uuid !== right.uuid) return "different";
  const hasSameUuid = left.uuid !== undefined && left.uuid === right.uuid;
  const isSimultaneous = left.boots !== undefined && right.boots !== undefined;
  const commonNodes = left.nodes.filter((node) => right.nodes.includes(node));
  const compared = commonNodes.filter((node) => node in left.machines && node in right.machines);
  const hasSameBoot = (node: string): boolean | undefined => {
    const [one, other] = [left, right].map(({ boots, recorded }) => (boots ?? recorded?.boots)?.[node]);
    return one === undefined || other === undefined ? undefined : one === other;
  };
  const matching = compared.filter(
    (node) => left.machines[node] === right.machines[node] && !(isSimultaneous && hasSameBoot(node) === false),
  );
  if (matching.length > 0) {
    // Over time, a node can move to another cluster.
    const hasMostNodes = 2 * commonNodes.length > Math.min(left.nodes.length, right.nodes.length);
    if (!isSimultaneous && !hasSameUuid && !hasMostNodes) return "unknown";
    return matching.some(hasSameBoot) ? "same" : "alike";
  }
  if (compared.length === 0 && commonNodes.length > 0) return hasSameUuid ? "alike" : "unknown";
  // Over time, machines are replaced one by one. But a UUID can also be copied with corosync.conf.
  const mayBeReplaced =
    !isSimultaneous && (hasSameUuid || (2 * compared.length <= commonNodes.length && compared.length > 0));
  return mayBeReplaced ? "unknown" : "different";
}
