/** The result of reading a cluster. cibReader.ts makes it. */
import type { Cib } from "../model/cib";
import type { ClusterStatus } from "../model/status";
import type { ClusterNode } from "../nodes/clusterNode";

/** The CIB and the cluster status at one moment, as read through one node of the quorate partition. */
export interface Observation {
  /** The node through which the cluster was read. */
  readonly clusterNode: ClusterNode;
  readonly cib: Cib;
  readonly status: ClusterStatus;
  /** The XML of the complete CIB, including the status section that `cib` omits. */
  readonly fullXml: string;
}
