/** Queries systemd on a node for the state and the names of units. */
import { PacemakerError } from "../../common/errors";
import {
  fullUnitName,
  parseActiveUnits,
  parseUnitIds,
  parseUnit,
  unitProperties,
  findUnitWithAlias,
  shortUnitName,
  wrappedInstances,
  type Unit,
} from "../model/unit";
import type { ExecResult } from "../../ssh/exec";
import { quoteOutput } from "../../common/toolOutput";
import type { ClusterNode } from "../nodes/clusterNode";
import type { NodeClient } from "../nodes/nodeSet";

export const systemctl = "/usr/bin/systemctl";

/** The directories in which systemd looks for unit files and drop-ins. */
const unitFolders = [
  "/etc/systemd/system",
  "/run/systemd/system",
  "/usr/local/lib/systemd/system",
  "/usr/lib/systemd/system",
  "/lib/systemd/system",
];

/** Reads the state and the dependencies of a unit on a node. */
export async function inspectUnit(clusterNode: ClusterNode, name: string): Promise<Unit> {
  const unit = fullUnitName(name);
  const text = await systemctlShow(clusterNode, unitProperties, [unit]);
  const parsed = parseUnit(unit, text);
  if (!parsed.isScript) return parsed;
  // For a generated unit, `systemctl show` does not say whether it is enabled. For a SysV init script, `is-enabled`
  // reads the init links, as on Debian. Units of other generators, such as Podman's, cannot be enabled or disabled.
  const { code, stdout } = await clusterNode.host.exec([systemctl, "is-enabled", unit], { reads: true });
  return stdout.trim() === "generated"
    ? { ...parsed, isScript: false, isStatic: true }
    : { ...parsed, isEnabled: code === 0 };
}

/** Like `inspectUnit`, but also resolves an alias that systemd removed when the unit was disabled. */
export async function inspectUnitOrAlias(clusterNode: ClusterNode, name: string): Promise<Unit> {
  const unit = await inspectUnit(clusterNode, name);
  if (unit.loadState !== "not-found") return unit;
  const primaryName = findUnitWithAlias(fullUnitName(name), await readAliasLines(clusterNode));
  return primaryName === undefined ? unit : inspectUnit(clusterNode, primaryName);
}

/** Returns the `Alias=` lines of all service files and drop-ins on a node, each prefixed with its file's path. */
async function readAliasLines(clusterNode: ClusterNode): Promise<string> {
  const { stdout } = await clusterNode.host.exec(
    [
      "/bin/grep",
      "-rHsE",
      "--include=*.service",
      "--include=*.conf",
      "^[[:space:]]*Alias[[:space:]]*=",
      ...unitFolders,
    ],
    { reads: true },
  );
  return stdout;
}

/**
 * Maps unit names to their primary names on a node, or to undefined for a unit that does not exist. The results are
 * cached, because aliases are not expected to change during a run.
 */
export async function resolveUnitNames(
  session: NodeClient,
  clusterNode: ClusterNode,
  names: readonly string[],
): Promise<ReadonlyMap<string, string | undefined>> {
  const key = (name: string): string => `${clusterNode.node} ${name}`;
  const uncached = names.filter((name) => !session.nodes.unitNames.has(key(name)));
  if (uncached.length > 0) {
    const query = queryPrimaryNames(clusterNode, uncached);
    uncached.forEach((name, index) => {
      const primaryName = query.then((primaryNames) => primaryNames[index]);
      session.nodes.unitNames.set(key(name), primaryName);
      primaryName.catch(() => session.nodes.unitNames.delete(key(name)));
    });
  }
  const entries = names.map(async (name) => [name, await session.nodes.unitNames.get(key(name))] as const);
  return new Map(await Promise.all(entries));
}

/** Returns those of the named units that are active on a node. */
export async function filterActiveUnits(clusterNode: ClusterNode, names: readonly string[]): Promise<string[]> {
  if (names.length === 0) return [];
  return parseActiveUnits(await systemctlShow(clusterNode, ["Id", "ActiveState"], names));
}

async function queryPrimaryNames(clusterNode: ClusterNode, names: readonly string[]): Promise<(string | undefined)[]> {
  const primaryNames = parseUnitIds(await systemctlShow(clusterNode, ["Id", "LoadState"], names));
  if (primaryNames.length !== names.length)
    throw new PacemakerError(
      "cluster",
      `systemctl show on ${clusterNode.node} returned ${primaryNames.length} units when queried for ${names.join(", ")}. ` +
        `See "systemctl status" there.`,
      clusterNode.host.address,
    );
  if (!primaryNames.includes(undefined)) return primaryNames;
  const aliases = await readAliasLines(clusterNode);
  return primaryNames.map((primaryName, index) => primaryName ?? findUnitWithAlias(names[index]!, aliases));
}

/** Runs `systemctl show` for the given properties and units, and returns its output. */
async function systemctlShow(
  clusterNode: ClusterNode,
  properties: readonly string[],
  units: readonly string[],
): Promise<string> {
  const result: ExecResult = await clusterNode.host.exec(
    [systemctl, "show", `--property=${properties.join(",")}`, "--", ...units],
    { reads: true },
  );
  if (result.code === 0) return result.stdout;
  throw new PacemakerError(
    "cluster",
    `systemctl show ${units.join(" ")} failed on ${clusterNode.node} with exit code ${result.code}:\n${quoteOutput(clusterNode.host, result.stderr)}\n` +
      `See "systemctl status" there.`,
    clusterNode.host.address,
  );
}

// Follows a declared unit to the one that Pacemaker runs. See docs/decisions/0004-the-wrapper-is-followed-when-asked.md.

/** The result of resolving the declared unit on one node. */
export interface NodeUnit {
  readonly clusterNode: ClusterNode;
  /** The unit that the program declares. */
  readonly declaredUnit: Unit;
  /** The instances that the declared unit starts, if it is a wrapper and `followWrapper` is set. */
  readonly instances: readonly string[];
  /** The unit that Pacemaker will run. */
  readonly unit: Unit;
}

export async function resolveUnit(
  clusterNode: ClusterNode,
  declared: string,
  followWrapper: boolean,
): Promise<NodeUnit> {
  const declaredUnit = await inspectUnitOrAlias(clusterNode, declared);
  const instances = followWrapper ? wrappedInstances(declaredUnit) : [];
  const unit = instances.length === 1 ? await inspectUnit(clusterNode, instances[0]!) : declaredUnit;
  return { clusterNode, declaredUnit, unit, instances };
}

/**
 * An upgrade can turn a wrapper into the real unit, one node at a time. The instance that Pacemaker runs stays the unit
 * on all nodes for as long as one of them may need it.
 *
 * @param agent the resource's agent in the CIB
 */
export async function keepRegisteredInstance(
  nodeUnits: readonly NodeUnit[],
  agent: string | undefined,
  hasUnreachableNodes: boolean,
): Promise<readonly NodeUnit[]> {
  const registered = shortUnitName(agent?.replace(/^systemd:/, "") ?? "");
  const isNeeded = hasUnreachableNodes || nodeUnits.some(({ unit }) => unit.name === registered);
  return Promise.all(
    nodeUnits.map(async (one) =>
      isNeeded && hasReplaced(one.unit, registered)
        ? { ...one, unit: await inspectUnit(one.clusterNode, registered) }
        : one,
    ),
  );
}

/** Whether a unit that was the wrapper of this instance now runs the service itself. */
export function hasReplaced({ name, loadState, isWrapper }: Unit, instance: string): boolean {
  return instance.startsWith(`${name}@`) && loadState === "loaded" && !isWrapper;
}
