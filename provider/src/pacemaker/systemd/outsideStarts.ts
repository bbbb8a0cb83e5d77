/** Warns of units that can start a service outside Pacemaker's control, even after it is stopped and disabled. */
import { fullUnitName, type Unit } from "../model/unit";
import {
  describeStartLink,
  linksAfterDisable,
  findOutsideStart,
  startLinkRemedy,
  type OutsideStart,
} from "../model/unitStarters";
import type { Warn } from "../../common/reporter";
import type { ClusterNode } from "../nodes/clusterNode";
import { readInstallSection, type NodeStarters } from "./companions";
import { inspectUnit } from "./inspect";

export interface UnitStart {
  readonly start: OutsideStart;
  /** The full name of the unit that is started: the service, or its wrapper. */
  readonly unit: string;
}

/** Logs one warning for each way in which systemd can still start the service, with the nodes that it applies to. */
export async function warnOfOutsideStarts(
  resource: string,
  startersByNode: readonly NodeStarters[],
  tell: Warn,
): Promise<void> {
  const byNode = await Promise.all(
    startersByNode.flatMap(({ clusterNode, starters }) =>
      starters.map(async (unit) => ({
        node: clusterNode.node,
        unitStarts: await findOutsideStarts(clusterNode, unit, starters),
      })),
    ),
  );
  const grouped = new Map<string, UnitStart & { nodes: Set<string> }>();
  for (const { node, unitStarts } of byNode)
    for (const unitStart of unitStarts) {
      const key = unitStart.start.disable ?? JSON.stringify(unitStart);
      const nodes = grouped.get(key)?.nodes ?? new Set();
      grouped.set(key, { ...unitStart, nodes: nodes.add(node) });
    }
  for (const { start, unit, nodes } of grouped.values()) {
    const nodeList = [...nodes].sort().join(", ");
    if (start.disable === undefined)
      tell(
        resource,
        `systemd can still start its unit on ${nodeList}, outside the cluster's control: ${describeStartLink(start, unit)}. ` +
          startLinkRemedy(start, unit),
      );
    else
      tell(
        resource,
        `its unit can still be started by ${start.by} on ${nodeList}, outside the cluster's control. ` +
          `Run "systemctl disable ${start.disable}" there to prevent this.`,
      );
  }
}

/**
 * Finds the ways in which other units can still start `unit` on a node after it is disabled.
 *
 * @param inspected units that have already been read from the node
 */
async function findOutsideStarts(
  clusterNode: ClusterNode,
  unit: Unit,
  inspected: readonly Unit[],
): Promise<UnitStart[]> {
  const isUpheld = unit.startLinks.some(({ setting }) => setting === "Upholds");
  const upheldByInstall = isUpheld && unit.isEnabled ? (await readInstallSection(clusterNode, unit)).upheldBy : [];
  const starts = await Promise.all(
    linksAfterDisable(unit, upheldByInstall)
      // Skip targets that want a static unit: `findUnit` has a separate warning for them.
      .filter(
        ({ by, setting }) => !(unit.isStatic && by.endsWith(".target") && ["Wants", "Requires"].includes(setting)),
      )
      .map(async (link) => {
        const other =
          inspected.find(({ names }) => names.includes(link.by)) ?? (await inspectUnit(clusterNode, link.by));
        return findOutsideStart(unit, link, other);
      }),
  );
  return starts.flatMap((start) => (start ? [{ start, unit: fullUnitName(unit.name) }] : []));
}
