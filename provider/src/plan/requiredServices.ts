/** Plans the services that the main service of a group requires, such as the milters of Postfix. */
import { holdBanningAllExcept, holdOnNode, holdsWaitingFor, removeHolds } from "../marks/holds";
import type { Cib, Constraint } from "../model/cib";
import { setAttributes } from "../model/cibEdits";
import {
  desiredRequirementConstraints,
  hotStandbyCloneId,
  matchesStandbyConstraint,
  type StandbyConstraint,
} from "../model/hotStandby";
import { cloneResource, createConstraint, deleteByXPath, setMeta, type PcsCommand } from "../pcs/commands";
import { diffAttributes } from "./primitive";

/** With `interleave`, an instance waits only for the required instances on its own node. */
export const interleavedMeta: Readonly<Record<string, string>> = { interleave: "true" };

/** Returns the commands that make a required service run on every node. */
export function planRequiredClone(cib: Cib, id: string): PcsCommand[] {
  const cloneId = hotStandbyCloneId(id);
  const clone = cib.clones.get(cloneId);
  return clone
    ? setAttributes(cib, clone, "meta_attributes", diffAttributes(clone.meta, interleavedMeta))
    : [cloneResource(id, cloneId), setMeta(cloneId, interleavedMeta)];
}

/** Returns the constraints that have the id or the effect of one of the given constraints. */
export function findCounterparts(cib: Cib, bindings: readonly StandbyConstraint[]): Constraint[] {
  return cib.constraints.filter((constraint) =>
    bindings.some((binding) => binding.id === constraint.id || matchesStandbyConstraint(constraint, binding)),
  );
}

/** Returns the commands that write the desired constraints, and delete the former ones that are not among them. */
export function planBindings(
  cib: Cib,
  desired: readonly StandbyConstraint[],
  former: readonly StandbyConstraint[] = [],
): PcsCommand[] {
  const existing = findCounterparts(cib, [...desired, ...former]);
  return [
    ...existing
      .filter((constraint) => !desired.some((binding) => matchesStandbyConstraint(constraint, binding)))
      .map(({ id }) => deleteByXPath(`//constraints/*[@id="${id}"]`)),
    ...desired
      .filter((binding) => !existing.some((constraint) => matchesStandbyConstraint(constraint, binding)))
      .map(({ name, id, attributes }) => createConstraint(name, { id, ...attributes })),
    // An interrupted replacement of a required service leaves holds in place of its constraints.
    ...[...new Set([...desired, ...former].map(({ id }) => id))].flatMap((id) => removeHolds(holdsWaitingFor(cib, id))),
  ];
}

/** Returns the commands that free a hot standby service from one service that it required. */
export function planUnbinding(cib: Cib, id: string, service: string): PcsCommand[] {
  return planBindings(cib, [], desiredRequirementConstraints([id], service));
}

/** Returns the commands that let a required service run only on one node, until it is a member of its group. */
export function planHoldUntilJoined(cib: Cib, id: string, node: string): PcsCommand[] {
  const hold = { purpose: "waiting", constraint: id, resource: id, cause: node } as const;
  // The preference also allows the node in an opt-in cluster.
  const holds = [...holdBanningAllExcept(cib, hold, [node]), ...holdOnNode(cib, hold, node)];
  // The group may have moved since an earlier run has set these holds.
  return holds.length > 0 ? [...releaseJoined(cib, [id]), ...holds] : [];
}

/** Returns the commands that remove the holds of `planHoldUntilJoined`. */
export function releaseJoined(cib: Cib, ids: readonly string[]): PcsCommand[] {
  return ids.flatMap((id) => removeHolds(holdsWaitingFor(cib, id)));
}
