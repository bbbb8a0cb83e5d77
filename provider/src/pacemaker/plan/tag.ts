/** Plans the creation, update and deletion of a tag. */
import { PacemakerError, refusedChange } from "../../common/errors";
import type { Cib } from "../model/cib";
import { indexBy, type Lookup } from "../model/lookup";
import { configurationOf } from "../model/settings";
import { child, children, type XmlElement } from "../model/xml";
import { deleteByXPath, writeTag, type PcsCommand } from "../pcs/commands";
import { assertNoDifferences, assertIdUnused } from "./refusals";

/** A tag as a program declares it. */
export interface DeclaredTag {
  readonly id: string;
  /** The ids of the tagged resources. */
  readonly resources: readonly string[];
}

/** The CIB elements that can be tagged. pcs rejects all others. */
const taggableElements = ["primitive", "group", "clone", "master", "bundle"];

/** Returns the ids of the resources in a tag, or undefined if the tag does not exist. */
export function readTagResources(cib: Cib, id: string): readonly string[] | undefined {
  const [element] = cib.memo(indexTags, configurationOf(cib))([id]);
  return element && children(element, "obj_ref").flatMap(({ attributes }) => attributes.id ?? []);
}

function indexTags(configuration: XmlElement): Lookup<XmlElement> {
  return indexBy(children(child(configuration, "tags"), "tag"), ({ attributes }) => [attributes.id ?? ""]);
}

/** Returns the declared resources of a tag that are not in the CIB. */
export function missingTagResources(cib: Cib, { resources }: DeclaredTag): string[] {
  return resources.filter((resource) => !cib.ids.has(resource));
}

/**
 * Returns the commands that create or update the tag. Resources that were added to it outside Pulumi are kept.
 *
 * @param previous the previous declaration, or undefined if the tag is newly declared
 * @param adopts whether a newly declared tag may be updated if it already exists and lacks some declared resources
 * @throws PacemakerError (conflict) if the id is in use, an existing tag differs, or a declared resource is missing or
 *   cannot be tagged
 */
export function planTag(
  cib: Cib,
  declared: DeclaredTag,
  previous: DeclaredTag | undefined,
  adopts: boolean,
): PcsCommand[] {
  const { id, resources } = declared;
  assertNoTagConflict(cib, declared);
  const existing = readTagResources(cib, id);
  const existingIds = new Set(existing);
  const toAdd = resources.filter((resource) => !existingIds.has(resource));
  if (existing && !previous && !adopts && toAdd.length > 0)
    assertNoDifferences(id, [`it contains ${existing.join(", ")}, but the program declares ${resources.join(", ")}`]);
  // In a preview, `resources` is empty if none of them exists yet. Remove nothing then, because an empty tag is
  // invalid.
  const toRemove = (resources.length > 0 ? (previous?.resources ?? []) : []).filter(
    (resource) => existing?.includes(resource) && !resources.includes(resource),
  );
  return [
    // Add before removing, because an empty tag is invalid.
    ...(toAdd.length > 0 ? [writeTag(id, toAdd)] : []),
    ...toRemove.map((resource) => untagCommand(id, resource)),
  ];
}

/**
 * Plans removing the declared resources from the tag, and deleting the tag if it has no others. If the tag remains,
 * `kept` lists its remaining resources, and `named` describes the objects, such as constraints, that refer to the tag
 * and now apply to fewer resources.
 *
 * @throws PacemakerError (conflict) if the tag would be deleted while a constraint or another object refers to it
 */
export function planTagDeletion(
  cib: Cib,
  { id, resources }: DeclaredTag,
): { commands: PcsCommand[]; kept: readonly string[]; named: readonly string[] } {
  const existing = readTagResources(cib, id);
  if (!existing) return { commands: [], kept: [], named: [] };
  const named = cib.references
    .filter((reference) => reference.resources.includes(id))
    .map((reference) => `the ${reference.kind} ${reference.id}`);
  const kept = existing.filter((resource) => !resources.includes(resource));
  if (kept.length > 0) {
    const toRemove = existing.filter((resource) => resources.includes(resource));
    return { commands: toRemove.map((resource) => untagCommand(id, resource)), kept, named };
  }
  if (named.length > 0)
    throw new PacemakerError(
      "conflict",
      `${id} is still referenced by ${named.join(", ")}, which would not apply to any resource ` +
        `without the tag. Nothing was changed. Remove those references first, then run this again.`,
    );
  return { commands: [deleteByXPath(`//tags/tag[@id="${id}"]`)], kept: [], named: [] };
}

export const untagCommand = (tag: string, resource: string): PcsCommand =>
  deleteByXPath(`//tags/tag[@id="${tag}"]/obj_ref[@id="${resource}"]`);

/**
 * Throws a conflict error if another element has the tag's id, or if a declared resource is missing or cannot be
 * tagged.
 */
function assertNoTagConflict(cib: Cib, declared: DeclaredTag): void {
  const { id, resources } = declared;
  if (readTagResources(cib, id) === undefined) assertIdUnused(cib, id);
  const missing = missingTagResources(cib, declared);
  if (missing.length > 0)
    throw refusedChange(
      `${id}: ${missing.join(", ")} is not in the cluster's configuration. Pass the resource objects (resources: [spool]), ` +
        `so that they are created before the tag, or fix the id.`,
    );
  const untaggable = resources.filter((resource) => !taggableElements.includes(cib.ids.get(resource) ?? ""));
  if (untaggable.length > 0)
    throw refusedChange(
      `${id}: ${untaggable.map((resource) => `${resource} is a <${cib.ids.get(resource)}>`).join(", ")}: only resources, groups, clones and ` +
        `bundles can have a tag.`,
    );
}
