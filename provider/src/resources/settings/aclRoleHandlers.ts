/** The resource type behind `AclRole`. */
import { z } from "zod";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { refusedChange } from "../../common/errors";
import type { Cib } from "../../pacemaker/model/cib";
import type { AclPermission } from "../../pacemaker/pcs/commands";
import {
  isSamePermission,
  missingAclReferences,
  planAclRole,
  planAclRoleDeletion,
  readAclRole,
  type DeclaredAclRole,
} from "../../pacemaker/plan/aclRole";
import type { AclRoleArgs } from "./aclRole";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { adopt, connection, id, text, oneOf } from "../../engine/lifecycle/schema";
import { previousIfSameObject } from "../../engine/lifecycle/replacements";
import { settingsLifecycle, withKeptWarning } from "./lifecycle";
import { dependencyTimeoutSeconds, waitForDependencies } from "../../engine/changes/dependencies";
import { hasAcls } from "../../engine/lifecycle/ownerMarks";

const isUserName = (value: string): boolean => /^[^\s\p{Cc}"'<>&]+$/u.test(value);
/** A rough syntax check: the path is absolute, and its quotes, brackets and parentheses are balanced. */
const isXPath = (value: string): boolean => {
  const unquoted = value.replace(/"[^"]*"|'[^']*'/g, "");
  const count = (character: string) => unquoted.split(character).length;
  return /^\(*\//.test(value) && !/["']/.test(unquoted) && count("[") === count("]") && count("(") === count(")");
};

const permission = z
  .strictObject(
    {
      access: oneOf(["read", "write", "deny"]),
      xpath: text(`an XPath of the configuration, such as "/cib" or "//constraints"`, isXPath).optional(),
      reference: id.optional(),
    },
    { error: `must be an object such as { access: "read", xpath: "/cib" }` },
  )
  .superRefine(({ xpath, reference }, context) => {
    if ((xpath === undefined) === (reference === undefined))
      context.addIssue({ code: "custom", message: `must have either "xpath" or "reference"` });
  });

/** Whether the value is a valid XML id. The CIB uses the name of a group as the id of its `acl_group` element. */
const isXmlId = (value: string): boolean => /^[A-Za-z_][\w.-]*$/.test(value);

const nameList = (accountType: string, isValid: (value: string) => boolean) =>
  z
    .array(text(`the name of a ${accountType} on the nodes`, isValid))
    .refine((items) => new Set(items).size === items.length, { error: "contains the same name twice" })
    .optional();

const permissionKey = ({ access, xpath, reference }: z.output<typeof permission>) =>
  JSON.stringify([access, xpath, reference]);

const schema = inputsOf<AclRoleArgs>()({
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  description: text("a single-line string", (value) => value !== "" && !/\p{Cc}/u.test(value)).optional(),
  permissions: z
    .array(permission)
    .min(1, "is empty, but a role must have at least one permission")
    .refine((items) => new Set(items.map(permissionKey)).size === items.length, {
      error: "contains the same permission twice",
    }),
  users: nameList("user", isUserName),
  groups: nameList("group", isXmlId),
});

type Inputs = z.output<typeof schema>;

const toDeclared = (inputs: Inputs): DeclaredAclRole => ({
  id: inputs.resourceId,
  description: inputs.description,
  permissions: inputs.permissions as AclPermission[],
  users: inputs.users ?? [],
  groups: inputs.groups ?? [],
});

/** Returns warnings if the role has no effect, or if it may lock out the user that the provider logs in as. */
function findRoleWarnings(cib: Cib, inputs: Inputs): string[] {
  const { users = [], groups = [], permissions, connection } = inputs;
  const exemptUsers = users.filter((name) => ["root", "hacluster"].includes(name));
  const login = connection.user ?? "root";
  const isLoginSubjectToAcls = !["root", "hacluster"].includes(login);
  const grantsFullAccess =
    permissions.every(({ access }) => access !== "deny") &&
    permissions.some(({ access, xpath }) => access === "write" && xpath === "/cib");
  const consequence = `if that user cannot write to /cib, the next run will fail.`;
  return [
    ...(hasAcls(cib) ? [] : [`has no effect until the cluster property enable-acl is true.`]),
    ...(exemptUsers.length > 0
      ? [`does not restrict ${exemptUsers.join(" and ")}: Pacemaker always gives them full access.`]
      : []),
    ...(isLoginSubjectToAcls && !grantsFullAccess && users.includes(login)
      ? [`restricts ${login}, the user that this program uses on the cluster: ${consequence}`]
      : []),
    ...(isLoginSubjectToAcls && !grantsFullAccess && groups.length > 0
      ? [
          `also restricts ${login}, the user that this program uses on the cluster, if it is a member of ${groups.join(" or ")}: ${consequence}`,
        ]
      : []),
  ];
}

const lifecycle = settingsLifecycle<Inputs, object>({
  plan(session, cib, inputs, previous, isPreview) {
    const desired = toDeclared(inputs);
    const previousInputs = previousIfSameObject(inputs, previous);
    const missing = isPreview ? missingAclReferences(cib, desired) : [];
    // In a preview, omit permissions on objects that the program may still create.
    const permissions = desired.permissions.filter(
      ({ reference }) => reference === undefined || !missing.includes(reference),
    );
    return {
      commands: planAclRole(
        cib,
        { ...desired, permissions },
        previousInputs && toDeclared(previousInputs),
        inputs.adopt === "update",
      ),
    };
  },
  planRemoval: (session, cib, state) => withKeptWarning(planAclRoleDeletion(cib, toDeclared(state))),
  findWarnings: ({ cib }, inputs) => findRoleWarnings(cib, inputs),
  waitForDependencies: (session, inputs) =>
    waitForDependencies(
      session,
      (cib) => missingAclReferences(cib, toDeclared(inputs)),
      (missing) =>
        refusedChange(
          `${inputs.resourceId}: a permission refers to ${missing}, which is not in the cluster's configuration after waiting ${dependencyTimeoutSeconds(session)} s ` +
            `to create the role. Pass the resource's own resourceId, so that it is created before the role, or ` +
            `fix the id.`,
        ),
    ),
});

export const aclRole = define<object>()({
  name: "aclRole",
  schema,
  ...lifecycle,

  async read({ session, state }) {
    const { cib } = await observeShared(session);
    const actual = readAclRole(cib, state.resourceId);
    if (!actual) return undefined;
    const keepExisting = (declaredNames: readonly string[] | undefined, existingNames: readonly string[]) =>
      declaredNames?.filter((name) => existingNames.includes(name));
    return {
      ...state,
      ...(state.description === undefined ? {} : { description: actual.description }),
      permissions: state.permissions.filter((declaredPermission) =>
        actual.permissions.some((actualPermission) =>
          isSamePermission(declaredPermission as AclPermission, actualPermission),
        ),
      ),
      ...(state.users ? { users: keepExisting(state.users, actual.users) } : {}),
      ...(state.groups ? { groups: keepExisting(state.groups, actual.groups) } : {}),
    };
  },
});
