/** Runs a Python program on a node, as root if the login may. */
import type { ClusterNode } from "./clusterNode";
import { asPacemakerError, parseToolOutput, type NodeClient } from "./nodeSet";
import { findPythonForSudo, pythonCommand } from "../../common/python";
import { printable, withPrintable } from "../../common/toolOutput";

export interface NodeProgram {
  /** What the program is called in an error. */
  readonly name: string;
  readonly source: string;
  readonly timeoutSeconds: number;
  /** The names of the fields in its JSON output that may be shown to the user. */
  readonly shownFields: readonly string[];
  /** Whether it changes the node, so that the outcome is unknown if the connection is lost. */
  readonly changes?: boolean;
}

/** Returns the program's JSON output, or why it could not be run. Never throws. */
export async function runNodeProgram<Output>(
  session: NodeClient,
  clusterNode: ClusterNode,
  { name, source, timeoutSeconds, shownFields, changes = false }: NodeProgram,
): Promise<{ readonly output: Output } | { readonly error: string }> {
  try {
    const asRoot = await findSudoCommand(session, clusterNode);
    const { code, stdout, stderr } = await clusterNode.host.exec(asRoot ?? pythonCommand("-"), {
      stdin: source,
      rights: asRoot ? "root" : "none",
      reads: !changes,
      timeoutSeconds,
    });
    if (code !== 0) return { error: printable(clusterNode.host, stderr).split("\n").at(-1) || `exit code ${code}` };
    const parse = (text: string): Output => withPrintable(clusterNode.host, JSON.parse(text) as Output, shownFields);
    return { output: parseToolOutput(clusterNode, name, stdout, parse) };
  } catch (error) {
    return { error: asPacemakerError(error).message };
  }
}

/**
 * Returns the Python command that a user other than root may run by sudo without a password, if there is one. The rules
 * are listed instead of tried, because sudo reports each refused command to root by mail.
 */
async function findSudoCommand({ connection }: NodeClient, { host }: ClusterNode): Promise<string[] | undefined> {
  if ((connection.user ?? "root") === "root" || connection.sudo === false) return undefined;
  const stdin = `python=$(\n${findPythonForSudo}\n)
COLUMNS=10000 sudo -n -l | grep -Eq "NOPASSWD:(.*,)? (ALL|$python( -I -)?)(,|\\$)" && echo "$python"\n`;
  const { code, stdout } = await host.exec(["/bin/sh", "-s"], { stdin, reads: true });
  return code === 0 ? [stdout.trim(), "-I", "-"] : undefined;
}
