/** Runs a command of `pulumi-pacemaker` in this process, against a generated cluster. */
import { findConnection } from "../../provider/src/commands/connection";
import { run } from "../../provider/src/commands/run";
import { clusterOf } from "../../provider/src/cluster/nodes/nodeSet";
import { generateCluster } from "./cluster";
import { generatedNodes } from "./nodes";
import { nodeNames } from "./services";

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
  /** User and system time of all threads, without the generation of the cluster. */
  readonly cpuSeconds: number;
}

/**
 * @param size the number of primitives
 * @param serial must differ between the runs of a process: it keeps one run from using what another has read
 */
export async function runOnGenerated(
  words: readonly string[],
  size: number,
  serial: number,
): Promise<CommandResult> {
  const hosts = nodeNames.map((node) => `${node}.run-${serial}.invalid`);
  const cluster = generateCluster(size, serial);
  clusterOf(
    await findConnection({ host: hosts }),
    generatedNodes(cluster, hosts),
  );
  const stdout: string[] = [];
  const stderr: string[] = [];
  const before = process.cpuUsage();
  const code = await run(
    [...words, ...hosts.flatMap((host) => ["--host", host])],
    { out: (text) => stdout.push(text), err: (text) => stderr.push(text) },
  );
  const { user, system } = process.cpuUsage(before);
  return {
    code,
    stdout: stdout.join(""),
    stderr: stderr.join(""),
    cpuSeconds: (user + system) / 1e6,
  };
}
