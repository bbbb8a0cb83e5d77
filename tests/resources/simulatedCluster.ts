/** A cluster in memory whose simulation schedules nothing. */
import { newCluster } from "./fakeSsh";

export function simulatedCluster() {
  const { cluster, connection } = newCluster();
  const asked: string[] = [];
  for (const node of cluster.nodes)
    node.answer = async (argv, { stdin = "" } = {}) => {
      if (argv[0] === "/bin/sh") asked.push(String(stdin));
      const [boundary] = /shadow-[0-9a-f]{24}/.exec(String(stdin)) ?? [];
      if (boundary === undefined) return undefined;
      const { stdout } = await cluster.run(node, ["/usr/sbin/crm_mon"]);
      const sections = [`cib 0\n${cluster.cib()}`, `mon 0\n${stdout}`, "end 0"];
      return { code: 0, stderr: "", stdout: sections.map((text) => `${boundary} ${text}\n`).join("") };
    };
  return { cluster, connection, asked };
}
