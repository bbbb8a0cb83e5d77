/** Plans the creation, update and deletion of a level of the fencing topology. */
import { refusedChange } from "../common/errors";
import type { Cib } from "../model/cib";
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
    (device) => !cib.primitives.get(device)?.agent.startsWith("stonith:") && !willBeCreated(device),
  );
  if (missing.length > 0)
    throw refusedChange(
      `${id}: there is no fencing device ${missing.join(", ")}. Give the resourceId outputs of StonithDevices, or ids that ` +
        `"pcs stonith" shows.`,
    );
}
