/** Asks the nodes which content filters their queued mail still has to pass. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { NodeProgram } from "../../node/program";
import { callNodes } from "../../pacemaker/nodes/runProgram";

export interface QueuedFilter {
  readonly node: string;
  /** The former value of `content_filter`. */
  readonly filter: string;
}

const filtersProgram: NodeProgram<{ unit: string }, string[]> = {
  name: "the list of content filters",
  entry: "postfix.filters",
  timeoutSeconds: 60,
};

/** A node that is down, or whose queue the login may not read, has no entry. */
export async function findQueuedFilters(
  session: NodeClient,
  { nodes }: ClusterStatus,
  unit: string,
): Promise<QueuedFilter[]> {
  const online = nodes.filter((node) => node.online && !node.pending).map(({ name }) => name);
  const byNode = await callNodes(session, online, filtersProgram, { unit });
  return [...byNode].flatMap(([node, filters = []]) => filters.map((filter) => ({ node, filter })));
}
