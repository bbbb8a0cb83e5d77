/** The files of this package's OCF agents, as they are installed on the nodes. */
import { readNodeScript } from "../../common/nodeScripts";
import { findPython } from "../../common/python";
import { ocfProviderName } from "../../model/healthCheck";
import { instanceShellFunctions } from "../instance";
import { readModules, type PythonModule } from "../trial/modules";

const agentFolder = `/usr/lib/ocf/resource.d/${ocfProviderName}`;
const libraryRoot = `/usr/lib/ocf/lib/${ocfProviderName}`;

/** Returns the folder of the modules of the agent with this id. */
export const libraryFolderOf = (id: string): string => `${libraryRoot}/${id}`;

export const agentModule = (name: string): PythonModule => readModules(__dirname, [name])[0]!;

export interface AgentFiles {
  readonly folders: string[];
  readonly files: Record<string, { content: string; mode: string }>;
}

export interface AgentSources {
  /** The modules besides those of this folder. One of them is `__main__`. */
  readonly modules: readonly PythonModule[];
  /** Further files for the folder of the modules, by name. */
  readonly others?: Readonly<Record<string, string>>;
}

/**
 * Returns the directories and files of the agents of the resources with these ids, which share one library. Each stack
 * has its own copy, so that stacks can be upgraded and destroyed independently.
 */
export function agentFiles(ids: readonly [string, ...string[]], { modules, others }: AgentSources): AgentFiles {
  const libraryFolder = libraryFolderOf(ids[0]);
  const launcher = [
    "#!/bin/sh",
    "# The agent is named after its resource. -B keeps Python from writing byte code into the folder.",
    `library="${libraryFolder}"`,
    `find_python() { ${findPython}; }`,
    readNodeScript(__dirname, "launcher.sh"),
  ].join("\n");
  const allModules = [...["ocf", "cluster", "companions", "instance"].map(agentModule), ...modules];
  const library = {
    ...Object.fromEntries(allModules.map(([name, content]) => [`${name}.py`, content])),
    "instance.sh": `${instanceShellFunctions}\n`,
    ...others,
  };
  return {
    folders: [agentFolder, libraryRoot, libraryFolder],
    files: {
      ...Object.fromEntries(
        Object.entries(library).map(([name, content]) => [`${libraryFolder}/${name}`, { content, mode: "0644" }]),
      ),
      ...Object.fromEntries(ids.map((id) => [`${agentFolder}/${id}`, { content: launcher, mode: "0755" }])),
    },
  };
}

/**
 * Returns the command that makes Pacemaker probe resources again on a node that has just received their agent. If the
 * node joined the cluster without the agent, Pacemaker has recorded it as not installed. The command does nothing for a
 * resource that does not exist yet.
 */
export function reprobeCommand(ids: readonly string[]): string[] {
  // Debian installs no crm_node on a remote node, which then has its full or its short host name.
  // --force makes crm_resource delete a clone's operation history only once. `clearHistory` in cluster/cleanUp.ts says
  // why that matters.
  const script =
    `host=$(uname -n); for node in $(crm_node --name || printf '%s\\n' "$host" "\${host%%.*}" | uniq); do ` +
    `for id; do crm_resource --refresh --force --resource "$id" --node "$node"; done; done; exit 0`;
  return ["/bin/sh", "-c", script, "the probe of the agent", ...ids];
}

/** Returns the ids that a command of `reprobeCommand` names, and none for any other value. */
export function reprobedIds(command: unknown): string[] {
  const start = reprobeCommand([]);
  const isReprobe = Array.isArray(command) && start.every((word, index) => command[index] === word);
  return isReprobe ? (command as string[]).slice(start.length) : [];
}
