/** Plans the creation, update and deletion of an ACL role, and its assignment to users and groups. */
import { refusedChange } from "../../common/errors";
import type { Cib } from "../model/cib";
import { configurationOf } from "../model/settings";
import { unusedId } from "../model/cibEdits";
import { child, children, type XmlElement } from "../model/xml";
import {
  deleteByXPath,
  assignAclRole,
  writeAclRole,
  type AclPermission,
  type AclSubject,
  type PcsCommand,
} from "../pcs/commands";
import { assertNoDifferences, assertIdUnused } from "./refusals";

/** An ACL role as a program declares it. */
export interface DeclaredAclRole {
  readonly id: string;
  readonly description?: string | undefined;
  readonly permissions: readonly AclPermission[];
  readonly users: readonly string[];
  readonly groups: readonly string[];
}

/** An ACL role as read from the CIB, with the id of each permission. */
export interface AclRoleInCib extends DeclaredAclRole {
  readonly permissions: readonly (AclPermission & { readonly id: string })[];
}

const aclsOf = (cib: Cib): XmlElement | undefined => child(configurationOf(cib), "acls");

/** Returns the Unix name of an ACL user or group: its `name` attribute if it has one, otherwise its id. */
const subjectName = ({ attributes }: XmlElement): string => attributes.name ?? attributes.id ?? "";

const assignedRoleIds = (subject: XmlElement): string[] =>
  children(subject, "role").flatMap(({ attributes }) => attributes.id ?? []);

const findRoleElement = (cib: Cib, id: string): XmlElement | undefined =>
  children(aclsOf(cib), "acl_role").find(({ attributes }) => attributes.id === id);

/** Returns the ACL role with this id and the users and groups that have it, or undefined if the role does not exist. */
export function readAclRole(cib: Cib, id: string): AclRoleInCib | undefined {
  const acls = aclsOf(cib);
  const element = findRoleElement(cib, id);
  if (!element) return undefined;
  const subjectsWithRole = (kind: AclSubject): string[] =>
    children(acls, kind)
      .filter((subject) => assignedRoleIds(subject).includes(id))
      .map(subjectName);
  return {
    id,
    description: element.attributes.description,
    permissions: children(element, "acl_permission").flatMap(parsePermission),
    users: subjectsWithRole("acl_target"),
    groups: subjectsWithRole("acl_group"),
  };
}

/**
 * Parses an `<acl_permission>`. Returns an empty list for a permission by `object-type`, which pcs cannot create and a
 * program cannot declare.
 */
function parsePermission({ attributes }: XmlElement): (AclPermission & { readonly id: string })[] {
  const { id = "", kind, xpath, reference } = attributes;
  const accessKinds = ["read", "write", "deny"] as const;
  const access = accessKinds.find((candidate) => candidate === kind);
  if (!access) return [];
  if (xpath !== undefined) return [{ id, access, xpath }];
  return reference !== undefined ? [{ id, access, reference }] : [];
}

export const isSamePermission = (left: AclPermission, right: AclPermission): boolean =>
  left.access === right.access && left.xpath === right.xpath && left.reference === right.reference;

const formatPermission = ({ access, xpath, reference }: AclPermission): string =>
  `${access} ${xpath === undefined ? `id ${reference}` : `xpath ${xpath}`}`;

/** Returns the ids that the role's permissions refer to and that are not in the CIB. */
export function missingAclReferences(cib: Cib, { permissions }: DeclaredAclRole): string[] {
  return permissions.flatMap(({ reference }) => (reference === undefined || cib.ids.has(reference) ? [] : [reference]));
}

/**
 * Returns the commands that create or update the role and assign it to the declared users and groups. Permissions and
 * assignments that were added outside Pulumi are kept, and so are the users' other roles.
 *
 * @param previous the previous declaration, or undefined if the role is newly declared
 * @param adopts whether a newly declared role may be updated if it already exists and differs
 * @throws PacemakerError (conflict) if the id is in use, an existing role differs, or a permission refers to a missing
 *   object
 */
export function planAclRole(
  cib: Cib,
  declared: DeclaredAclRole,
  previous: DeclaredAclRole | undefined,
  adopts: boolean,
): PcsCommand[] {
  const { id, description } = declared;
  const existing = readAclRole(cib, id);
  if (!existing) assertIdUnused(cib, id);
  const missing = missingAclReferences(cib, declared);
  if (missing.length > 0)
    throw refusedChange(
      `${id}: a permission refers to ${missing.join(", ")}, which the cluster's configuration does not contain. Use the resource's ` +
        `resourceId output, so that it is created before the role, or fix the id.`,
    );
  // The name of an ACL group becomes its id, which must be unique in the CIB. This does not apply to the name of a
  // user.
  const conflictingGroup = declared.groups.find(
    (name) => !findSubject(cib, "acl_group", name) && (cib.ids.has(name) || name === id),
  );
  if (conflictingGroup !== undefined)
    throw refusedChange(
      `${id}: the group ${conflictingGroup} cannot be given the role: the configuration already uses its name as the id of ` +
        `${conflictingGroup === id ? "this role" : `a <${cib.ids.get(conflictingGroup)}>`}. Give the role to the group's users, or rename the object that has this id.`,
    );
  if (existing && !previous && !adopts) assertNoDifferences(id, roleDifferences(existing, declared));
  const permissionsToAdd = declared.permissions.filter(
    (permission) => !existing?.permissions.some((other) => isSamePermission(permission, other)),
  );
  const newDescription = description !== undefined && description !== existing?.description ? description : undefined;
  // Clear a description by writing an empty string, which pcs and Pacemaker treat as no description.
  const clearedDescription =
    description === undefined && previous?.description !== undefined && existing ? "" : undefined;
  return [
    ...(!existing || permissionsToAdd.length > 0 || (newDescription ?? clearedDescription) !== undefined
      ? [writeAclRole(id, newDescription ?? clearedDescription, withPermissionIds(cib, id, permissionsToAdd))]
      : []),
    ...(previous?.permissions ?? [])
      .filter((permission) => !declared.permissions.some((other) => isSamePermission(permission, other)))
      .flatMap((permission) => existing?.permissions.find((other) => isSamePermission(permission, other)) ?? [])
      .map((permission) => deleteByXPath(`//acls/acl_role/acl_permission[@id="${permission.id}"]`)),
    ...(["acl_target", "acl_group"] as const).flatMap((kind) => {
      const [declaredNames, previousNames] = [declared, previous].map((role) =>
        kind === "acl_target" ? role?.users : role?.groups,
      );
      const removedNames = (previousNames ?? []).filter((name) => !declaredNames?.includes(name));
      return [
        ...(declaredNames ?? []).flatMap((name) => planRoleAssignment(cib, kind, name, id)),
        ...removedNames.flatMap((name) => planRoleUnassignment(cib, kind, name, id)),
      ];
    }),
  ];
}

