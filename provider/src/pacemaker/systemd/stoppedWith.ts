/** Warns of units whose stop also stops the service, through `PartOf=`. */
import { fullUnitName, type Unit } from "../model/unit";
import type { Warn } from "../../common/reporter";
import type { ClusterNode } from "../nodes/clusterNode";
import { inspectUnit } from "./inspect";
import type { UnitNames } from "./managedUnits";

/**
 * Warns of services whose stop also stops this unit, as `postfix` stops `postfix@mx` on Debian 13. Pacemaker notices
 * that only at its next monitor operation. Wrappers and services that are not in use are not reported.
 *
 * `ownUnits` holds the units that start and stop together with this unit. `managed` holds the units that other cluster
 * resources manage.
 */
export async function warnOfPartOfUnits(
  resource: string,
  nodeUnits: readonly { readonly clusterNode: ClusterNode; readonly unit: Unit }[],
  { ownUnits, managed }: Record<"ownUnits" | "managed", UnitNames>,
  tell: Warn,
): Promise<void> {
  const nodesByUnit = new Map<string, string[]>();
  await Promise.all(
    nodeUnits.flatMap(({ clusterNode, unit }) =>
      unit.partOf
        .filter((name) => name.endsWith(".service") && !ownUnits.has(name))
        .map(async (name) => {
          const other = await inspectUnit(clusterNode, name);
          const isUsed = other.isActive || other.isEnabled || other.names.some((otherName) => managed.has(otherName));
          if (isUsed && !other.isWrapper) nodesByUnit.set(name, [...(nodesByUnit.get(name) ?? []), clusterNode.node]);
        }),
    ),
  );
  const unit = fullUnitName(nodeUnits[0]!.unit.name);
  for (const [name, nodes] of nodesByUnit)
    tell(
      resource,
      `systemd stops ${unit} whenever ${name} stops (PartOf= in its [Unit] section, on ` +
        `${nodes.sort().join(", ")}), even if Pacemaker or an upgrade stops ${name}. It then stays stopped until Pacemaker's next monitor ` +
        `operation. To remove this dependency, put a copy of its unit file without that line into /etc/systemd/system on each node.`,
    );
}
