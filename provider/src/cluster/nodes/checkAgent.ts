/** Whether the nodes have the agent of a health check as this version of the package installs it. */
import { createHash } from "node:crypto";
import { agentFiles } from "../../postfix/healthCheck/agentFiles";
import { reachEach, type Cluster } from "./members";

/** Returns the nodes where a file of the agent is missing or differs. Nodes that do not answer are left out. */
export async function nodesWithOtherAgent(
  cluster: Cluster,
  check: string,
): Promise<string[]> {
  const stdin = Object.entries(agentFiles(check).files)
    .map(([path, { content }]) => {
      const hash = createHash("sha256").update(content).digest("hex");
      return `${hash}  ${path}\n`;
    })
    .join("");
  const found = await Promise.all(
    reachEach(cluster).map(async (reaching) => {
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
