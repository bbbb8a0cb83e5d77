/** Narrows an adopted program to the ids given on the command line, and to the objects that belong with them. */
import { clonedPrimitives, type Cib, type Constraint, type Reference } from "../../pacemaker/model/cib";
import { isPackageAgent } from "../../pacemaker/model/healthCheck";
import { indexBy, indexById } from "../../pacemaker/model/lookup";
import { hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import type { AdoptedProgram } from "./index";
import type { Declaration, Undeclared } from "./declaration";
import { matchesResourcePattern } from "../../pacemaker/model/references";

/**
 * Returns the names by which the user can select the object: its id, and possibly the name of its node, owner or clone.
 */
export function selectableNames(object: Declaration | Undeclared): readonly string[] {
  if (!("kind" in object)) return object.owner === undefined ? [object.id] : [object.id, object.owner];
  if (object.kind === "nodeAttributes") return [object.id, String(object.inputs.node)];
  if (object.kind !== "resourceGroup") return [object.id];
  if (object.inputs.standby !== "hot")
    return [object.id, ...((object.inputs.everyNode ?? []) as string[]).map(hotStandbyCloneId)];
  // A hot-standby group exists in the CIB as clones, so the id of each clone selects it too.
  const { members, requires = [] } = object.inputs as { members: string[]; requires?: string[] };
  return [object.id, ...[members.at(-1)!, ...requires].map(hotStandbyCloneId)];
}

/** Returns the ids that match no object of the program, declared or undeclared. */
export function findUnknownIds({ sections, undeclared }: AdoptedProgram, ids: readonly string[]): string[] {
  const known = new Set([
    ...sections.flatMap(({ declarations }) => declarations.flatMap(selectableNames)),
    ...undeclared.flatMap(selectableNames),
  ]);
  return ids.filter((id) => !known.has(id));
}

/**
 * Whether the id exists in the cluster, even if it has nothing to declare, such as a node without attributes or a
 * primitive inside a bundle.
 */
export function existsInCluster(cib: Cib, id: string): boolean {
  return id === "properties" || cib.nodes.includes(id) || cib.ids.has(id);
}

/**
 * Keeps the objects named by `ids`, the groups and clones that contain them with all their members, and the agents
 * that an SmtpStack has given them. A constraint or fencing level is kept if it refers to selected resources only. An undeclarable constraint is
 * listed if it refers to any selected resource, because no other program will declare it.
 */
export function selectObjects(
  cib: Cib,
  { sections, undeclared }: AdoptedProgram,
  ids: readonly string[],
): AdoptedProgram {
  const clonedStacks = sections
    .flatMap(({ declarations }) => declarations)
    .filter(({ kind, inputs }) => kind === "resourceGroup" && (inputs.standby ?? inputs.everyNode))
    .map((group) => [...selectableNames(group), ...(group.inputs.members as string[])]);
  const clonedStacksById = indexBy(clonedStacks, (stackIds) => stackIds);
  const relatedIds = (id: string): readonly string[] => clonedStacksById([id])[0] ?? resourceTreeIds(cib, id);
  const requestedIds = ids.flatMap(relatedIds);
  const checkedStacks = [...cib.primitives.values()]
    .filter(isPackageAgent)
    .map(({ id, options: { service = id } }) => [id, service].flatMap(relatedIds));
  const selectedIds = new Set([
    ...requestedIds,
    ...indexBy(checkedStacks, (stackIds) => stackIds)(requestedIds).flat(),
  ]);
  const isSelected = (id: string) => selectedIds.has(id);
  const shouldKeep = (declaration: Declaration): boolean => {
    if (selectableNames(declaration).some(isSelected)) return true;
    const referencedIds = referencedResources(cib, declaration);
    return referencedIds.length > 0 && referencedIds.every(isSelected);
  };
  return {
    sections: sections.map(({ title, declarations }) => ({ title, declarations: declarations.filter(shouldKeep) })),
    undeclared: undeclared.filter((object) =>
      [...selectableNames(object), ...constrainedResources(cib, object.id)].some(isSelected),
    ),
  };
}

/** Returns the ids of the outermost group or clone that contains the resource, and of everything inside it. */
function resourceTreeIds(cib: Cib, id: string): string[] {
  const resource = cib.primitives.get(id) ?? cib.groups.get(id);
  const group = resource?.kind === "primitive" ? resource.group : undefined;
  const outermost = resource?.parent?.id ?? group ?? id;
  const content = cib.clones.get(outermost)?.content;
  const inner = content ?? outermost;
  return [...new Set([id, outermost, inner, ...clonedPrimitives(cib, inner)])];
}

/** Returns the devices of a fencing level, or the resources of a constraint. Other declarations yield none. */
function referencedResources(cib: Cib, { kind, id, inputs }: Declaration): readonly string[] {
  return kind === "stonithLevel" ? (inputs.devices as string[]) : constrainedResources(cib, id);
}

/** Returns the ids of the resources that a constraint refers to, or none if `id` is not a constraint. */
function constrainedResources(cib: Cib, id: string): readonly string[] {
  const [constraint] = cib.memo(indexById<Constraint>, cib.constraints)([id]);
  if (!constraint) return [];
  const pattern = constraint.attributes["rsc-pattern"];
  return pattern === undefined
    ? (cib.memo(indexById<Reference>, cib.references)([id])[0]?.resources ?? [])
    : matchResourcePattern(cib, pattern);
}

/**
 * Returns the resources that match an rsc-pattern. A leading "!" inverts the match. An invalid pattern matches none.
 */
function matchResourcePattern(cib: Cib, pattern: string): string[] {
  const ids = [cib.primitives, cib.groups, cib.clones].flatMap((resources) => [...resources.keys()]);
  return ids.filter((id) => matchesResourcePattern(pattern, id));
}
