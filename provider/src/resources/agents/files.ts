/** The files of this package's OCF agents, as they are installed on the nodes. */
import { ofAnyDistribution } from "../../common/distributions";
import { readNodeScript } from "../../common/nodeScripts";
import { findPython } from "../../common/python";
import { quoteArgv } from "../../common/quote";
import { contentDigest, type DesiredFile } from "../../pacemaker/model/files";
import { ocfProviderName } from "../../pacemaker/model/healthCheck";
import { stackAgentId } from "../../pacemaker/model/stackAgents";
import { programOf } from "../../node/program";

const agentFolder = `/usr/lib/ocf/resource.d/${ocfProviderName}`;
const libraryFolder = `/usr/lib/ocf/lib/${ocfProviderName}`;
export const agentFolders = [agentFolder, libraryFolder];

/** The resource ids of a stack's health check and of its Postfix. The other agents are named after the latter. */
export type AgentIds = Readonly<Record<"check" | "service", string>>;

/** Each stack has its own files, so that stacks can be upgraded and destroyed independently. This returns their id. */
export function agentFilesId({ check, service }: AgentIds): string {
  const prefix = service.replace(/(?<=.)_service$/, "");
  return `${prefix}${check === `${prefix}_check` ? "" : `-${check}`}_agents`;
}

/** The Python package is one file, so one rename replaces it. */
export const packagePath = (ids: AgentIds): string => `${libraryFolder}/${agentFilesId(ids)}.py`;
export const graceCheckPath = (ids: AgentIds): string => `${libraryFolder}/${agentFilesId(ids)}.grace.sh`;
export const launcherPath = (id: string): string => `${agentFolder}/${id}`;
export const isLauncher = (path: string): boolean => path.startsWith(`${agentFolder}/`);

/** Returns the package that the text of a launcher names. A launcher of release 0.3.0 or earlier names none. */
export const packageOfLauncher = (text = ""): string | undefined => /^package=(.*)$/m.exec(text)?.[1];

/** Returns the folder in which release 0.3.0 and earlier kept the modules of a launcher. */
export const formerLibraryOf = (launcher: string): string => launcher.replace(agentFolder, libraryFolder);

const packageVariable = (program: "nft" | "ss"): string =>
  `${program}_package="${ofAnyDistribution(({ packages }) => packages[program]).join(" or ")}"\n`;

const sources = {
  package: (): string => programOf("agent"),
  graceCheck: (): string => packageVariable("nft") + packageVariable("ss") + readNodeScript(__dirname, "graceCheck.sh"),
  launcher: (): string =>
    `find_python() { ${findPython}; }\n${readNodeScript(__dirname, "metadata.sh")}${readNodeScript(__dirname, "launcher.sh")}`,
};

/** Returns the placeholder that Pulumi's state holds instead of a file's code: its name in `sources`, and a SHA-256. */
function reference(source: keyof typeof sources, head = ""): string {
  return `${head}<pulumi-pacemaker ${source} ${contentDigest(head + sources[source]())}>`;
}

/** Resolves a `reference`. The digest is kept, because a refresh may read the state of another release. */
export function withSource<File extends Pick<DesiredFile, "path" | "content">>(file: File): File & { digest?: string } {
  const isOurs = agentFolders.some((folder) => file.path.startsWith(`${folder}/`));
  const [, head, source, digest] =
    (isOurs && /^(.*)<pulumi-pacemaker (package|graceCheck|launcher) (\w{64})>$/s.exec(file.content)) || [];
  return digest === undefined ? file : { ...file, content: head + sources[source as keyof typeof sources](), digest };
}

/** What tasks/drain.py needs to know of its stack. */
export interface DrainSettings {
  readonly instance: string;
  /** The unit of a drain, and the beginning of the script that starts it. */
  readonly drain: string;
  readonly preamble: string;
  /** The ids of the resources of whose units a drain runs a copy, in start order. */
  readonly services: readonly string[];
  /** The ids of all resources that the stack itself starts before Postfix. */
  readonly known: readonly string[];
  /** The patterns of the agents that provide no files, and of those that configure only the network. */
  readonly fileless: string;
  readonly network: string;
}

/**
 * Returns the input `files` for the agents of a stack. It always has all five launchers, because Pulumi updates the files
 * before it stops an agent that has left the program.
 */
export function agentFiles(
  ids: AgentIds,
  { hasGrace = false, drain }: { hasGrace?: boolean; drain?: DrainSettings | undefined } = {},
): Record<string, { content: string; mode: string }> {
  const launchers = (["check", "grace", "noreset", "drain", "gate"] as const).map((task) => {
    const settings = task === "drain" && drain ? `export DRAIN_SETTINGS=${quoteArgv([JSON.stringify(drain)])}\n` : "";
    const content = reference(
      "launcher",
      `#!/bin/sh\npackage=${quoteArgv([packagePath(ids)])}\ntask=${task}\n${settings}`,
    );
    return [
      launcherPath(task === "check" ? ids.check : stackAgentId(ids.service, task)),
      { content, mode: "0755" },
    ] as const;
  });
  return {
    [packagePath(ids)]: { content: reference("package"), mode: "0644" },
    ...(hasGrace && { [graceCheckPath(ids)]: { content: reference("graceCheck"), mode: "0644" } }),
    ...Object.fromEntries(launchers),
  };
}

/**
 * Returns the command that makes Pacemaker probe resources again on a node that has just received their agent. If the
 * node joined the cluster without the agent, Pacemaker has recorded it as not installed. The command does nothing for a
 * resource that does not exist yet.
 */
export function reprobeCommand(ids: readonly string[]): string[] {
  // Debian installs no crm_node on a remote node, which then has its full or its short host name.
  // --force makes crm_resource delete a clone's operation history only once. `clearHistory` in pacemaker/cib/cleanUp.ts says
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
