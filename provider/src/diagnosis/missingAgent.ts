/** Detects software that is missing on a node. The probe reports it, but crm_mon lists no failure for it. */
import { joinWithAnd, pcsCommandFor } from "./causes/evidence";
import type { ClusterInspection } from "./inspectCluster";
import { pastOperationsOf } from "./operationHistory";
import { commandRemedy, type Diagnostic } from "./diagnostic";

/** OCF_ERR_INSTALLED: the agent, or the software that it manages, is not installed. */
const notInstalledExitCode = 5;

/**
 * Diagnoses the nodes on which the last operation of the resource was a probe that returned "not installed".
 *
 * @param nodes The nodes to consider. Defaults to all.
 */
export function diagnoseNotInstalled(
  inspection: ClusterInspection,
  id: string,
  nodes?: readonly string[],
): Diagnostic | undefined {
  const operations = pastOperationsOf(inspection, [id]);
  const affected = operations
    .filter(
      ({ node, task, interval, exitCode }, index) =>
        task === "monitor" &&
        interval === 0 &&
        exitCode === notInstalledExitCode &&
        (nodes?.includes(node) ?? true) &&
        // A later operation on the node means that the software may have been installed since.
        operations.findLastIndex((operation) => operation.node === node) === index,
    )
    .map(({ node }) => node)
    .sort();
  if (affected.length === 0) return undefined;
  return {
    code: "not-installed",
    subject: id,
    nodes: affected,
    text:
      `${id} needs something that is missing on ${joinWithAnd(affected)} (not installed, exit code 5); install it, ` +
      `then have Pacemaker probe the resource again`,
    remedy: commandRemedy(`${pcsCommandFor(inspection.evidence.placement, id)} refresh ${id}`, ""),
  };
}
