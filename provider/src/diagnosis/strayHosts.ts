/** Finds the hosts of the connection that run a cluster of their own, as a machine does after a new installation. */
import { connectToHost, readPartitionStatus, type NodeClient } from "../cluster/nodes/nodeSet";
import { onEachHost } from "../cluster/nodes/onEach";
import { withTimeoutFallback } from "../common/deferred";
import { scaleLimit } from "../common/timeoutFactor";
import type { Diagnostic } from "./diagnostic";
import type { ClusterInspection } from "./inspectCluster";
import { isStrayOf } from "../model/status";

const answerMs = 3000;

/** The hosts are asked only while the cluster misses a node. */
export async function findStrayHosts(
  session: NodeClient,
  { status }: Pick<ClusterInspection, "status">,
): Promise<Diagnostic[]> {
  if (status.nodes.every(({ online }) => online)) return [];
  const isStray = async (address: string): Promise<boolean> => {
    const attempt = await connectToHost(session, address);
    if (!("clusterNode" in attempt)) return false;
    const own = await readPartitionStatus(attempt.clusterNode).catch(() => undefined);
    return own !== undefined && isStrayOf(own, status);
  };
  const found = await onEachHost(session, async (address) =>
    (await withTimeoutFallback(scaleLimit(session.connection, answerMs), isStray(address), () => false))
      ? [address]
      : [],
  );
  return found.flat().map((address) => ({
    code: "stray-host",
    subject: address,
    text: `${address} is among connection.hosts, but runs a cluster of its own, as after a new installation`,
    remedy: {
      commands: ["pulumi up --refresh"],
      text: `: if the program has a Cluster, run "pulumi up --refresh" to add it again`,
      isInline: true,
    },
  }));
}
