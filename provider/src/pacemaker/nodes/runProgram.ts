/** Calls the Python programs on a node. */
import type { ClusterNode } from "./clusterNode";
import { asPacemakerError, parseToolOutput, type NodeClient } from "./nodeSet";
import { findPythonForSudo, pythonCommand } from "../../common/python";
import { printable, withPrintable } from "../../common/toolOutput";
import { queryNodes } from "./onEach";
import { PacemakerError } from "../../common/errors";
import { sourceOf, type NodeProgram } from "../../node/program";
import type { ExecResult, Host } from "../../ssh/exec";

/** A program's reply, or why it could not be run. */
export type CallResult<Reply> = { readonly output: Reply } | { readonly error: string };

/**
 * Runs a program, and returns what it has printed.
 *
 * @param sudoCommand the result of `findSudoCommand`
 */
export function execProgram<Request extends object>(
  host: Host,
  program: NodeProgram<Request, unknown>,
  request: Request,
  sudoCommand?: readonly string[],
): Promise<ExecResult> {
  const { timeoutSeconds } = program;
  return host.exec(sudoCommand ?? pythonCommand("-"), {
    stdin: sourceOf(program, request, host),
    rights: program.needsRoot || sudoCommand ? "root" : "none",
    reads: !program.changes,
    timeoutSeconds: typeof timeoutSeconds === "number" ? timeoutSeconds : timeoutSeconds(request),
  });
}

/**
 * Returns a program's reply.
 *
 * @param failure returns the error to throw if the program fails
 */
export async function callNode<Request extends object, Reply>(
  clusterNode: ClusterNode,
  program: NodeProgram<Request, Reply>,
  request: Request,
  failure: (result: ExecResult) => Error,
  sudoCommand?: readonly string[],
): Promise<Reply> {
  const result = await execProgram(clusterNode.host, program, request, sudoCommand);
  if (result.code !== 0) throw failure(result);
  return parseToolOutput(clusterNode, program.name, result.stdout, (text) =>
    withPrintable(clusterNode.host, JSON.parse(text) as Reply, program.shownFields ?? []),
  );
}

/** Like `callNode`, but never throws, and runs the program as root if the login may. */
export async function tryCallNode<Request extends object, Reply>(
  session: NodeClient,
  clusterNode: ClusterNode,
  program: NodeProgram<Request, Reply>,
  request: Request,
): Promise<CallResult<Reply>> {
  const failure = ({ code, stderr }: ExecResult): Error =>
    new PacemakerError("cluster", printable(clusterNode.host, stderr).split("\n").at(-1) || `exit code ${code}`);
  try {
    const sudoCommand = await findSudoCommand(session, clusterNode);
    return { output: await callNode(clusterNode, program, request, failure, sudoCommand) };
  } catch (error) {
    return { error: asPacemakerError(error).message };
  }
}

/** Returns the replies by node. An unreachable node is omitted, and one on which the program fails has no reply. */
export function callNodes<Request extends object, Reply>(
  session: NodeClient,
  nodes: readonly string[],
  program: NodeProgram<Request, Reply>,
  request: Request,
): Promise<ReadonlyMap<string, NonNullable<Reply> | undefined>> {
  return queryNodes(session, nodes, async (clusterNode) => {
    const result = await tryCallNode(session, clusterNode, program, request);
    return ("output" in result ? result.output : undefined) ?? undefined;
  });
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
