/** Asks the nodes whether their mail leaves, and when their certificates expire. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { onlineNodesOf, type ClusterStatus } from "../../pacemaker/model/status";
import { findExpiringCertificates } from "../configuration/model/certificates";
import { certificatesProgram, deliveryProgram, type DeliveryReport } from "./model/delivery";
import { callNodes, tryCallNode, type CallResult } from "../../pacemaker/nodes/runProgram";
import type { Queues } from "../queues/queues";

/** A node's report, or why there is none. */
export type NodeDelivery = CallResult<DeliveryReport>;

/**
 * Returns the reports by the id of the Postfix resource, and then by node. Never throws.
 *
 * @param queuesByService only the nodes that have answered for these are asked
 */
export async function readDeliveries(
  session: NodeClient,
  queuesByService: ReadonlyMap<string, Queues>,
): Promise<Map<string, Map<string, NodeDelivery>>> {
  const reads = [...queuesByService].map(async ([service, { instance, clusterNodes = [] }]) => {
    const reports = clusterNodes.map(async (clusterNode) => {
      const report = await tryCallNode(session, clusterNode, deliveryProgram, { service, instance });
      return [clusterNode.node, report] as const;
    });
    return [service, new Map(await Promise.all(reports))] as const;
  });
  return new Map(await Promise.all(reads));
}

/** Warns about each certificate of an SMTP service that expires soon. A node that cannot be asked is left out. */
export async function warnOfExpiringCertificates(
  session: NodeClient,
  status: ClusterStatus,
  resource: string,
  instance: string,
): Promise<void> {
  const replies = await callNodes(session, onlineNodesOf(status), certificatesProgram, { instance });
  const byNode = new Map([...replies].map(([node, certificates = []]) => [node, certificates]));
  for (const { text } of findExpiringCertificates(byNode, Date.now()))
    session.reporter.warn(resource, `${text}. Clients that verify it then send no mail: renew it.`);
}
