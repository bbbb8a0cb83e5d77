/** Reads the state of a cluster for the commands `explain`, `status` and `graph`, and looks up its past operations. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { readJointView } from "../../pacemaker/nodes/hostReports";
import { askPartitionOf } from "../../pacemaker/nodes/partition";
import { parseCib, type Cib } from "../../pacemaker/model/cib";
import { parseOperationHistory, type PastOperation } from "../../pacemaker/model/history";
import { parsePlacement } from "../../pacemaker/model/placement";
import { parseSimulatedStatus } from "../../pacemaker/model/simulation";
import type { JointView } from "../../pacemaker/model/jointView";
import type { ClusterStatus, FailureStatus } from "../../pacemaker/model/status";
import {
  isNodeLostError,
  parseToolOutput,
  runClusterCommand,
  readPartitionStatus,
  type NodeClient,
} from "../../pacemaker/nodes/nodeSet";
import type { Evidence } from "./causes/evidence";
import { simulate } from "../../pacemaker/cib/simulate";
import { withPrintableReasons } from "../../pacemaker/nodes/cibSecrets";
import { indexByResource } from "../../pacemaker/model/lookup";

/** The state of a cluster at one moment, with everything that is needed to diagnose it. */
export interface ClusterInspection {
  /** The node whose view this is. */
  readonly from: string;
  readonly cib: Cib;
  readonly status: ClusterStatus;
  readonly evidence: Evidence;
  /** The operation history from the CIB's status section, in chronological order. */
  readonly history: readonly PastOperation[];
  /** What all hosts have said. It is missing if the inspection is made from the output of one node. */
  readonly view?: JointView;
}

export type LiveInspection = ClusterInspection & { readonly view: JointView };

/** A status of this age is read again, so that it fits the CIB. It gets that old while another host does not answer. */
const maxStatusAgeMs = 1000;

/**
 * Asks all hosts, and reads the CIB and the scheduler's scores from the side with a live quorum. If no side has one,
 * reads from the largest side. It starts again if that node is lost meanwhile.
 *
 * @throws PacemakerError if Pacemaker answers on no node.
 */
export async function inspectCluster(
  session: NodeClient,
  attemptsLeft = Math.min(2, session.connection.hosts.length),
): Promise<LiveInspection> {
  const { view, clusterNode, statusAgeMs } = await readJointView(session);
  try {
    const status = statusAgeMs > maxStatusAgeMs ? await readPartitionStatus(clusterNode) : view.source.status;
    const inspection = await askPartitionOf(session, clusterNode, (one) => inspectFromNode(one, status));
    return { ...inspection, from: clusterNode.node, view };
  } catch (error) {
    if (attemptsLeft > 1 && isNodeLostError(error)) return inspectCluster(session, attemptsLeft - 1);
    throw error;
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

/** Returns the recorded operations of the resources, in the order in which they ended. */
export function pastOperationsOf({ cib, history }: ClusterInspection, resources: readonly string[]): PastOperation[] {
  return cib.memo(indexByResource<PastOperation>, history)(resources);
}

/** Returns the failed operations of the resources, in the order in which crm_mon lists them. */
export function listedFailuresOf({ cib, status }: ClusterInspection, resources: readonly string[]): FailureStatus[] {
  return cib.memo(indexByResource<FailureStatus>, status.failures)(resources);
}

/**
 * Returns when the oldest recorded operation on the node ended, in epoch milliseconds, or Infinity if there is none.
 */
export function oldestOperationTime({ cib, history }: ClusterInspection, node: string): number {
  return cib.memo(indexOldestOperationTimes, history).get(node) ?? Infinity;
}

function indexOldestOperationTimes(history: ClusterInspection["history"]): Map<string, number> {
  const oldest = new Map<string, number>();
  for (const { node, ended } of history) oldest.set(node, Math.min(ended, oldest.get(node) ?? Infinity));
  return oldest;
}
