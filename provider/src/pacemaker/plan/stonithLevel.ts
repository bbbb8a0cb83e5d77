/** Plans the creation, update and deletion of a level of the fencing topology. */
import { refusedChange } from "../../common/errors";
import type { Cib } from "../model/cib";
import { hasWatchdogTimeout, watchdogId } from "../model/fencing";
import { parsePlacement, type Placement } from "../model/placement";
import { nodeNames } from "../model/nodeNames";
import { configurationOf } from "../model/settings";
import { child, children, type XmlElement } from "../model/xml";
import { deleteByXPath, writeFencingLevel, type FencingTarget, type PcsCommand } from "../pcs/commands";
import { unusedId } from "../model/cibEdits";
import { assertIdUnused } from "./refusals";

/** A level of the fencing topology as a program declares it. */
export interface DeclaredFencingLevel {
  readonly id: string;
  readonly target: FencingTarget;
  readonly level: number;
  readonly devices: readonly string[];
}

/** A level of the fencing topology as read from the CIB. */
export interface FencingLevelInCib extends DeclaredFencingLevel {
  readonly id: string;
}

export function readFencingLevels(cib: Cib): FencingLevelInCib[] {
  return children(child(configurationOf(cib), "fencing-topology"), "fencing-level").map(readLevel);
}

function readLevel({ attributes }: XmlElement): FencingLevelInCib {
  const { target, "target-pattern": pattern } = attributes;
  return {
    id: attributes.id ?? "",
    target:
      target !== undefined
        ? { node: target }
        : pattern !== undefined
          ? { pattern }
          : { attribute: attributes["target-attribute"] ?? "", value: attributes["target-value"] ?? "" },
    level: Number(attributes.index),
    devices: (attributes.devices ?? "").split(",").filter((device) => device !== ""),
  };
}

/** Returns the levels of a node in the order in which they are tried. Levels that name it replace those that match it. */
export function levelsOf(cib: Cib, { nodes }: Placement, node: string): FencingLevelInCib[] {
  const levels = readFencingLevels(cib).toSorted((left, right) => left.level - right.level);
  const named = levels.filter(({ target }) => "node" in target && target.node === node);
  if (named.length > 0) return named;
  const attributes = nodes.find(({ name }) => name === node)?.attributes;
  return levels.filter(({ target }) => {
    if ("pattern" in target) return matches(target.pattern, node);
    return "attribute" in target && attributes?.get(target.attribute)?.value === target.value;
  });
}

function matches(pattern: string, node: string): boolean {
  try {
    return new RegExp(pattern).test(node);
  } catch {
    return false;
  }
}

/** Why a level with the watchdog does not work. It is undefined if the watchdog is its only device, or not among them. */
export function explainSharedWatchdogLevel(devices: readonly string[]): string | undefined {
  if (!devices.includes(watchdogId) || devices.length === 1) return undefined;
  return (
    `Pacemaker ends a fencing with the watchdog, so the other devices of that level are either not used, or not ` +
    `switched on again`
  );
}

const formatTarget = (target: FencingTarget): string =>
  "node" in target
    ? target.node
    : "pattern" in target
      ? `the nodes that match ${target.pattern}`
      : `the nodes with ${target.attribute}=${target.value}`;

/** Whether two levels have the same number and target. Their ids and devices are not compared. */
const isSameLevel = (left: DeclaredFencingLevel, right: DeclaredFencingLevel): boolean =>
  left.level === right.level && formatTarget(left.target) === formatTarget(right.target);

/** Returns the level in the CIB that has the same number and target as the declared one, regardless of its id. */
export const findMatchingFencingLevel = (cib: Cib, declared: DeclaredFencingLevel): FencingLevelInCib | undefined =>
  readFencingLevels(cib).find((level) => isSameLevel(level, declared));

/**
 * Returns the commands that create or update the fencing level.
 *
 * @param previous the previous declaration, or undefined if the level is newly declared
 * @param adopts whether an existing level that this resource does not manage may be updated if it has different devices
 * @param willBeCreated returns whether the program itself will create a device or node that does not exist yet
 * @param isPreviousHandedOver whether another resource of the program now declares the previous number and target, so
 *   that the previous level must not be deleted or overwritten
 * @throws PacemakerError (conflict) if the level already exists with different devices and is not adopted, or if a node
 *   or device is missing
 */
