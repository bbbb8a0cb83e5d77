/** Compares the cluster and the files on its nodes with the stack's state, for `explain --check`. */
import { observe } from "../../pacemaker/cib/cibReader";
import type { MissingFiles } from "../../mail/diagnosis/outdatedNodes";
import type { DeclaredDifferences } from "../../mail/comparison/model/sync";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { collectDeclaredDifferences } from "../perNode";
import type { StackQueries } from "../stackQueries";
import { readClusterResources } from "../stackState";
import { detectDrift, findMissingFiles } from "../status/drift";
import type { CheckSubject } from "./check";

/** What the stack's state adds to a check. */
export interface StackComparison extends Pick<CheckSubject, "missing" | "unread"> {
  readonly missingFiles?: readonly MissingFiles[];
  readonly declared?: DeclaredDifferences;
}

/**
 * Begins to compare the files, which takes longest and asks every host. Call the returned function once the cluster has
 * been inspected, so that the CIB is read from the side that counts.
 */
export function beginComparison(session: ClusterSession, stack: StackQueries): () => Promise<StackComparison> {
  const { deployment } = session;
  const reading = readClusterResources(stack, session);
  const comparingFiles = reading.then(({ found }) => findMissingFiles(deployment, found));
  // The caller may never ask for the result.
  comparingFiles.catch(() => undefined);
  return async () => {
    const { found, problem } = await reading;
    if (problem !== undefined) return { missing: [], unread: [`the stack's state could not be read: ${problem}`] };
    // The resources and the simulation of a failure share this read, and each reports its error.
    observe(session).catch(() => undefined);
    const [drift, missingFiles] = await Promise.all([detectDrift(deployment, found), comparingFiles]);
    return {
      missingFiles,
      declared: collectDeclaredDifferences(found),
      missing: drift.filter(({ isGone }) => isGone).map(({ resourceId }) => resourceId),
      unread: drift.flatMap((one) => (one.problem ? `${one.resourceId} could not be compared: ${one.problem}` : [])),
    };
  };
}
