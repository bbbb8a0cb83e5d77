/** Finds the nodes on which somebody has enabled a unit again that only Pacemaker may start. */
import type { ClusterStatus } from "../model/status";
import { fullUnitName } from "../model/unit";
import type { NodeClient } from "../nodes/nodeSet";
import { queryNodes } from "../nodes/onEach";
import { findStarterUnits } from "./findUnit";
import { inspectUnit } from "./inspect";

/** Returns, by online node that has any, the enabled ones among the unit and its wrappers. */
export async function findEnabledUnits(
  session: NodeClient,
  { nodes }: ClusterStatus,
  name: string,
): Promise<Map<string, string[]>> {
  const online = nodes.filter((node) => node.online).map((node) => node.name);
  const byNode = await queryNodes(session, online, async (clusterNode) => {
    const unit = await inspectUnit(clusterNode, name);
    const starters = await findStarterUnits({ clusterNode, declaredUnit: unit, unit });
    return starters.filter(({ isEnabled }) => isEnabled).map((starter) => fullUnitName(starter.name));
  });
  return new Map([...byNode].filter(([, units]) => units.length > 0));
}
