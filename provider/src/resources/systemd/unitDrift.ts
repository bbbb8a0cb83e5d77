/** Finds how the nodes differ from a SystemdResource. The resource's next update repairs that. */
import { findEnabledUnits } from "../../pacemaker/systemd/findUnit";
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { readCrashReport, type ServiceState } from "./crashReport/apply";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { inspectUnit, hasReplaced } from "../../pacemaker/systemd/inspect";
import { fullUnitName, type Unit } from "../../pacemaker/model/unit";

interface UnitState extends ServiceState {
  readonly registeredUnit: string;
  readonly followWrapper?: boolean | undefined;
}

export async function readUnitDrift(
  session: ClusterSession,
  status: ClusterStatus,
  state: UnitState,
): Promise<ServiceState["drift"]> {
  const [files, enabled, replaced] = await Promise.all([
    readCrashReport(session, state),
    findEnabledUnits(session, status, state.registeredUnit),
    findReplacements(session, status, state),
  ]);
  // If the drop-in could not be read, what the state says about it still holds.
  const drift = { ...(state.reportCrashes && { ...state, ...files }.drift) };
  for (const [node, unit] of replaced)
    if (unit.isEnabled) enabled.set(node, [...(enabled.get(node) ?? []), fullUnitName(unit.name)]);
  for (const [node, units] of enabled) {
    drift[node] = { ...drift[node], ...Object.fromEntries(units.map((unit) => [unit, "is enabled"])) };
    for (const unit of units)
      session.reporter.warn(
        state.resourceId,
        `${unit} is enabled on ${node}, so systemd would start it at boot, outside the cluster's control. "pulumi up" disables it.`,
      );
  }
  if (replaced.size > 0 && status.nodes.every(({ name, isRemote }) => isRemote || replaced.has(name))) {
    for (const node of replaced.keys())
      drift[node] = { ...drift[node], [fullUnitName(state.registeredUnit)]: `is replaced by ${state.unit}` };
    session.reporter.warn(
      state.resourceId,
      `${state.unit} is no longer a wrapper of ${state.registeredUnit} on any node. "pulumi up" restarts the service as ${state.unit}.`,
    );
  }
  return Object.keys(drift).length > 0 ? drift : undefined;
}

/** Returns the declared unit of each online node on which it has replaced the instance that Pacemaker runs. */
async function findReplacements(
  session: ClusterSession,
  { nodes }: ClusterStatus,
  { unit, registeredUnit, followWrapper }: UnitState,
): Promise<Map<string, Unit>> {
  if (followWrapper !== true || unit === registeredUnit) return new Map();
  const online = nodes.filter((node) => node.online).map(({ name }) => name);
  const units = await queryNodes(session, online, (clusterNode) => inspectUnit(clusterNode, unit));
  return new Map([...units].filter(([, declared]) => hasReplaced(declared, registeredUnit)));
}
