/** Reads the evidence with which a failed wait explains why a resource is not running. */
import { parsePlacement } from "../../pacemaker/model/placement";
import { parseSimulatedStatus } from "../../pacemaker/model/simulation";
import { withNodeFailover, runClusterCommand, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { Evidence } from "./causes/evidence";
import { simulate } from "../../pacemaker/cib/simulate";

/**
 * Reads the complete CIB, including its status section, and the scheduler's scores.
 *
 * @returns Undefined if they cannot be read, so that a second error does not hide the error that is being explained.
 */
export async function collectEvidence(session: NodeClient): Promise<Evidence | undefined> {
  try {
    return await withNodeFailover(session, async (clusterNode) => {
      const [cib, simulation] = await Promise.all([
        runClusterCommand(clusterNode, ["/usr/sbin/cibadmin", "--query"]),
        simulate(clusterNode, undefined, { showScores: true }),
      ]);
      return { placement: parsePlacement(cib), simulated: parseSimulatedStatus(simulation), now: Date.now() };
    });
  } catch {
    return undefined;
  }
}
