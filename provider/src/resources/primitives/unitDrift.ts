/** Finds how the nodes differ from a SystemdResource. The resource's next update repairs that. */
import { findEnabledUnits } from "../../cluster/systemd/enabledUnits";
import type { ClusterStatus } from "../../model/status";
import type { ClusterSession } from "../../session/clusterSession";
import { readCrashReport, type ServiceState } from "./crashReport";

export async function readUnitDrift(
  session: ClusterSession,
  status: ClusterStatus,
  state: ServiceState & { readonly registeredUnit: string },
): Promise<ServiceState["drift"]> {
  const [files, enabled] = await Promise.all([
    readCrashReport(session, state),
    findEnabledUnits(session, status, state.registeredUnit),
  ]);
  // If the drop-in could not be read, what the state says about it still holds.
  const drift = { ...(state.reportCrashes && { ...state, ...files }.drift) };
  for (const [node, units] of enabled) {
    drift[node] = { ...drift[node], ...Object.fromEntries(units.map((unit) => [unit, "is enabled"])) };
    for (const unit of units)
      session.reporter.warn(
        state.resourceId,
        `${unit} is enabled on ${node}, so systemd would start it at boot, outside the cluster's control. "pulumi up" disables it.`,
      );
  }
  return Object.keys(drift).length > 0 ? drift : undefined;
}
