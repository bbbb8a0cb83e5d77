/** The files of a health check's OCF agent, as they are installed on the nodes. */
import { posix } from "node:path";
import { ocfProviderName } from "../../model/healthCheck";
import { onFailShellFunction } from "../../pcs/onFail";
import { runPython } from "../../common/python";
import { instanceShellFunctions } from "../instance";
import { intakeModules } from "../intake";
import { readModules } from "../trial/modules";

const libraryRoot = `/usr/lib/ocf/lib/${ocfProviderName}`;
const agentModules = ["cluster", "companions", "memory", "recovery", "probe", "monitor", "__main__"];

export interface AgentFiles {
  readonly folders: string[];
  readonly files: Record<string, { content: string; mode: string }>;
}

/**
 * Returns the directories and files of the resource agent for the health check with the id `checkId`. Each health check
 * has its own copy, so that stacks can be upgraded and destroyed independently.
 */
export function healthCheckAgentFiles(checkId: string): AgentFiles {
  const agentPath = `/usr/lib/ocf/resource.d/${ocfProviderName}/${checkId}`;
  const libraryFolder = `${libraryRoot}/${checkId}`;
  const launcher = [
    "#!/bin/sh",
    "# The agent is named after its check. -B keeps Python from writing byte code into the folder.",
    'check="${0##*/}"',
    `exec ${runPython} -B "${libraryRoot}/$check" "$check" "$@"\n`,
  ].join("\n");
  const modules = [...intakeModules(), ...readModules(__dirname, agentModules)];
  return {
    folders: [posix.dirname(agentPath), libraryRoot, libraryFolder],
    files: {
      ...Object.fromEntries(
        modules.map(([name, content]) => [`${libraryFolder}/${name}.py`, { content, mode: "0644" }]),
      ),
      [`${libraryFolder}/instance.sh`]: { content: `${instanceShellFunctions}\n`, mode: "0644" },
      [`${libraryFolder}/onFail.sh`]: { content: onFailShellFunction(), mode: "0644" },
      [agentPath]: { content: launcher, mode: "0755" },
    },
  };
}

/**
 * Returns the command that makes Pacemaker probe the health check again on a node that has just received the agent. If
 * the node joined the cluster without the agent, Pacemaker has recorded it as not installed. The command does nothing
 * if the health check resource does not exist yet.
 */
export function reprobeHealthCheckCommand(checkId: string): string[] {
  const script = `node=$(crm_node --name) && crm_resource --refresh --resource "$1" --node "$node"; exit 0`;
  return ["/bin/sh", "-c", script, "the probe of the health check", checkId];
}
