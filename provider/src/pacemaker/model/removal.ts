/**
 * Builds the commands that remove resources from groups, clones, tags and the CIB.
 *
 * pcs commands are used if possible. If the CIB has a primitive that uses a template, pcs 0.12.0 fails on every delete
 * with "KeyError: 'class'", so the XML is edited directly in that case.
 */
import {
  changeFencingLevel,
  deleteByXPath,
  deleteResource,
  deleteUnreferencedPrimitive,
  dissolveGroup,
  removeFromGroup,
  removeFromTag,
  replaceByXPath,
  uncloneResource,
  type PcsCommand,
} from "../pcs/commands";
import { isFencingDevice, mayBeReferenced, elementNameOf, type Cib, type Clone, type Group } from "./cib";
import { nodesDefinedBy } from "./nodeNames";
import { renderXml } from "./xml";

/** Returns the commands that delete a group and keep its members as standalone resources. */
export function ungroupCommands(cib: Cib, group: Group): PcsCommand[] {
  return cib.hasTemplates ? removeMembersCommands(cib, group, group.members) : [dissolveGroup(group.id)];
}

/** Returns the commands that remove members from their group. If no member remains, the group is deleted too. */
export function removeMembersCommands(cib: Cib, { id, members }: Group, removedIds: readonly string[]): PcsCommand[] {
  const isEmptied = members.every((member) => removedIds.includes(member));
  const lastMemberElement = cib.primitives.get(members.at(-1) ?? "")?.source?.element;
  if (!isEmptied || !cib.hasTemplates || !lastMemberElement) return [removeFromGroup(id, removedIds)];
  const others = members.slice(0, -1);
  return [
    ...(others.length > 0 ? [removeFromGroup(id, others)] : []),
    ...deleteReferencesCommands(id),
    replaceByXPath(`/cib/configuration/resources//group[@id="${id}"]`, renderXml(lastMemberElement)),
  ];
}

/** Returns the commands that delete a clone and keep the primitive or group that it contains. */
export function uncloneCommands(cib: Cib, clone: Clone): PcsCommand[] {
  const { id, content } = clone;
  const cloned = cib.primitives.get(content) ?? cib.groups.get(content);
  const element = cloned?.source?.element;
  return cib.hasTemplates && element
    ? [replaceByXPath(`/cib/configuration/resources//${elementNameOf(clone)}[@id="${id}"]`, renderXml(element))]
    : [uncloneResource(content)];
}

/**
 * Returns the command that deletes a primitive and the references to it. A standalone primitive without references is
 * deleted with cibadmin, which is faster than pcs.
 */
export function deletePrimitiveCommand(cib: Cib, id: string): PcsCommand {
  const primitive = cib.primitives.get(id);
  // A fencing level lists its devices in one comma-separated attribute, where `mayBeReferenced` cannot find the id.
  // pcs also removes what refers to the remote node that a primitive defines.
  return primitive?.isAlone &&
    !isFencingDevice(primitive) &&
    nodesDefinedBy(primitive).length === 0 &&
    !mayBeReferenced(cib, id)
    ? deleteUnreferencedPrimitive(id)
    : deleteResource(id);
}

/**
 * Returns the commands that delete a primitive and the references to it by XPath, for a CIB on which pcs fails. If the
 * primitive is the last member of a group or the content of a clone, that group or clone is deleted too.
 */
export function deletePrimitiveByXPathCommands(cib: Cib, id: string): PcsCommand[] {
  const group = cib.groups.get(cib.primitives.get(id)?.group ?? "");
  const clone = [...cib.clones.values()].find(({ content }) => content === id);
  const emptied = group?.members.length === 1 ? group : clone;
  const element = clone ? elementNameOf(clone) : emptied ? "group" : "primitive";
  return [
    ...removeFromFencingLevelsCommands(cib, id),
    ...deleteReferencesCommands(id),
    ...(emptied ? deleteReferencesCommands(emptied.id) : []),
    deleteByXPath(`/cib/configuration/resources//${element}[@id="${emptied?.id ?? id}"]`),
  ];
}

/**
 * Returns the commands that remove a fencing device from all fencing levels, and delete the levels that become empty. A
 * level that lists a deleted device would always fail.
 */
function removeFromFencingLevelsCommands(cib: Cib, id: string): PcsCommand[] {
  return cib.references
    .filter((reference) => reference.kind === "fencing level" && reference.resources.includes(id))
    .map((level) => {
      const others = level.resources.filter((device) => device !== id);
      return others.length > 0
        ? changeFencingLevel(level.id, others)
        : deleteByXPath(`//fencing-topology/fencing-level[@id="${level.id}"]`);
    });
}

/**
 * Returns the commands that delete the constraints, resource set entries and ACL permissions that refer to an object,
 * as pcs does when it deletes the object.
 */
export function deleteReferencesCommands(id: string): PcsCommand[] {
  const refersToId = ["rsc", "with-rsc", "first", "then"].map((attribute) => `@${attribute}="${id}"`).join(" or ");
  return [
    `//constraints/*[${refersToId}]`,
    `//constraints//resource_ref[@id="${id}"]`,
    `//constraints//resource_set[not(*) and not(@id-ref)]`,
    `//constraints/*[not(@rsc) and not(@rsc-pattern) and not(@first) and not(resource_set)]`,
    `//acls//acl_permission[@reference="${id}"]`,
  ].map(deleteByXPath);
}

/** Returns the ids of the tags that would be empty without the given resources. */
export function tagsEmptiedBy(cib: Cib, ...ids: readonly string[]): string[] {
  return cib.references
    .filter(({ kind, resources }) => kind === "tag" && resources.every((id) => ids.includes(id)))
    .map((tag) => tag.id);
}

/**
 * Returns the commands that remove the given resources from all tags, and delete the tags that become empty. pcs
 * refuses to delete a tag that a constraint refers to, so such constraints are deleted first.
 */
export function removeFromTagsCommands(cib: Cib, ...ids: readonly string[]): PcsCommand[] {
  const emptied = tagsEmptiedBy(cib, ...ids);
  return cib.references
    .filter(({ kind }) => kind === "tag")
    .flatMap((tag) => {
      const taggedIds = tag.resources.filter((id) => ids.includes(id));
      const [first] = taggedIds;
      if (first === undefined) return [];
      return emptied.includes(tag.id)
        ? [
            ...(mayBeReferenced(cib, tag.id) ? deleteReferencesCommands(tag.id) : []),
            removeFromTag(tag.id, first, true),
          ]
        : taggedIds.map((id) => removeFromTag(tag.id, id, false));
    });
}
