/** Builds and runs every call of crm_simulate, which runs Pacemaker's scheduler without changing the cluster. */
import type { ExecOptions } from "../../ssh/exec";
import type { ClusterNode } from "../nodes/clusterNode";
import { runClusterCommand } from "../nodes/nodeSet";

export const crmSimulatePath = "/usr/sbin/crm_simulate";

export interface SimulateOptions {
  /** Whether to also act out the transition, instead of only computing it. That is slow for hundreds of resources. */
  readonly execute?: boolean;
  /** Whether to print the score of each node for each resource. */
  readonly showScores?: boolean;
}

const simulateFlags = ({ execute, showScores }: SimulateOptions): string[] => [
  execute ? "--simulate" : "--run",
  ...(showScores ? ["--show-scores"] : []),
];

/**
 * Runs crm_simulate on a node, and returns its XML output.
 *
 * @param cibXml a complete CIB with its status section, or undefined for the live CIB
 */
export function simulate(
  node: ClusterNode,
  cibXml: string | undefined,
  { rights, ...options }: SimulateOptions & Pick<ExecOptions, "rights"> = {},
): Promise<string> {
  const source = cibXml === undefined ? "--live-check" : "--xml-pipe";
  return runClusterCommand(node, [crmSimulatePath, source, ...simulateFlags(options), "--output-as=xml"], {
    ...(cibXml !== undefined && { stdin: cibXml }),
    ...(rights && { rights }),
  });
}

interface ScriptOptions extends SimulateOptions {
  /** The command's name or path. By default it is looked up in the script's PATH. */
  readonly program?: string;
  /** The file to which the transition graph is written. */
  readonly saveGraph?: string;
  /** The file to which the resulting CIB is written. No XML report is printed then. */
  readonly saveOutput?: string;
}

/** Returns the same call as a command for a shell script. The file names are shell words, which the caller has quoted. */
export function simulateCommand(
  cibFile: string,
  { program = "crm_simulate", saveGraph, saveOutput, ...options }: ScriptOptions = {},
): string {
  return [
    program,
    "--xml-file",
    cibFile,
    ...simulateFlags(options),
    ...(saveGraph === undefined ? [] : ["--save-graph", saveGraph]),
    ...(saveOutput === undefined ? ["--output-as=xml"] : ["--save-output", saveOutput]),
  ].join(" ");
}
