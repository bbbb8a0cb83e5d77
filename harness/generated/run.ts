/** Runs a command of `pulumi-pacemaker` in this process, against a generated cluster. */
import { run } from "../../provider/src/cli/run";
import { generateCluster } from "./cluster";
import { generatedNodes } from "./nodes";
import { nodeNames } from "./services";
import { createPool } from "../../provider/src/ssh/pool";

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
export async function runOnGenerated(words: readonly string[], size: number, serial: number): Promise<CommandResult> {
  const hosts = nodeNames.map((node) => `${node}.run-${serial}.invalid`);
  const cluster = generateCluster(size, serial);
  // `run` creates a deployment of its own on this pool.
  const pool = { ...createPool(), openHost: generatedNodes(cluster, hosts) };
  const stdout: string[] = [];
  const stderr: string[] = [];
  const before = process.cpuUsage();
  const code = await run(
    [...words, ...hosts.flatMap((host) => ["--host", host])],
    { out: (text) => stdout.push(text), err: (text) => stderr.push(text) },
    pool,
  );
  const { user, system } = process.cpuUsage(before);
  return { code, stdout: stdout.join(""), stderr: stderr.join(""), cpuSeconds: (user + system) / 1e6 };
}
