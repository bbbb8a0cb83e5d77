/** Reads a cluster with a gate, which also runs resources on a side without quorum. Never use the result for a change. */
import { cibadmin, observe, type ClusterReader, type Observation } from "../../pacemaker/cib/cibReader";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { readJointView } from "../../pacemaker/nodes/hostReports";
import { parseToolOutput, readPartitionStatus, runClusterCommand } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { parseCib } from "../../pacemaker/model/cib";

/** Reads the node's own copy of the CIB, and the status as that node sees it. */
export async function observeSideOf(clusterNode: ClusterNode): Promise<Observation> {
  // The CIB comes first, so that its secrets are masked in the status.
  const fullXml = await runClusterCommand(clusterNode, [cibadmin, "--query"]);
  const status = await readPartitionStatus(clusterNode);
  return { clusterNode, status, fullXml, cib: parseToolOutput(clusterNode, "cibadmin", fullXml, parseCib) };
}

/** Like `observe`. If no side has quorum and the cluster has a gate, it reads from the side that counts. */
export async function observeAnySide(session: ClusterReader, hasGate: boolean | undefined): Promise<Observation> {
  try {
    return await observe(session);
  } catch (error) {
    if (!hasGate || !(error instanceof PacemakerError) || error.kind !== "quorum") throw error;
    return observeSideOf((await readJointView(session)).clusterNode);
  }
}
