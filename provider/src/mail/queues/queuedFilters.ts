/** Asks the nodes which content filters their queued mail still has to pass. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { programOf } from "../../node/program";
import { runNodeProgram } from "../../pacemaker/nodes/runProgram";

export interface QueuedFilter {
  readonly node: string;
  /** The former value of `content_filter`. */
  readonly filter: string;
}

/** A node that is down, or whose queue the login may not read, has no entry. */
export async function findQueuedFilters(
  session: NodeClient,
  { nodes }: ClusterStatus,
  unit: string,
): Promise<QueuedFilter[]> {
  const online = nodes.filter((node) => node.online && !node.pending).map(({ name }) => name);
  const byNode = await queryNodes(session, online, async (clusterNode) => {
    const source = programOf("postfix.filters", clusterNode.host, [unit]);
    const program = { name: "the list of content filters", source, timeoutSeconds: 60, shownFields: [] };
    const result = await runNodeProgram<string[]>(session, clusterNode, program);
    return "output" in result ? result.output : [];
  });
  return [...byNode].flatMap(([node, filters]) => filters.map((filter) => ({ node, filter })));
}
