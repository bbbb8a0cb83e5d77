/** Finds the selected messages on all nodes. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { printableName } from "../../common/toolOutput";
import type { QueuedMessage, Selection } from "../../mail/queues/model/queuedMessages";
import { listMessages } from "../../mail/queues/queuedMessages";
import { isSameHost, onEachQueueNode, type UnknownQueue } from "../../mail/queues/queues";
import type { Output } from "../command";
import { UsageError } from "../usage";
import type { QueuesOptions } from "./report";

export interface SearchOptions extends QueuesOptions {
  readonly selection: Selection;
  /** The names or addresses of the nodes to ask. Undefined means all. */
  readonly nodes: readonly string[] | undefined;
}

export interface NodeMessages {
  readonly clusterNode: ClusterNode;
  readonly messages: readonly QueuedMessage[];
}

export interface Found {
  /** The nodes that have answered, sorted by name. */
  readonly nodes: readonly NodeMessages[];
  readonly unknown: readonly UnknownQueue[];
}

const progressMs = 3000;

/** @throws UsageError if all hosts answer, and none of them is a node that was named. */
export async function findMessages(
  session: NodeClient,
  { instance, selection, nodes: names }: SearchOptions,
  err: Output["err"],
): Promise<Found> {
  const isNamed = ({ node, host }: ClusterNode, name: string): boolean =>
    host.address === name || isSameHost(node, name);
  const nodes: NodeMessages[] = [];
  const { unknown, clusterNodes } = await onEachQueueNode(session, async (clusterNode) => {
    const { node, host } = clusterNode;
    if (names && !names.some((name) => isNamed(clusterNode, name))) return;
    const progress = setInterval(() => err(`${node}: still reading the queue\n`), progressMs);
    const result = await listMessages(session, clusterNode, instance, selection).finally(() => clearInterval(progress));
    if ("error" in result) {
      const message = `the messages on ${node} (${host.label}) could not be listed: ${result.error}`;
      throw new PacemakerError("cluster", message, host.address);
    }
    // Two entries of `hosts` may lead to one node.
    if (!nodes.some((one) => one.clusterNode.node === node)) nodes.push({ clusterNode, messages: result.messages });
  });
  nodes.sort((first, second) => (first.clusterNode.node < second.clusterNode.node ? -1 : 1));
  if (!names) return { nodes, unknown };

  const missing = names.find((name) => !clusterNodes.some((one) => isNamed(one, name)));
  const answered = unknown.filter(({ node }) => node !== undefined);
  if (missing === undefined) return { nodes, unknown: answered };
  // The name of a host that does not answer is not known, so it may be the missing node.
  if (answered.length < unknown.length) return { nodes, unknown };
  const known = clusterNodes.map(({ node }) => node).sort();
  throw new UsageError(`--node "${printableName(missing)}": there is no such node. The nodes are ${known.join(", ")}`);
}
