/** Inspects the files that `healthCheck` and `reportCrashes` install on the nodes. This needs no privileges. */
import { agentFiles, launcherPath, packagePath, withSource, type AgentIds } from "./files";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { onEachNode } from "../../pacemaker/nodes/onEach";

/**
 * Returns the nodes where a file of the health check agent is missing or differs from this version's. Unreachable nodes
 * are omitted.
 */
export async function findNodesWithOutdatedAgent(session: NodeClient, ids: AgentIds): Promise<string[]> {
  const files = agentFiles(ids);
  const stdin = [packagePath(ids), launcherPath(ids.check)]
    .map((path) => `${withSource({ path, ...files[path]! }).digest}  ${path}\n`)
    .join("");
  return onEachNode(session, async ({ host, node }) => {
    const argv = ["/usr/bin/sha256sum", "--check", "--status"];
    const { code } = await host.exec(argv, { stdin, reads: true });
    return code === 0 ? [] : [node];
  });
}

/** Returns the paths of the systemd drop-ins under /etc/systemd/system on a node, using one command for all units. */
export async function listDropIns({ host }: ClusterNode): Promise<Set<string>> {
  const argv = ["/usr/bin/find", "/etc/systemd/system", "-maxdepth", "2", "-name", "*.conf"];
  // Ignore the exit code: find continues past directories that it cannot read, and our directories are readable.
  const { stdout } = await host.exec(argv, { reads: true });
  return new Set(stdout.split("\n"));
}
