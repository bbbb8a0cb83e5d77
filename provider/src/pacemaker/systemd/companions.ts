/**
 * Warns of the side effects on other units when a service is started, or is disabled so that only Pacemaker starts it.
 */
import { parseInstallSection, type InstallSection, type Unit } from "../model/unit";
import type { Warn } from "../../common/reporter";
import type { ClusterNode } from "../nodes/clusterNode";
import { filterActiveUnits, inspectUnit, systemctl } from "./inspect";
import { passiveUnitPattern } from "./bootLinks";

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
