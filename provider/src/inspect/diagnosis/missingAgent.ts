/** Detects software that is missing on a node. The probe reports it, but crm_mon lists no failure for it. */
import { isPackageAgent } from "../../pacemaker/model/healthCheck";
import { nodesWithoutAgent } from "../../pacemaker/model/history";
import { joinWithAnd } from "./causes/evidence";
import type { ClusterInspection } from "./inspectCluster";
import { pastOperationsOf } from "./operationHistory";
import { inlineRemedy, type Diagnostic } from "./diagnostic";
import { clearHistoryRemedy } from "./causes/clearHistory";

/** The remedy for a node that lacks an agent of this package. The installation has Pacemaker probe the resource again. */
export const installAgentsRemedy = inlineRemedy(
  ["pulumi up --refresh"],
  (command) => `: list the node in connection.hosts, and run ${command}`,
);

/**
 * Diagnoses the nodes that lack the resource's agent, or its software.
 *
 * @param nodes The nodes to consider. Defaults to all.
 */
export function diagnoseNotInstalled(
  inspection: ClusterInspection,
  id: string,
  nodes?: readonly string[],
): Diagnostic | undefined {
  const affected = nodesWithoutAgent(pastOperationsOf(inspection, [id]), id).filter(
    (node) => nodes?.includes(node) ?? true,
  );
  if (affected.length === 0) return undefined;
  const common = { code: "not-installed", subject: id, nodes: affected } as const;
  const primitive = inspection.cib.primitives.get(id);
  if (primitive && isPackageAgent(primitive))
    return {
      ...common,
      text: `the agent of ${id} is missing on ${joinWithAnd(affected)}`,
      remedy: installAgentsRemedy,
    };
  return {
    ...common,
    text:
      `${id} needs something that is missing on ${joinWithAnd(affected)} (not installed, exit code 5); install it, ` +
      `then have Pacemaker probe the resource again`,
    remedy: clearHistoryRemedy(inspection.evidence.placement, "refresh", id, ""),
  };
}
