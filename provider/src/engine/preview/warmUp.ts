/** Starts slow work in the background early in a preview, so that later checks take less time. */
import { connectToAllHosts } from "../../pacemaker/nodes/nodeSet";
import { PreviewState } from "./previewState";
import { startBaselineSimulation } from "./shadow/cluster";
import { warmUpPcsRunner } from "../../pacemaker/transaction/stageOnNode";
import type { ClusterSession } from "../session/clusterSession";

/** Opens the connections to all nodes in parallel, because the checks of a new resource will query every node. */
export function warmUpConnections(session: ClusterSession): void {
  if (!session.stateOf(PreviewState).claimWarmUp("connections")) return;
  void Promise.all(connectToAllHosts(session));
}

/** Prepares the dry run that follows once Pulumi has checked all resources. */
export function warmUpDryRun(session: ClusterSession): void {
  if (!session.stateOf(PreviewState).claimWarmUp("dry run")) return;
  // Errors are ignored here. The dry run meets the same errors and reports them.
  void warmUpPcsRunner(session);
  startBaselineSimulation(session).catch(() => undefined);
}
