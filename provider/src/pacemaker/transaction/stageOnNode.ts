/**
 * Runs the staging script of stage.ts with a node's pcs runner, and fails over to another node if that cannot do it.
 */
import { randomBytes } from "node:crypto";
import { isFencingDevice } from "../model/cib";
import { toStonithCommand, type PcsCommand } from "../pcs/commands";
import { withNodeFailover, isNodeLostError, deprioritizeNode } from "../nodes/nodeSet";
import { observe, type Observation, type ClusterReader } from "../cib/cibReader";
import { buildStagingScript, buildWarmUpScript, parseStagingOutput, type StagingResult } from "./stage";
import type { ClusterWriter } from "./writer";
import { PacemakerError } from "../../common/errors";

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

/** A staging result, with the observation that it is based on. */
export interface StagingAttempt {
  readonly observation: Observation;
  readonly staged: StagingResult;
}

/**
 * Observes the cluster, plans the commands and stages them. If the node is lost or cannot stage, for example because
 * its disk is full, all three steps are repeated on another node.
 *
 * @param observeFirst reads the cluster for the first attempt. Later attempts use `observe`.
 * @param planCommands returns the commands to stage. Its errors are passed on unchanged.
 * @returns undefined if there are no commands
 * @throws PacemakerError if no node can stage the change. Nothing was changed in that case.
 */
export async function stageOnAnyNode(
  session: ClusterWriter,
  observeFirst: (session: ClusterReader) => Promise<Observation>,
  planCommands: (observation: Observation) => readonly PcsCommand[],
): Promise<StagingAttempt | undefined> {
  const failures: PacemakerError[] = [];
  let observation = await observeFirst(session);
  for (;;) {
    const commands = planCommands(observation);
    if (commands.length === 0) return undefined;
    try {
      const staged = await stageOnNode(session, observation, commands);
      if (!("isNodeFault" in staged)) return { observation, staged };
      failures.push(staged.error);
    } catch (error) {
      if (!isNodeLostError(error)) throw error;
      failures.push(error as PacemakerError);
    }
    if (failures.length >= session.connection.hosts.length) throw combineFailures(failures);
    // Staging only changes a copy of the CIB, so it is safe to start again on another node.
    deprioritizeNode(session, observation.clusterNode);
    observation = await observe(session);
  }
}

/** Combines the failures of all attempts into one error. Duplicates, from a node that was tried twice, are dropped. */
function combineFailures(failures: readonly PacemakerError[]): PacemakerError {
  const [first, ...others] = [...new Map(failures.map((failure) => [failure.message, failure])).values()];
  if (others.length === 0) return first!;
  return new PacemakerError(
    first!.kind,
    `none of the nodes could prepare the change:\n${[first!, ...others].map(({ message }) => `- ${message}`).join("\n")}`,
    first!.host,
  );
}
