/** Runs several commands that only read on a node, all in one remote command. */
import { PacemakerError } from "../../../common/errors";
import { readNodeScript } from "../../../common/nodeScripts";
import { pythonCommand } from "../../../common/python";
import { scaleLimit, type TimeoutScale } from "../../../common/timeoutFactor";
import { quoteOutput } from "../../../common/toolOutput";
import { findNodeByName, parseToolOutput, type NodeClient } from "../../../pacemaker/nodes/nodeSet";
import type { ExecResult } from "../../../ssh/exec";

/** How long each command of batch.py may take. */
const jobTimeoutSeconds = 20;

/** The timeout of a whole script on one node. */
const inspectionTimeoutSeconds = 45;

/** The commands that batch.py runs on the node, by job name. */
export type Jobs = Readonly<Record<string, { readonly argv: readonly string[]; readonly stdin?: string }>>;

/** The results of the commands that batch.py ran, by job name. */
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

/** Returns the Python script that runs the jobs. */
export function buildJobsScript(jobs: Jobs, scale: TimeoutScale = {}): string {
  // Encoding the jobs as JSON twice yields a string literal that is also valid in Python.
  return `import json\njobs = json.loads(${JSON.stringify(JSON.stringify(jobs))})\nseconds = ${scaleLimit(scale, jobTimeoutSeconds)}\n${readNodeScript(__dirname, "batch.py")}`;
}

export function runJobs<Result>(
  session: NodeClient,
  node: string,
  jobs: Jobs,
  parse: (results: JobResults) => Result,
): Promise<Result> {
  const script = buildJobsScript(jobs, session.connection);
  return runScript(session, node, script, (text) => parse(JSON.parse(text) as JobResults));
}

/** Runs a Python script that only reads on a node, as the login user. */
export async function runScript<Result>(
  session: NodeClient,
  node: string,
  stdin: string,
  parse: (text: string) => Result,
): Promise<Result> {
  const clusterNode = await findNodeByName(session, node);
  if (!clusterNode)
    throw new PacemakerError(
      "connect",
      `${node} cannot be reached through any host in connection.hosts. Add its address, or check that it accepts SSH connections.`,
    );
  const { code, stdout, stderr } = await clusterNode.host.exec(pythonCommand("-"), {
    reads: true,
    stdin,
    timeoutSeconds: inspectionTimeoutSeconds,
  });
  if (code !== 0)
    throw new PacemakerError(
      "cluster",
      `${node} could not be queried for its units, addresses and files, exit code ${code}:\n${quoteOutput(clusterNode.host, stderr)}`,
      clusterNode.host.address,
    );
  return parseToolOutput(clusterNode, "the inspection script", stdout, parse);
}
