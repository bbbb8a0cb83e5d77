/**
 * Warns of the other units that a service affects, and of those that can start or stop it outside Pacemaker's control.
 */
import {
  parseInstallSection,
  fullUnitName,
  describeStartLink,
  linksAfterDisable,
  findOutsideStart,
  startLinkRemedy,
  type InstallSection,
  type Unit,
  type OutsideStart,
} from "../model/unit";
import type { Warn } from "../../common/reporter";
import type { ClusterNode } from "../nodes/clusterNode";
import { filterActiveUnits, inspectUnit, systemctl } from "./inspect";
import { passiveUnitPattern } from "./bootLinks";
import type { UnitNames } from "./managedUnits";

/** The units that can start the service on a node: its wrappers first, and its own unit last. */
export interface NodeStarters {
  readonly clusterNode: ClusterNode;
  readonly starters: readonly Unit[];
}

/** By unit name: the nodes on which that unit is affected. */
type NodesByUnit = Map<string, Set<string>>;

/**
 * Warns of units that stop when the service starts (`Conflicts=`), and of the units (`Also=`) and aliases (`Alias=`)
 * that are disabled together with it.
 *
 * `ownUnits` holds the units that are stopped and disabled anyway. `isAlreadyManaged` is true if Pacemaker already
 * manages the service, in which case conflicting units have already been stopped.
 */
export async function warnOfUnitSideEffects(
  resource: string,
  unit: string,
  startersByNode: readonly NodeStarters[],
  { ownUnits, isAlreadyManaged }: { ownUnits: ReadonlySet<string>; isAlreadyManaged: boolean },
  tell: Warn,
): Promise<void> {
  const stopped: NodesByUnit = new Map();
  const disabled: NodesByUnit = new Map();
  const lostAliases: NodesByUnit = new Map();
  await Promise.all(
    startersByNode.map(async ({ clusterNode, starters }) => {
      const record = (nodesByUnit: NodesByUnit, name: string) =>
        nodesByUnit.set(name, (nodesByUnit.get(name) ?? new Set()).add(clusterNode.node));
      const isOther = (name: string) => !ownUnits.has(name);
      const conflicting = (isAlreadyManaged ? [] : starters.at(-1)!.conflicts)
        .filter(isOther)
        .filter((name) => !passiveUnitPattern.test(name));
      const enabled = starters.filter(({ isEnabled }) => isEnabled);
      const installs = await Promise.all(enabled.map((unit) => readInstallSection(clusterNode, unit)));
      const also = installs.flatMap((install) => install.also);
      await Promise.all([
        filterActiveUnits(clusterNode, conflicting).then((names) => names.forEach((name) => record(stopped, name))),
        ...also.filter(isOther).map(async (name) => {
          if ((await inspectUnit(clusterNode, name)).isEnabled) record(disabled, name);
        }),
      ]);
      installs.forEach(({ aliases }, index) => {
        for (const name of aliases) if (enabled[index]!.names.includes(name)) record(lostAliases, name);
      });
    }),
  );
  if (stopped.size > 0)
    tell(
      resource,
      `when Pacemaker starts ${unit}, systemd stops ${formatUnitNames(stopped)}, which conflicts with it and runs on ` +
        `${formatNodeNames(stopped)}: keep only one of the two enabled or managed by the cluster.`,
    );
  if (disabled.size > 0)
    tell(
      resource,
      `disabling ${unit} also disables ${formatUnitNames(disabled)} on ${formatNodeNames(disabled)} (Also= in its [Install] section), which then ` +
        `no longer starts at boot. Run "systemctl enable ${formatUnitNames(disabled, " ")}" there afterwards to enable it again, unless it starts ${unit}.`,
    );
  if (lostAliases.size > 0)
    tell(
      resource,
      `while ${unit} is disabled, systemd does not recognize the alias ${formatUnitNames(lostAliases)} (Alias= in its [Install] section): use the unit's real ` +
        `name in scripts and in other units on ${formatNodeNames(lostAliases)}.`,
    );
}

const formatUnitNames = (nodesByUnit: NodesByUnit, separator = ", "): string =>
  [...nodesByUnit.keys()].sort().join(separator);

const formatNodeNames = (nodesByUnit: NodesByUnit): string =>
  [...new Set([...nodesByUnit.values()].flatMap((nodes) => [...nodes]))].sort().join(", ");

/** Reads the [Install] section of a unit. It is empty if the unit files cannot be read, since only warnings use it. */
export async function readInstallSection(
  clusterNode: ClusterNode,
  { names: [name = ""] }: Unit,
): Promise<InstallSection> {
  const { stdout } = await clusterNode.host.exec([systemctl, "cat", "--", name], { reads: true });
  return parseInstallSection(stdout);
}

// Warns of units that can start a service outside Pacemaker's control, even after it is stopped and disabled.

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
