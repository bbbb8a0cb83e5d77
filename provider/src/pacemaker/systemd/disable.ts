/** Stops and disables a service's systemd units on the nodes, so that only Pacemaker starts it, and rolls that back. */
import { posix } from "node:path";
import { PacemakerError } from "../../common/errors";
import { fullUnitName } from "../model/unit";
import type { ClusterNode } from "../nodes/clusterNode";
import { inspectUnit, systemctl } from "./inspect";
import type { StarterUnit } from "./bootLinks";
import { isNodeLostError, type NodeClient } from "../nodes/nodeSet";
import type { UnitOnNodes } from "./findUnit";
import { quoteOutput } from "../../common/toolOutput";
import { quoteArgv } from "../../common/quote";
import { groupEntries } from "../../common/groups";

/** How long a unit may take to stop. systemd's own default is 90 seconds. */
const stopTimeoutSeconds = 120;

/**
 * An environment that stops Debian's systemctl from also updating the SysV init links. That runs Perl scripts, each of
 * which makes systemd reload all units. systemd ignores those links for a unit that has its own unit file, as every
 * unit does that it reports as enabled.
 */
const withoutSysV = { SYSTEMCTL_SKIP_SYSV: "1" };

/**
 * Returns the path of a unit file that is outside systemd's directories and linked into them, or undefined for an
 * ordinary unit. `systemctl disable` removes that link too, after which the unit cannot be started.
 */
async function findLinkedUnitFile({ host }: ClusterNode, name: string): Promise<string | undefined> {
  const link = `/etc/systemd/system/${name.replace(/@.*$/, "@")}.service`;
  const readLink = async (...options: string[]): Promise<string> => {
    const argv = ["/bin/readlink", ...options, "--", link];
    return (await host.exec(argv, { reads: true })).stdout.trim();
  };
  const file = await readLink("-f");
  const standardLocation = /^(\/dev\/null|\/(etc|run|lib|usr\/lib|usr\/local\/lib)\/systemd\/.*)?$/;
  if (standardLocation.test(file)) return undefined;
  // Return the link's direct target. The fully resolved path may go through a symlink to the current version.
  return posix.resolve("/etc/systemd/system", await readLink());
}

/** Links a unit file into systemd's directories. It has no effect if the link exists. */
const linkUnitFile = ({ host }: ClusterNode, file: string) => host.exec([systemctl, "link", file], { rights: "root" });

/** Returns, by unit name, the nodes on which the unit or its wrapper runs outside Pacemaker and would be stopped. */
export function findUnitsRunningOutsideCluster(
  { starters }: UnitOnNodes,
  runsOn: ReadonlySet<string>,
): Map<string, string[]> {
  const nodes = new Map<string, string[]>();
  for (const [{ node }, nodeStarters] of starters)
    for (const unit of nodeStarters)
      if (runsOutsideCluster(unit, node, runsOn) && unit.staysUp !== true)
        nodes.set(unit.name, [...(nodes.get(unit.name) ?? []), node].sort());
  return nodes;
}

const runsOutsideCluster = ({ isActive }: StarterUnit, node: string, runsOn: ReadonlySet<string>): boolean =>
  isActive && !runsOn.has(node);

/**
 * Stops and disables the unit and its wrappers on every node, so that only Pacemaker starts the service. On the nodes
 * where Pacemaker already runs the resource, they are only disabled.
 *
 * @param holdReason why Pacemaker would not start the resource now, if that is so. Running units are then only
 *   disabled, and the operator decides when to stop them.
 * @param changes receives each change before it is attempted, so that the caller can roll it back
 * @throws PacemakerError if a unit could not be stopped or disabled. It is thrown after all attempts have finished.
 */
