/** Asks the nodes whether their mail leaves, and when their certificates expire. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { findExpiringCertificates } from "../configuration/model/certificates";
import { certificatesProgram, deliveryProgram, type DeliveryReport, type ServerCertificate } from "./model/delivery";
import { runNodeProgram } from "../../pacemaker/nodes/runProgram";
import type { Queues } from "../queues/queues";

/** A node's report, or why there is none. */
export type NodeDelivery = { readonly output: DeliveryReport } | { readonly error: string };

const timeoutSeconds = 60;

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
      const source = deliveryProgram(service, instance, clusterNode.host);
      const program = { name: "the delivery test", source, timeoutSeconds, shownFields: ["reason", "path"] };
      return [clusterNode.node, await runNodeProgram<DeliveryReport>(session, clusterNode, program)] as const;
    });
    return [service, new Map(await Promise.all(reports))] as const;
  });
  return new Map(await Promise.all(reads));
}

/** Warns about each certificate of an SMTP service that expires soon. A node that cannot be asked is left out. */
export async function warnOfExpiringCertificates(
  session: NodeClient,
  { nodes }: ClusterStatus,
  resource: string,
  instance: string,
): Promise<void> {
  const online = nodes.filter((node) => node.online && !node.pending).map(({ name }) => name);
  const byNode = await queryNodes(session, online, async (clusterNode) => {
    const source = certificatesProgram(instance, clusterNode.host);
    const program = { name: "the list of certificates", source, timeoutSeconds, shownFields: ["path"] };
    const result = await runNodeProgram<ServerCertificate[]>(session, clusterNode, program);
    return "output" in result ? result.output : [];
  });
  for (const { text } of findExpiringCertificates(byNode, Date.now()))
    session.reporter.warnOnce(resource, `${text}. Clients that verify it then send no mail: renew it.`);
}
