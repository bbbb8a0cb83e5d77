/** The target of a command that runs on one node. */
import type { Host } from "../../ssh/exec";

/** A cluster node that is reachable over SSH. */
export interface ClusterNode {
  readonly host: Host;
  /** The node's name in Pacemaker. */
  readonly node: string;
}