export async function disableUnit(
  session: NodeClient,
  resource: string,
  { unit, starters }: UnitOnNodes,
  runsOn: ReadonlySet<string>,
  holdReason?: string,
  changes: UnitChange[] = [],
): Promise<void> {
  const units = [...starters].flatMap(([clusterNode, nodeStarters]) =>
    nodeStarters.map((before) => ({ clusterNode, before })),
  );
  const outcomes = await Promise.allSettled(
    units.map(async ({ clusterNode, before }) => {
      const { name } = before;
      const isOutsideCluster = runsOutsideCluster(before, clusterNode.node, runsOn);
      const shouldStop = isOutsideCluster && holdReason === undefined && before.staysUp !== true;
      if (isOutsideCluster && holdReason !== undefined)
        session.reporter.warn(
          resource,
          `${name} runs on ${clusterNode.node} outside the cluster's control. It was left running, because Pacemaker would not start it now (${holdReason}). Stop it ` +
            `there before Pacemaker manages it again.`,
        );
      if (!before.isEnabled && !shouldStop) return;
      const argv = [
        systemctl,
        ...(before.isEnabled ? ["disable"] : ["stop"]),
        ...(before.isEnabled && shouldStop ? ["--now"] : []),
        `${name}.service`,
      ];
      const environment = before.isScript ? {} : { environment: withoutSysV };
      const file = before.isEnabled ? await findLinkedUnitFile(clusterNode, name) : undefined;
      // Test that we are allowed to recreate the link before `systemctl disable` removes it.
      if (file !== undefined) {
        const { code, stderr } = await linkUnitFile(clusterNode, file);
        if (code !== 0)
          throw new PacemakerError(
            "cluster",
            `${resource}: ${name} on ${clusterNode.node} is linked from ${file}. Disabling it removes that link, and ` +
              `"systemctl link ${file}", which restores the link, fails there (exit code ${code}):\n${quoteOutput(clusterNode.host, stderr)}\n` +
              `Copy the file to /etc/systemd/system, or run "systemctl disable ${name}" and that command manually; then run this again.`,
            clusterNode.host.address,
          );
      }
      changes.push({
        clusterNode,
        name,
        ...environment,
        wasEnabled: before.isEnabled,
        wasStopped: shouldStop,
      });
      const result = await clusterNode.host
        .exec(argv, { rights: "root", timeoutSeconds: stopTimeoutSeconds, ...environment })
        .catch((error: unknown) => {
          // If the connection was lost, the inspection below shows whether the command took effect.
          if (!isNodeLostError(error)) throw error;
          return { code: -1, stdout: "", stderr: (error as Error).message };
        });
      if (file !== undefined) {
        const { code } = await linkUnitFile(clusterNode, file);
        if (code !== 0)
          session.reporter.warn(
            resource,
            `${name} is no longer linked into systemd's unit directories on ${clusterNode.node}, and could not be linked again: run ` +
              `"systemctl link ${file}" there, or Pacemaker cannot start it.`,
          );
      }
      const after = await inspectUnit(clusterNode, name);
      if (after.isEnabled || (shouldStop && after.isActive))
        throw new PacemakerError(
          "cluster",
          `${resource}: ${name} on ${clusterNode.node} (${clusterNode.host.label}) is still ` +
            `${after.isEnabled ? "enabled" : "active"} after "${argv.join(" ")}" (${result.code < 0 ? "no answer" : `exit code ${result.code}`}):\n` +
            `${quoteOutput(clusterNode.host, result.stderr || result.stdout)}\n` +
            `Stop and disable it there manually ("journalctl -u ${unit}" may show the cause), and run this again.`,
          clusterNode.host.address,
        );
    }),
  );
  for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
}

/**
 * Stops the wrappers on the nodes where Pacemaker runs the unit, and leaves the unit running. An upgrade of the package
 * restarts an active wrapper, which would start the unit there even after the service has moved away.
 */
export async function stopWrappersAlone({ unit, starters }: UnitOnNodes, runsOn: ReadonlySet<string>): Promise<void> {
  for (const [{ node, host }, units] of starters) {
    const instance = units.find(({ name }) => name === unit);
    for (const { name, isWrapper, isActive } of units)
      // With another dependency than PartOf, systemd would stop the unit as soon as the wrapper has stopped.
      if (runsOn.has(node) && isWrapper && isActive && instance?.partOf.includes(fullUnitName(name)))
        await host.exec([systemctl, "stop", "--job-mode=ignore-dependencies", fullUnitName(name)], { rights: "root" });
  }
}

/** A record of a unit that was stopped or disabled on a node. */
export interface UnitChange {
  readonly clusterNode: ClusterNode;
  /** The unit's name, without ".service". */
  readonly name: string;
  readonly wasEnabled: boolean;
  /** Whether the unit was running and we stopped it. */
  readonly wasStopped: boolean;
  readonly environment?: Readonly<Record<string, string>>;
}

/** How long a unit may take to start. systemd's own default is 90 seconds. */
const startTimeoutSeconds = 120;

/**
 * Enables and starts the units again, as they were before they were changed.
 *
 * @returns the changes that could not be rolled back
 */
export async function restoreUnits(changes: readonly UnitChange[]): Promise<UnitChange[]> {
  const failed = await Promise.all(changes.map(async (change) => ((await restoreUnit(change)) ? [] : [change])));
  return failed.flat();
}

/** Rolls back one change, and returns whether the unit is in its previous state. */
async function restoreUnit(change: UnitChange): Promise<boolean> {
  const { clusterNode, name, environment } = change;
  try {
    await clusterNode.host
      .exec(restoreCommand(change), {
        rights: "root",
        timeoutSeconds: startTimeoutSeconds,
        ...(environment ? { environment } : {}),
      })
      // Ignore errors: the inspection below shows whether the command took effect.
      .catch(() => undefined);
    const unit = await inspectUnit(clusterNode, name);
    return (unit.isEnabled || !change.wasEnabled) && (unit.isActive || !change.wasStopped);
  } catch {
    return false;
  }
}

function restoreCommand({ name, wasEnabled, wasStopped }: UnitChange): string[] {
  return [
    systemctl,
    wasEnabled ? "enable" : "start",
    ...(wasEnabled && wasStopped ? ["--now"] : []),
    `${name}.service`,
  ];
}

/**
 * Formats the commands that roll back the changes, such as `"systemctl enable --now postfix.service" on node-01,
 * node-02`.
 */
export function formatRestoreCommands(changes: readonly UnitChange[]): string {
  return formatWithNodes(changes, (change) => `"systemctl ${quoteArgv(restoreCommand(change).slice(1))}"`);
}

/** Formats the changed units with their nodes, such as `postfix on node-01, node-02`. */
export function formatChangedUnits(changes: readonly UnitChange[]): string {
  return formatWithNodes(changes, ({ name }) => name);
}

function formatWithNodes(changes: readonly UnitChange[], textOf: (change: UnitChange) => string): string {
  const nodes = groupEntries(changes.map((change) => [textOf(change), change.clusterNode.node]));
  return [...nodes].map(([name, names]) => `${name} on ${names.sort().join(", ")}`).join("; ");
}
