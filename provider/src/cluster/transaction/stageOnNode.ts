/** Runs the staging script of stage.ts on a node, with the node's pcs runner. */
import { randomBytes } from "node:crypto";
import { isFencingDevice, type Cib } from "../../model/cib";
import { toStonithCommand, type PcsCommand } from "../../pcs/commands";
import { withNodeFailover, type ClusterNode } from "../nodes/nodeSet";
import { parseStagingOutput, buildStagingScript, buildWarmUpScript, type StagingResult } from "./stage";
import type { ClusterSession } from "../../session/clusterSession";
import type { Observation } from "../cibReader";

/**
 * How long to wait for the pcs runner to start. After this timeout, the runner continues to start in the background.
 */
const warmUpTimeoutSeconds = 10;

/**
 * Starts the pcs runner (runner.py) on the node in advance, once for each session. Its startup is most of the cost of the
 * first staging. A failure is ignored, because staging runs into it again and reports it.
 */
export function warmUpPcsRunner(session: ClusterSession): Promise<void> {
  return session.transactions.warmUpOnce(() => startPcsRunner(session).catch(() => undefined));
}

async function startPcsRunner(session: ClusterSession): Promise<void> {
  const member = await withNodeFailover(session, (chosen) => Promise.resolve(chosen));
  const boundary = `warm-${randomBytes(12).toString("hex")}`;
  await session.deployment.pcsRunner.lock.run(member.host.label, () =>
    member.host.exec(["/bin/sh", "-s"], {
      stdin: buildWarmUpScript(boundary, session.deployment.pcsRunner.id, member.host),
      timeoutSeconds: warmUpTimeoutSeconds,
      reads: true,
    }),
  );
}

/** Applies pcs commands to a copy of the observed CIB on the node. The live cluster is not changed. */
export async function stage(
  session: ClusterSession,
  { member, cib }: Observation,
  commands: readonly PcsCommand[],
): Promise<StagingResult> {
  return runStagingScript(session, member, cib.text, withStonithCommands(cib, commands), false);
}

/** Like `stage`, but also simulates the cluster's actions with and without the commands. */
export async function stageAndSimulate(
  session: ClusterSession,
  { member, cib, fullXml: whole }: Observation,
  commands: readonly PcsCommand[],
): Promise<StagingResult> {
  return runStagingScript(session, member, whole, withStonithCommands(cib, commands), true);
}

/** Rewrites `pcs resource` commands that refer to fencing devices as `pcs stonith` commands. */
function withStonithCommands(cib: Cib, commands: readonly PcsCommand[]): PcsCommand[] {
  return commands.map((command) => toStonithCommand(command, (id) => isFencingDevice(cib.primitives.get(id))));
}

/** Runs the staging script on a node and parses its output. Only one script at a time uses a node's pcs runner. */
async function runStagingScript(
  session: ClusterSession,
  member: ClusterNode,
  cibXml: string,
  commands: readonly PcsCommand[],
  shouldSimulate: boolean,
): Promise<StagingResult> {
  const boundary = `stage-${randomBytes(12).toString("hex")}`;
  const result = await session.deployment.pcsRunner.lock.run(member.host.label, () =>
    member.host.exec(["/bin/sh", "-s"], {
      stdin: buildStagingScript(
        cibXml,
        commands,
        boundary,
        session.deployment.pcsRunner.id,
        shouldSimulate,
        member.host,
      ),
      timeoutSeconds: 40 + 2 * commands.length,
      reads: true,
    }),
  );
  return parseStagingOutput(
    result.stdout + result.stderr,
    commands,
    boundary,
    member.node,
    cibXml.includes("<primitive "),
    member.host,
  );
}
