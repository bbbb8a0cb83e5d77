/** Tags, alerts and roles of the access control, as the classes of this package declare them. */
import type { Cib } from "../model/cib";
import { configurationOf } from "../model/settings";
import { child, children, type XmlElement } from "../model/xml";
import { roleIn } from "../plan/aclRole";
import { alertIn } from "../plan/alert";
import { tagIn } from "../plan/tag";
import type { Found } from "./declaration";
import { fitted } from "./fit";
import { partsOfAlert } from "./parts";
import { holdsSecret } from "../model/secrets";
import { plainValues } from "./spelling";

const elementsIn = (cib: Cib, section: string, name: string): XmlElement[] =>
  children(child(configurationOf(cib), section), name);

export function tagDeclarations(cib: Cib): Found[] {
  return elementsIn(cib, "tags", "tag").map(({ attributes: { id = "" } }) =>
    fitted(id, [{ kind: "tag", inputs: { resources: tagIn(cib, id) } }]),
  );
}

export function alertDeclarations(cib: Cib): Found[] {
  return elementsIn(cib, "alerts", "alert").map((element) => {
    const { id = "" } = element.attributes;
    const { path, recipients, ...own } = alertIn(cib, id)!;
    const part = ({ description, options, meta }: Omit<typeof own, "id">) => ({
      description,
      options: plainValues(options),
      meta: plainValues(meta),
    });
    const inputs = {
      path,
      ...part(own),
      recipients: recipients.map((one) => ({ value: one.value, ...part(one) })),
    };
    const left = [
      ...(child(element, "select") ? ["the events that it is for"] : []),
      ...partsOfAlert(element),
      ...children(element, "recipient").flatMap((one) => {
        const { id, value } = one.attributes;
        const name = holdsSecret(value) ? id : value;
        return partsOfAlert(one, ` of the recipient ${name}`);
      }),
    ];
    return fitted(id, [{ kind: "alert", inputs, left }]);
  });
}

export function roleDeclarations(cib: Cib): Found[] {
  return elementsIn(cib, "acls", "acl_role").map((element) => {
    const { id = "" } = element.attributes;
    const { description, permissions, users, groups } = roleIn(cib, id)!;
    const inputs = {
      description,
      permissions: permissions.map(({ id: own, ...one }) => (void own, one)),
      users,
      groups,
    };
    const isAll =
      permissions.length === children(element, "acl_permission").length;
    const left = isAll ? [] : ["permissions for a type of element"];
    return fitted(id, [{ kind: "aclRole", inputs, left }]);
  });
}
