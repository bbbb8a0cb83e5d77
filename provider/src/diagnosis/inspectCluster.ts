/** Reads the state of a cluster for the commands `explain`, `status` and `graph`. */
import type { ClusterNode } from "../cluster/nodes/clusterNode";
import { PacemakerError, type ErrorKind } from "../common/errors";
import { parseCib, type Cib } from "../model/cib";
import { parseOperationHistory, type PastOperation } from "../model/history";
import { parsePlacement } from "../model/placement";
import { parseSimulatedStatus } from "../model/simulatedStatus";
import { isStrayOf, type ClusterStatus } from "../model/status";
import {
  withNodeFailover,
  parseToolOutput,
  runClusterCommand,
  readStatus,
  readPartitionStatus,
  type NodeClient,
} from "../cluster/nodes/nodeSet";
import type { Evidence } from "./causes/evidence";
import { simulate } from "../cluster/simulate";
import { onEachNode } from "../cluster/nodes/onEach";
import { withPrintableReasons } from "../cluster/nodes/cibSecrets";

/** The state of a cluster at one moment, with everything that is needed to diagnose it. */
export interface ClusterInspection {
  /** The node from which the data was read. */
  readonly from: string;
  readonly cib: Cib;
  readonly status: ClusterStatus;
  readonly evidence: Evidence;
  /** The operation history from the CIB's status section, in chronological order. */
  readonly history: readonly PastOperation[];
}

/**
 * The error kinds that can mean that no reachable node has quorum. If another host also rejects the login, the error
 * has the kind of that rejection.
 */
const noQuorumErrorKinds: readonly ErrorKind[] = ["quorum", "trust", "auth", "rights"];

/**
 * Reads the status, the CIB and the scheduler's scores from one node. If no reachable node has quorum, reads from the
 * largest partition.
 *
 * @throws PacemakerError if Pacemaker answers on no node.
 */
export async function inspectCluster(session: NodeClient): Promise<ClusterInspection> {
  try {
    return await withNodeFailover(session, async (clusterNode, knownStatus) =>
      inspectFromNode(clusterNode, knownStatus ?? (await readStatus(clusterNode))),
    );
  } catch (error) {
    const wasReached = error instanceof PacemakerError && session.nodes.isReached;
    if (!wasReached || !noQuorumErrorKinds.includes(error.kind)) throw error;
    const [largest] = await readPartitions(session);
    if (!largest) throw error;
    return inspectFromNode(largest.clusterNode, largest.status);
  }
}

async function inspectFromNode(clusterNode: ClusterNode, status: ClusterStatus): Promise<ClusterInspection> {
  const cibXml = await runClusterCommand(clusterNode, ["/usr/sbin/cibadmin", "--query"]);
  const simulation = await simulate(clusterNode, cibXml, { showScores: true });
  return parseToolOutput(clusterNode, "cibadmin or crm_simulate", cibXml, () =>
    parseInspection(clusterNode.node, withPrintableReasons(clusterNode.host, status), cibXml, simulation),
  );
}

/**
 * Builds an inspection from the raw output of Pacemaker's tools.
 *
 * @param cibXml The complete CIB, including its status section.
 * @param simulation The output of `crm_simulate --run --show-scores --output-as=xml` for that CIB.
 * @throws Error if either text cannot be parsed.
 */
export function parseInspection(
  from: string,
  status: ClusterStatus,
  cibXml: string,
  simulation: string,
  now = Date.now(),
): ClusterInspection {
  return {
    from,
    status,
    cib: parseCib(cibXml),
    history: parseOperationHistory(cibXml),
    evidence: { placement: parsePlacement(cibXml), simulated: parseSimulatedStatus(simulation), now },
  };
}

interface Partition {
  readonly clusterNode: ClusterNode;
  readonly status: ClusterStatus;
}

/** Returns each reachable node's view of the cluster. The view with the most online nodes comes first. */
async function readPartitions(session: NodeClient): Promise<Partition[]> {
  const views = await onEachNode(session, (clusterNode) =>
    readPartitionStatus(clusterNode).then(
      (status) => [{ clusterNode, status }],
      () => [],
    ),
  );
  const onlineCount = ({ status }: Partition): number => status.nodes.filter(({ online }) => online).length;
  const members = views.filter((view) => !views.some((other) => isStrayOf(view.status, other.status)));
  return members.sort((a, b) => onlineCount(b) - onlineCount(a));
}