/** Gives each permission an unused id in the format that pcs uses, such as `ROLE-read`. */
function withPermissionIds(
  cib: Cib,
  role: string,
  permissions: readonly AclPermission[],
): (AclPermission & { id: string })[] {
  const ids = new Map(cib.ids);
  return permissions.map((permission) => {
    const id = unusedId({ ...cib, ids }, `${role}-${permission.access}`);
    ids.set(id, "acl_permission");
    return { ...permission, id };
  });
}

const findSubject = (cib: Cib, kind: AclSubject, name: string) =>
  children(aclsOf(cib), kind).find((subject) => subjectName(subject) === name);

function planRoleAssignment(cib: Cib, kind: AclSubject, name: string, role: string): PcsCommand[] {
  const subject = findSubject(cib, kind, name);
  if (subject && assignedRoleIds(subject).includes(role)) return [];
  return [assignAclRole(kind, subject?.attributes.id ?? name, role)];
}

/**
 * Returns the commands that take a role from a user or group. As in pcs, the user or group is deleted with its last
 * role, because without a role it is denied everything.
 */
function planRoleUnassignment(cib: Cib, kind: AclSubject, name: string, role: string): PcsCommand[] {
  const element = findSubject(cib, kind, name);
  const roles = element ? assignedRoleIds(element) : [];
  if (!roles.includes(role)) return [];
  const xpathPrefix = `//acls/${kind}[@id="${element!.attributes.id}"`;
  // The XPath checks for remaining roles when it runs, because the same transaction may assign or remove another role.
  return [deleteByXPath(`${xpathPrefix}]/role[@id="${role}"]`), deleteByXPath(`${xpathPrefix} and not(role)]`)];
}

/**
 * Plans deleting the role together with its assignments, which would otherwise make the CIB invalid. If permissions or
 * assignments were added outside Pulumi, only the declared parts are removed, and `kept` describes the rest.
 */
export function planAclRoleDeletion(
  cib: Cib,
  declared: DeclaredAclRole,
): { commands: PcsCommand[]; kept: readonly string[] } {
  const { id } = declared;
  const existing = readAclRole(cib, id);
  if (!existing) return { commands: [], kept: [] };
  const kept = describeUndeclaredParts(cib, existing, declared);
  const emptyRole = { id, permissions: [], users: [], groups: [] };
  if (kept.length > 0) return { commands: planAclRole(cib, emptyRole, declared, false), kept };
  return {
    commands: [
      ...existing.users.flatMap((name) => planRoleUnassignment(cib, "acl_target", name, id)),
      ...existing.groups.flatMap((name) => planRoleUnassignment(cib, "acl_group", name, id)),
      deleteByXPath(`//acls/acl_role[@id="${id}"]`),
    ],
    kept,
  };
}

/**
 * Describes the permissions, users and groups of a role that the program did not declare. Permissions are listed by the
 * ids that pcs shows.
 */
function describeUndeclaredParts(cib: Cib, existing: AclRoleInCib, declared: DeclaredAclRole): string[] {
  const declaredPermissions = existing.permissions.filter((permission) =>
    declared.permissions.some((other) => isSamePermission(permission, other)),
  );
  return [
    ...children(findRoleElement(cib, existing.id), "acl_permission")
      .map(({ attributes }) => attributes.id)
      .filter((permissionId) => !declaredPermissions.some(({ id }) => id === permissionId))
      .map((permissionId) => `the permission ${permissionId}`),
    ...existing.users.filter((name) => !declared.users.includes(name)).map((name) => `the user ${name}`),
    ...existing.groups.filter((name) => !declared.groups.includes(name)).map((name) => `the group ${name}`),
  ];
}

/** Returns one line of text for each declared part of the role that is missing or different in the CIB. */
function roleDifferences(existing: AclRoleInCib, declared: DeclaredAclRole): string[] {
  const { description, permissions } = declared;
  const describeMissingSubjects = (label: string, existingNames: readonly string[], declaredNames: readonly string[]) =>
    declaredNames
      .filter((name) => !existingNames.includes(name))
      .map((name) => `the ${label} ${name} does not have this role`);
  return [
    ...(description !== undefined && description !== existing.description
      ? [`its description is ${existing.description ?? "none"}, but the program declares ${description}`]
      : []),
    ...permissions
      .filter((permission) => !existing.permissions.some((other) => isSamePermission(permission, other)))
      .map((permission) => `it has no permission ${formatPermission(permission)}`),
    ...describeMissingSubjects("user", existing.users, declared.users),
    ...describeMissingSubjects("group", existing.groups, declared.groups),
  ];
}
