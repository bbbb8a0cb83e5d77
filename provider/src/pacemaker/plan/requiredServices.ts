/** Plans the services that the main service of a group requires, such as the milters of Postfix. */
import { holdBanningAllExcept, holdOnNode, holdsWaitingFor, removeHolds } from "../marks/holds";
import type { Cib, Constraint } from "../model/cib";
import { setAttributes } from "../model/cibEdits";
import {
  containerOfService,
  desiredCloneBindings,
  hotStandbyCloneId,
  isInHotStandbyClone,
  matchesStandbyConstraint,
  type StandbyConstraint,
} from "../model/hotStandby";
import { deleteReferencesCommands, removeFromTagsCommands, uncloneCommands } from "../model/removal";
import { sameValue } from "../model/values";
import { cloneResource, createConstraint, deleteByXPath, setMeta, type PcsCommand } from "../pcs/commands";
import { retargetConstraints } from "./clone";
import { diffAttributes } from "./primitive";

/** With `interleave`, an instance waits only for the required instances on its own node. */
export const interleavedMeta: Readonly<Record<string, string>> = { interleave: "true" };

/** Returns the commands that make a required service run on every node. */
export function planRequiredClone(cib: Cib, id: string): PcsCommand[] {
  const cloneId = hotStandbyCloneId(id);
  const clone = cib.clones.get(cloneId);
  return clone
    ? [
        ...setAttributes(cib, clone, "meta_attributes", diffAttributes(clone.meta, interleavedMeta)),
        ...releaseSurplusBans(cib, [id]),
      ]
    : [cloneResource(id, cloneId), setMeta(cloneId, interleavedMeta)];
}

/** Returns the reasons why a service cannot run in the clone that hot standby gives it. */
export function findCloneProblems(cib: Cib, service: string): string[] {
  const id = hotStandbyCloneId(service);
  const clone = cib.clones.get(id);
  if (!clone)
    return cib.ids.has(id) ? [`the cluster's configuration already uses the id ${id} for a <${cib.ids.get(id)}>`] : [];
  return [
    ...(clone.content === service
      ? []
      : [`the clone ${id} contains ${clone.content}, but the program declares ${service}`]),
    ...(sameValue("promotable", clone.meta.promotable ?? "false", "false")
      ? []
      : [`the clone ${id} is promotable, so the service would be "Unpromoted"`]),
  ];
}

/**
 * Plans deleting the clones of services, with all references to them. Returns the commands, and the CIB model without
 * the clones and `bindings`.
 *
 * @param isDeclaredConstraint returns whether the program still declares a constraint. Such a constraint is changed to
 *   name the service instead of the clone.
 */
export function planUncloning(
  cib: Cib,
  services: readonly string[],
  bindings: readonly Constraint[],
  isDeclaredConstraint: (constraint: string) => boolean = () => false,
): { readonly commands: PcsCommand[]; readonly cib: Cib } {
  if (services.length === 0 && bindings.length === 0) return { commands: [], cib };
  const dissolved = services
    .filter((id) => isInHotStandbyClone(cib, id))
    .map((id) => cib.clones.get(hotStandbyCloneId(id))!);
  const primitives = new Map(cib.primitives);
  const clones = new Map(cib.clones);
  for (const { id, content } of dissolved) {
    clones.delete(id);
    const primitive = primitives.get(content);
    if (!primitive) continue;
    const uncloned = { ...primitive, isAlone: true };
    delete uncloned.parent;
    primitives.set(content, uncloned);
  }
  const constraints = cib.constraints.filter((constraint) => !bindings.includes(constraint));
  return {
    commands: [
      ...bindings.map(({ id }) => deleteByXPath(`//constraints/*[@id="${id}"]`)),
      ...removeFromTagsCommands(cib, ...dissolved.map(({ id }) => id)),
      ...dissolved.flatMap((clone) => [
        ...retargetConstraints({ ...cib, constraints }, isDeclaredConstraint, clone.id, clone.content),
        ...deleteReferencesCommands(clone.id),
        ...uncloneCommands(cib, clone),
      ]),
    ],
    cib: { ...cib, primitives, clones, constraints },
  };
}

/** Returns one line of text for each of the desired constraints that the CIB does not have. */
export function describeBindingDrift(cib: Cib, desired: readonly StandbyConstraint[]): string[] {
  const existing = findCounterparts(cib, desired);
  return desired
    .filter((binding) => !existing.some((constraint) => matchesStandbyConstraint(constraint, binding)))
    .map(({ id }) =>
      existing.some((constraint) => constraint.id === id)
        ? `the constraint ${id} was changed`
        : `the constraint ${id} is missing`,
    );
}

/** Returns the constraints that have the id or the effect of one of the given constraints. */
export function findCounterparts(cib: Cib, bindings: readonly StandbyConstraint[]): Constraint[] {
  if (bindings.length === 0) return [];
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

/** Returns the commands that free a service from one cloned service that it required. */
export function planUnbinding(cib: Cib, id: string, service: string): PcsCommand[] {
  return planBindings(cib, [], desiredCloneBindings([id], containerOfService(cib, service)));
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

/** Returns the commands that ban the clones of services from all nodes but one, until the clones are deleted. */
export function planSurplusBans(cib: Cib, services: readonly string[], node: string): PcsCommand[] {
  return services.flatMap((id) => {
    const clone = hotStandbyCloneId(id);
    const ban = holdBanningAllExcept(cib, { purpose: "waiting", constraint: clone, resource: clone, cause: node }, [
      node,
    ]);
    // An earlier run may have left a ban that spares another node.
    return ban.length > 0 ? [...releaseSurplusBans(cib, [id]), ...ban] : [];
  });
}

/** Returns the commands that remove the holds of `planSurplusBans`. */
export function releaseSurplusBans(cib: Cib, services: readonly string[]): PcsCommand[] {
  return services.flatMap((id) => removeHolds(holdsWaitingFor(cib, hotStandbyCloneId(id))));
}

/** Returns one line of text for each service that still has a hold of `planSurplusBans`. */
export function describeSurplusBans(cib: Cib, services: readonly string[]): string[] {
  return services
    .filter((id) => holdsWaitingFor(cib, hotStandbyCloneId(id)).length > 0)
    .map((id) => `an interrupted change has left ${id} banned from the passive nodes`);
}
