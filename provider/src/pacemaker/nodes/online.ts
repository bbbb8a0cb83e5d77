/** Finds the nodes on which a systemd unit can be stopped and disabled, and reports the nodes on which it cannot. */
import { PacemakerError } from "../../common/errors";
import type { ClusterStatus } from "../model/status";
import type { ClusterNode } from "./clusterNode";
import { type HostAttempt, connectToHost, type NodeClient } from "./nodeSet";
import type { Warn } from "../../common/reporter";
import { timeoutAdvice } from "../../common/timeoutFactor";
import { onEachHost } from "./onEach";

/**
 * Returns the nodes on which a resource's unit can be stopped and disabled, and those to retry in a later run.
 *
 * Offline nodes are skipped with a warning. A node that is offline only because its Pacemaker is stopped is included,
 * since the unit could run there outside the cluster's control. Online nodes that are missing from `connection.hosts`
 * also cause a warning.
 *
 * @throws PacemakerError if a host is unreachable although its node may be online, or if a host is not in the cluster.
 */
export async function findOnlineNodes(
  session: NodeClient,
  status: ClusterStatus,
  resource: string,
  tell: Warn = session.reporter.warn,
): Promise<{ clusterNodes: ClusterNode[]; pendingNodes: string[] }> {
  const { clusterNodes, lost } = await reachNodes(session, status);
  for (const { host, node } of clusterNodes)
    if (!status.nodes.some(({ name }) => name === node))
      throw new PacemakerError(
        "configuration",
        `${resource}: ${host.label} is the node ${node}, but the cluster's only nodes are ` +
          `${status.nodes.map(({ name }) => name).join(", ")}. Correct connection.hosts. Nothing was changed.`,
        host.address,
      );
  const reachedNames = new Set(clusterNodes.map((clusterNode) => clusterNode.node));
  const others = status.nodes.filter((node) => !reachedNames.has(node.name));
  const othersOnline = others.filter((node) => node.online);
  const unreached = othersOnline.filter(({ isRemote }) => !isRemote);
  if (lost.length > 0 && unreached.length > 0)
    throw new PacemakerError(
      lost[0]!.error.kind,
      `${resource}: its unit must be stopped and disabled on every node, but ` +
        lost.map((host) => host.error.message).join("\n") +
        `\nThe cluster reports that ${unreached.map((node) => node.name).join(", ")} is online.`,
      lost[0]!.address,
    );
  const partitioned = clusterNodes.filter(({ isPartitioned: isStranded }) => isStranded);
  const offline = [
    ...others.filter((node) => !node.online).map((node) => node.name),
    ...partitioned.map(({ node }) => node),
  ];
  if (offline.length > 0)
    tell(
      resource,
      `its unit could not be stopped and disabled on ${offline.join(", ")}: offline. ` +
        `Run "pulumi up" again when it is back.`,
    );
  if (othersOnline.length > 0)
    tell(
      resource,
      `its unit was not stopped and disabled on ${othersOnline.map((node) => node.name).join(", ")}: ` +
        `not among connection.hosts. Add its address, or run "systemctl disable --now" there.`,
    );
  return {
    clusterNodes: clusterNodes.filter(({ isPartitioned: isStranded }) => !isStranded),
    // If every host answered, the other offline nodes are not in `connection.hosts`, so a later run cannot reach them.
    pendingNodes: lost.length > 0 ? offline : partitioned.map(({ node }) => node),
  };
}

interface ReachedNode extends ClusterNode {
  /** Whether the node runs Pacemaker but is outside our partition. Its own partition then controls its services. */
  readonly isPartitioned: boolean;
}

interface LostHost {
  readonly address: string;
  readonly error: PacemakerError;
}

/**
 * Connects to all hosts. Once every online node has answered, the remaining hosts get only a short grace period. The
 * results are in the order of `connection.hosts`.
 */
async function reachNodes(
  session: NodeClient,
  { nodes }: ClusterStatus,
): Promise<{ clusterNodes: ReachedNode[]; lost: LostHost[] }> {
  const clusterNodes = new Map<string, ReachedNode>();
  const lost = new Map<string, LostHost>();
  for (const address of session.connection.hosts)
    lost.set(address, {
      address,
      error: new PacemakerError("timeout", `${address} has not responded yet. ${timeoutAdvice}`),
    });
  const online = nodes.filter((node) => node.online && !node.pending);
  const recordResult = async (address: string): Promise<void> => {
    const result = await connectToHost(session, address);
    const clusterNode = "clusterNode" in result ? result.clusterNode : await identifyStoppedNode(result, nodes);
    if (clusterNode) {
      const nodeStatus = nodes.find(({ name }) => name === clusterNode.node);
      const isStranded =
        "clusterNode" in result && nodeStatus !== undefined && (!nodeStatus.online || nodeStatus.pending);
      clusterNodes.set(address, { ...clusterNode, isPartitioned: isStranded });
      lost.delete(address);
    } else if ("error" in result) {
      lost.set(address, { address, error: result.error });
    }
  };
  const isEnough = (): boolean => {
    const reachedNames = new Set([...clusterNodes.values()].map(({ node }) => node));
    return online.every(({ name }) => reachedNames.has(name));
  };
  // The grace period is for other hosts that answer quickly, such as a node whose Pacemaker is stopped.
  await onEachHost(session, recordResult, { isEnough, graceMs: gracePeriodMs });
  return {
    clusterNodes: session.connection.hosts.flatMap((address) => clusterNodes.get(address) ?? []),
    lost: [...lost.values()],
  };
}

/** How long to wait for the remaining hosts after every online node has answered. */
const gracePeriodMs = 300;

/** Identifies a host that accepts SSH but whose Pacemaker is stopped, by matching its host name to an offline node. */
async function identifyStoppedNode(
  result: Extract<HostAttempt, { error: PacemakerError }>,
  nodes: ClusterStatus["nodes"],
): Promise<ClusterNode | undefined> {
  const { host, error } = result;
  if (!host || error.kind !== "quorum") return undefined;
  try {
    const { stdout } = await host.exec(["/bin/uname", "-n"], { reads: true });
    const name = stdout.trim();
    const node = nodes.find(
      (candidate) =>
        !candidate.online &&
        (candidate.name === name || candidate.name === name.split(".")[0] || candidate.name.startsWith(`${name}.`)),
    );
    return node && { host, node: node.name };
  } catch {
    return undefined;
  }
}
