/** Reads the Postfix setup of the nodes for a comparison, with one command for each node. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { postfixSetupScript, type PlannedSettings, type PostfixSetup } from "./model/sync";
import { runNodeProgram } from "../../pacemaker/nodes/runProgram";

/** The timeout of the script that reads the Postfix configuration of one node. */
const timeoutSeconds = 30;

export interface NodeSetups {
  readonly setups: ReadonlyMap<string, PostfixSetup>;
  /** By node: why it could not be read. That is no proof of a difference. */
  readonly unread: ReadonlyMap<string, string>;
}

/** Returns the nodes that could run Postfix now. */
export const comparedNodes = ({ nodes }: ClusterStatus): string[] =>
  nodes.filter(({ online, pending, isRemote }) => online && !pending && !isRemote).map(({ name }) => name);

/**
 * Reads the nodes in parallel, as root if the login may.
 *
 * @param plannedFor returns what the program is going to change on a node
 */
export async function readPostfixSetups(
  session: NodeClient,
  nodes: readonly string[],
  instance: string,
  plannedFor?: (node: string) => PlannedSettings,
): Promise<NodeSetups> {
  const results = await queryNodes(session, nodes, (clusterNode) => {
    const { node, host } = clusterNode;
    const source = postfixSetupScript(instance, { node, planned: plannedFor?.(node), scale: host });
    const program = { name: "the comparison of Postfix", source, timeoutSeconds, shownFields: [] };
    return runNodeProgram<PostfixSetup>(session, clusterNode, program);
  });
  const setups = new Map<string, PostfixSetup>();
  const unread = new Map<string, string>();
  for (const node of [...nodes].sort()) {
    const result = results.get(node) ?? { error: "it cannot be reached by ssh" };
    if ("output" in result) setups.set(node, result.output);
    else unread.set(node, result.error);
  }
  return { setups, unread };
}
