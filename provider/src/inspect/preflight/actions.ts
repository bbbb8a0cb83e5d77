/** Reads the operations that resource agents advertise in their metadata. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { parseAgentActions, type AgentAction } from "../../pacemaker/model/metadata";

/** Returns, by agent, the operations that its metadata advertises. The list is empty if the node lacks the agent. */
export async function readAgentActions(
  { host }: ClusterNode,
  agents: Iterable<string>,
): Promise<Map<string, readonly AgentAction[]>> {
  const queries = [...new Set(agents)].map(async (agent) => {
    const argv = ["/usr/sbin/crm_resource", "--show-metadata", agent];
    const { stdout } = await host.exec(argv, { reads: true });
    return [agent, parseAgentActions(stdout)] as const;
  });
  return new Map(await Promise.all(queries));
}
