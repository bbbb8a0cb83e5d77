/** Stages a change, and fails over to another node if the chosen node cannot do it. */
import { PacemakerError } from "../../common/errors";
import type { PcsCommand } from "../pcs/commands";
import { isNodeLostError, deprioritizeNode } from "../nodes/nodeSet";
import { observe, type ClusterReader } from "../cib/cibReader";
import type { Observation } from "../cib/observation";
import { stageOnNode } from "./stageOnNode";
import type { StagingResult } from "./stagingOutput";
import type { ClusterWriter } from "./writer";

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
