/** Runs several commands that only read on a node, all in one remote command. */
import { PacemakerError } from "../../../common/errors";
import { scaleLimit } from "../../../common/timeoutFactor";
import { quoteOutput } from "../../../common/toolOutput";
import { findNodeByName, parseToolOutput, type NodeClient } from "../../../pacemaker/nodes/nodeSet";
import type { ExecResult } from "../../../ssh/exec";
import { callNode } from "../../../pacemaker/nodes/runProgram";
import type { NodeProgram } from "../../../node/program";
import type { ClusterNode } from "../../../pacemaker/nodes/clusterNode";

/** How long each command of base/batch.py may take. */
const jobTimeoutSeconds = 20;

/** The commands that base/batch.py runs on the node, by job name. */
export type Jobs = Readonly<Record<string, { readonly argv: readonly string[]; readonly stdin?: string }>>;

/** The results of the commands that base/batch.py ran, by job name. */
export type JobResults = Readonly<Record<string, ExecResult | undefined>>;

/** Creates one job for each item, named "PREFIX ITEM". */
export function jobsFor(items: readonly string[], prefix: string, createJob: (item: string) => Jobs[string]): Jobs {
  return Object.fromEntries(items.map((item) => [`${prefix} ${item}`, createJob(item)]));
}

/** Returns what a job has printed, or undefined if it has failed. */
export function outputOf(results: JobResults, name: string): string | undefined {
  const result = results[name];
  return result?.code === 0 ? result.stdout : undefined;
}

export const jobsProgram: NodeProgram<{ jobs: Jobs }, JobResults> = {
  name: "the inspection script",
  entry: "base.batch",
  argumentsOf: ({ jobs }, scale) => ({ jobs, seconds: scaleLimit(scale, jobTimeoutSeconds) }),
  timeoutSeconds: 45,
};

export async function runJobs<Result>(
  session: NodeClient,
  node: string,
  jobs: Jobs,
  parse: (results: JobResults) => Result,
): Promise<Result> {
  const { clusterNode, reply } = await inspectWith(session, node, jobsProgram, { jobs });
  return parseToolOutput(clusterNode, jobsProgram.name, "", () => parse(reply));
}

/** Runs a program that only reads on a node, as the login user. */
export async function inspectWith<Request extends object, Reply>(
  session: NodeClient,
  node: string,
  program: NodeProgram<Request, Reply>,
  request: Request,
): Promise<{ clusterNode: ClusterNode; reply: Reply }> {
  const clusterNode = await findNodeByName(session, node);
  if (!clusterNode)
    throw new PacemakerError(
      "connect",
      `${node} cannot be reached through any host in connection.hosts. Add its address, or check that it accepts SSH connections.`,
    );
  const failure = ({ code, stderr }: ExecResult): Error =>
    new PacemakerError(
      "cluster",
      `${node} could not be queried for its units, addresses and files, exit code ${code}:\n${quoteOutput(clusterNode.host, stderr)}`,
      clusterNode.host.address,
    );
  return { clusterNode, reply: await callNode(clusterNode, program, request, failure) };
}
