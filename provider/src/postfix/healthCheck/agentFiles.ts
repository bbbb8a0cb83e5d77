/** The files of a health check's OCF agent, as they are installed on the nodes. */
import { posix } from "node:path";
import { agentProvider } from "../../model/healthCheck";
import { runPython } from "../../common/python";
import { shipped } from "../../common/nodeScripts";

const libraries = `/usr/lib/ocf/lib/${agentProvider}`;
const modules = ["__main__.py", "cluster.py", "probe.py"];

export interface AgentFiles {
  readonly folders: string[];
  readonly files: Record<string, { content: string; mode: string }>;
}

/** Each check has its own copy, so that stacks can be upgraded and destroyed independently. */
export function agentFiles(check: string): AgentFiles {
  const agent = `/usr/lib/ocf/resource.d/${agentProvider}/${check}`;
  const library = `${libraries}/${check}`;
  const launcher = [
    "#!/bin/sh",
    "# The agent is named after its check. -B keeps Python from writing byte code into the folder.",
    'check="${0##*/}"',
    `exec ${runPython} -B "${libraries}/$check" "$check" "$@"\n`,
  ].join("\n");
  return {
    folders: [posix.dirname(agent), libraries, library],
    files: {
      ...Object.fromEntries(
        modules.map((name) => [
          `${library}/${name}`,
          { content: shipped(__dirname, name), mode: "0644" },
        ]),
      ),
      [agent]: { content: launcher, mode: "0755" },
    },
  };
}

/**
 * The command that has Pacemaker probe the check again on a node that has just got the agent. If the node joined the cluster
 * without it, Pacemaker has recorded it as not installed there. The command does nothing before the check exists.
 */
export function probeAgain(check: string): string[] {
  const script = `node=$(crm_node --name) && crm_resource --refresh --resource "$1" --node "$node"; exit 0`;
  return ["/bin/sh", "-c", script, "the probe of the health check", check];
}
