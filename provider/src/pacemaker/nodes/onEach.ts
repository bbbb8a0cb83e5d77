/** Runs work on all hosts of a connection in parallel. */
import { withTimeoutFallback } from "../../common/promises";
import { scaleLimit } from "../../common/timeoutFactor";
import type { ClusterNode } from "./clusterNode";
import { connectToHost, isNodeLostError, findNodeByName, connectToAllHosts, type NodeClient } from "./nodeSet";

/** When to stop waiting for hosts that do not answer. */
export interface EarlyExit {
  /** Whether the answers so far suffice. It is called each time that the work on a host ends. */
  readonly isEnough: () => boolean;
  /** How much longer the remaining hosts get after that. */
  readonly graceMs: number;
}

/**
 * Runs the work for each address in `connection.hosts`, and returns the results in that order. With `earlyExit`, hosts
 * whose work has not ended by then have no result.
 */
export async function onEachHost<Result>(
  session: NodeClient,
  work: (address: string) => Promise<Result>,
  earlyExit?: EarlyExit,
): Promise<Result[]> {
  const { hosts } = session.connection;
  const results: Result[][] = hosts.map(() => []);
  await new Promise<unknown>((resolve, reject) => {
    const running = hosts.map(async (address, index) => {
      results[index] = [await work(address)];
      if (earlyExit?.isEnough()) setTimeout(resolve, scaleLimit(session.connection, earlyExit.graceMs));
    });
    Promise.all(running).then(resolve, reject);
  });
  return results.flat();
}

/** Runs the work on each node whose Pacemaker answers, and concatenates the results. Other hosts are skipped. */
export async function onEachNode<Item>(
  session: NodeClient,
  work: (node: ClusterNode) => Promise<readonly Item[]>,
): Promise<Item[]> {
  const lists = await onEachHost(session, async (address) => {
    const attempt = await connectToHost(session, address);
    return "clusterNode" in attempt ? work(attempt.clusterNode) : [];
  });
  return lists.flat();
}

/** How long to wait for a connection to a node before it is skipped. */
const nodeTimeoutMs = 5000;

/** Runs a query on the named nodes in parallel and returns the results by node. Unreachable nodes are omitted. */
export async function queryNodes<Answer>(
  session: NodeClient,
  nodes: readonly string[],
  query: (clusterNode: ClusterNode) => Promise<Answer>,
): Promise<ReadonlyMap<string, Answer>> {
  const attempts = connectToAllHosts(session);
  const queries = nodes.map(async (node) => {
    const clusterNode = await withTimeoutFallback(
      scaleLimit(session.connection, nodeTimeoutMs),
      findNodeByName(session, node, attempts),
      () => undefined,
    );
    if (!clusterNode) return [];
    try {
      return [[node, await query(clusterNode)] as const];
    } catch (error) {
      if (isNodeLostError(error)) return [];
      throw error;
    }
  });
  return new Map((await Promise.all(queries)).flat());
}
