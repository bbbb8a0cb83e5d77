/** What `healthCheck` and `reportCrashes` have installed on the nodes. Any login user can ask. */
import { createHash } from "node:crypto";
import { healthCheckAgentFiles } from "../../postfix/healthCheck/agentFiles";
import { reachEach, type Member } from "./nodeSet";
import type { ClusterSession } from "../../session/clusterSession";

/** Returns the nodes where a file of the agent is missing or is not that of this version. Nodes that do not answer are left out. */
export async function nodesWithOtherAgent(
  session: ClusterSession,
  check: string,
): Promise<string[]> {
  const stdin = Object.entries(healthCheckAgentFiles(check).files)
    .map(([path, { content }]) => {
      const hash = createHash("sha256").update(content).digest("hex");
      return `${hash}  ${path}\n`;
    })
    .join("");
  const found = await Promise.all(
    reachEach(session).map(async (reaching) => {
      const reach = await reaching;
      if (!("member" in reach)) return [];
      const { host, node } = reach.member;
      const argv = ["/usr/bin/sha256sum", "--check", "--status"];
      const { code } = await host.exec(argv, { stdin, reads: true });
      return code === 0 ? [] : [node];
    }),
  );
  return found.flat();
}

/** The paths of the node's own systemd drop-ins, by one command for all units. */
export async function dropInsOn({ host }: Member): Promise<Set<string>> {
  const argv = [
    "/usr/bin/find",
    "/etc/systemd/system",
    "-maxdepth",
    "2",
    "-name",
    "*.conf",
  ];
  // find goes on after a folder that it may not read, and ours are readable.
  const { stdout } = await host.exec(argv, { reads: true });
  return new Set(stdout.split("\n"));
}
