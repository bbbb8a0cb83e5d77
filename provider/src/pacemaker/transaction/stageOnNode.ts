/** Runs the staging script of stage.ts on a node, with the node's pcs runner. */
import { randomBytes } from "node:crypto";
import { isFencingDevice } from "../model/cib";
import { toStonithCommand, type PcsCommand } from "../pcs/commands";
import { withNodeFailover } from "../nodes/nodeSet";
import type { Observation } from "../cib/observation";
import { buildStagingScript, buildWarmUpScript } from "./stage";
import { parseStagingOutput, type StagingResult } from "./stagingOutput";
import type { ClusterWriter } from "./writer";

/**
 * How long to wait for the pcs runner to start. After this timeout, the runner continues to start in the background.
 */
const warmUpTimeoutSeconds = 10;

/**
 * Starts the pcs runner (runner.py) on the node in advance, once for each session. Its startup is most of the cost of the
 * first staging. A failure is ignored, because staging runs into it again and reports it.
 */
export function warmUpPcsRunner(session: ClusterWriter): Promise<void> {
  return session.transactions.warmUpOnce(() => startPcsRunner(session).catch(() => undefined));
}

async function startPcsRunner(session: ClusterWriter): Promise<void> {
  const clusterNode = await withNodeFailover(session, (chosen) => Promise.resolve(chosen));
  const boundary = `warm-${randomBytes(12).toString("hex")}`;
  await session.pcsRunner.lock.run(clusterNode.host.label, () =>
    clusterNode.host.exec(["/bin/sh", "-s"], {
      stdin: buildWarmUpScript(boundary, session.pcsRunner.id, clusterNode.host),
      timeoutSeconds: warmUpTimeoutSeconds,
      reads: true,
    }),
  );
}

/**
 * Applies pcs commands to a copy of the observed CIB on the node. The live cluster is not changed. Only one script at a
 * time uses a node's pcs runner. With `shouldSimulate`, crm_simulate also runs on the old and the new CIB.
 */
export async function stageOnNode(
  session: ClusterWriter,
  observation: Observation,
  planned: readonly PcsCommand[],
  { shouldSimulate = false }: { readonly shouldSimulate?: boolean } = {},
): Promise<StagingResult> {
  const { clusterNode, cib } = observation;
  const cibXml = shouldSimulate ? observation.fullXml : cib.text;
  const commands = planned.map((command) => toStonithCommand(command, (id) => isFencingDevice(cib.primitives.get(id))));
  const boundary = `stage-${randomBytes(12).toString("hex")}`;
  const result = await session.pcsRunner.lock.run(clusterNode.host.label, () =>
    clusterNode.host.exec(["/bin/sh", "-s"], {
      stdin: buildStagingScript(cibXml, commands, boundary, session.pcsRunner.id, shouldSimulate, clusterNode.host),
      timeoutSeconds: 40 + 2 * commands.length,
      reads: true,
    }),
  );
  return parseStagingOutput(
    result.stdout + result.stderr,
    commands,
    boundary,
    clusterNode.node,
    cibXml.includes("<primitive "),
    clusterNode.host,
  );
}
