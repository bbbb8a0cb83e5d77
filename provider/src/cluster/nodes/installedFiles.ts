/** Inspects the files that `healthCheck` and `reportCrashes` install on the nodes. This needs no privileges. */
import { createHash } from "node:crypto";
import { healthCheckAgentFiles } from "../../postfix/healthCheck/agentFiles";
import type { ClusterNode } from "./clusterNode";
import type { NodeClient } from "./nodeSet";
import { onEachNode } from "./onEach";

/**
 * Returns the nodes where a file of the health check agent is missing or differs from this version's. Unreachable nodes
 * are omitted.
 */
export async function findNodesWithOutdatedAgent(session: NodeClient, check: string): Promise<string[]> {
  const stdin = Object.entries(healthCheckAgentFiles(check).files)
    .map(([path, { content }]) => {
      const hash = createHash("sha256").update(content).digest("hex");
      return `${hash}  ${path}\n`;
    })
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
