/** Converts the tags, alerts and ACL roles in a CIB to declarations. */
import type { Cib } from "../../pacemaker/model/cib";
import { configurationOf } from "../../pacemaker/model/settings";
import { child, children, type XmlElement } from "../../pacemaker/model/xml";
import { readAclRole } from "../../pacemaker/plan/aclRole";
import { readAlert } from "../../pacemaker/plan/alert";
import { readTagResources } from "../../pacemaker/plan/tag";
import type { ConvertedObject } from "./declaration";
import { fitDeclaration } from "./fit";
import { describeUndeclaredAlertSets } from "./parts";
import { containsSecret } from "../../pacemaker/model/secrets";
import { toTypedValues } from "../../pacemaker/model/typedValues";

const sectionElements = (cib: Cib, section: string, name: string): XmlElement[] =>
  children(child(configurationOf(cib), section), name);

export function tagDeclarations(cib: Cib): ConvertedObject[] {
  return sectionElements(cib, "tags", "tag").map(({ attributes: { id = "" } }) =>
    fitDeclaration(id, [{ kind: "tag", inputs: { resources: readTagResources(cib, id) } }]),
  );
}

export function alertDeclarations(cib: Cib): ConvertedObject[] {
  return sectionElements(cib, "alerts", "alert").map((element) => {
    const { id = "" } = element.attributes;
    const { path, recipients, ...alert } = readAlert(cib, id)!;
    const commonInputs = ({ description, options, meta }: Omit<typeof alert, "id">) => ({
      description,
      options: toTypedValues(options),
      meta: toTypedValues(meta),
    });
    const inputs = {
      path,
      ...commonInputs(alert),
      recipients: recipients.map((recipient) => ({ value: recipient.value, ...commonInputs(recipient) })),
    };
    const left = [
      ...(child(element, "select") ? ["its event filter (<select>)"] : []),
      ...describeUndeclaredAlertSets(element),
      ...children(element, "recipient").flatMap((recipient) => {
        const { id, value } = recipient.attributes;
        const name = containsSecret(value) ? id : value;
        return describeUndeclaredAlertSets(recipient, ` of the recipient ${name}`);
      }),
    ];
    return fitDeclaration(id, [{ kind: "alert", inputs, left }]);
  });
}

export function roleDeclarations(cib: Cib): ConvertedObject[] {
  return sectionElements(cib, "acls", "acl_role").map((element) => {
    const { id = "" } = element.attributes;
    const { description, permissions, users, groups } = readAclRole(cib, id)!;
    const inputs = {
      description,
      permissions: permissions.map(({ id: permissionId, ...permission }) => (void permissionId, permission)),
      users,
      groups,
    };
    const hasAllPermissions = permissions.length === children(element, "acl_permission").length;
    const left = hasAllPermissions ? [] : ["its permissions by element type (object-type)"];
    return fitDeclaration(id, [{ kind: "aclRole", inputs, left }]);
  });
}