export function planFencingLevel(
  cib: Cib,
  declared: DeclaredFencingLevel,
  previous: DeclaredFencingLevel | undefined,
  adopts: boolean,
  willBeCreated: (name: string) => boolean,
  isPreviousHandedOver = false,
): PcsCommand[] {
  const { id, target, level, devices } = declared;
  assertNodeAndDevicesExist(cib, declared, willBeCreated);
  const existing = findMatchingFencingLevel(cib, declared);
  // A matching id only shows ownership if there is a previous declaration. Otherwise the level may have been created
  // outside Pulumi.
  const isManaged =
    existing !== undefined && previous !== undefined && (existing.id === id || isSameLevel(previous, declared));
  const deletions = isPreviousHandedOver ? [] : planPreviousLevelDeletion(cib, declared, previous);
  if (existing?.devices.join() === devices.join()) return deletions;
  if (existing && !isManaged && !adopts)
    throw refusedChange(
      `${id}: level ${level} of ${formatTarget(target)} exists in the cluster and differs from what is declared:\n` +
        `- its devices are ${existing.devices.join(", ")}, but the program declares ${devices.join(", ")}\n` +
        `Declare what the cluster has, or set adopt to "update" to adopt and change it.`,
    );
  assertWatchdogWorks(cib, declared, willBeCreated);
  const isUpdate = previous && readFencingLevels(cib).some((other) => other.id === id);
  if (!existing && !isUpdate) assertIdUnused(cib, id);
  const newLevelId = isPreviousHandedOver ? unusedId(cib, id) : id;
  return [...deletions, writeFencingLevel(existing?.id ?? newLevelId, target, level, devices)];
}

/** Returns the commands that delete the previously declared level, if its target or number has changed. */
function planPreviousLevelDeletion(
  cib: Cib,
  declared: DeclaredFencingLevel,
  previous: DeclaredFencingLevel | undefined,
): PcsCommand[] {
  return previous && !isSameLevel(previous, declared) ? planFencingLevelDeletion(cib, previous) : [];
}

/** Returns the commands that delete every level with the declared number and target, regardless of its id. */
export function planFencingLevelDeletion(cib: Cib, declared: DeclaredFencingLevel): PcsCommand[] {
  return readFencingLevels(cib)
    .filter((level) => isSameLevel(level, declared))
    .map(({ id }) => deleteByXPath(`//fencing-topology/fencing-level[@id="${id}"]`));
}

/** Whether the level is the last one is left to lint, because the other levels may be written later. */
function assertWatchdogWorks(
  cib: Cib,
  { id, devices }: DeclaredFencingLevel,
  willBeCreated: (name: string) => boolean,
): void {
  if (!devices.includes(watchdogId)) return;
  const shared = explainSharedWatchdogLevel(devices);
  if (shared) throw refusedChange(`${id}: ${shared}. Give "watchdog" a level of its own, after all others.`);
  if (!cib.primitives.has(watchdogId) && !willBeCreated(watchdogId) && !hasWatchdogTimeout(parsePlacement(cib.text)))
    throw refusedChange(
      `${id}: the device "watchdog" exists only in a cluster that fences by watchdog. Give the Cluster the input ` +
        `"watchdog", or set up sbd and the property stonith-watchdog-timeout, and let the level depend on that.`,
    );
}

/** Throws a conflict error if the target node or a fencing device neither exists nor will be created by the program. */
function assertNodeAndDevicesExist(
  cib: Cib,
  declared: DeclaredFencingLevel,
  willBeCreated: (name: string) => boolean,
): void {
  const { id, target, devices } = declared;
  const nodes = nodeNames(cib);
  // A level that already exists may still name a node that has been removed from the cluster.
  if (
    "node" in target &&
    !nodes.includes(target.node) &&
    !willBeCreated(target.node) &&
    !findMatchingFencingLevel(cib, declared)
  )
    throw refusedChange(`${id}: the cluster has no node ${target.node}: it has ${nodes.join(", ")}. Correct "node".`);
  const missing = devices.filter(
    (device) =>
      device !== watchdogId && !cib.primitives.get(device)?.agent.startsWith("stonith:") && !willBeCreated(device),
  );
  if (missing.length > 0)
    throw refusedChange(
      `${id}: there is no fencing device ${missing.join(", ")}. Give the resourceId outputs of StonithDevices, or ids that ` +
        `"pcs stonith" shows.`,
    );
}
