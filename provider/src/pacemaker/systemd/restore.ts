/** Rolls back the stopping and disabling of systemd units, and describes those changes to the user. */
import { quoteArgv } from "../../common/quote";
import type { ClusterNode } from "../nodes/clusterNode";
import { inspectUnit, systemctl } from "./inspect";
import { groupEntries } from "../../common/groups";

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
