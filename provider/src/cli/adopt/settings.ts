/**
 * Converts fencing levels, cluster properties, defaults, node attributes, tags, alerts and ACL roles to declarations.
 */
import type { Cib } from "../../pacemaker/model/cib";
import { findProperty, propertyNames, withoutOverriddenProperties } from "../../pacemaker/model/propertyNames";
import {
  configurationOf,
  nodeSettings,
  propertySets,
  unconditionalValues,
  type SettingSet,
} from "../../pacemaker/model/settings";
import { child, children, type XmlElement } from "../../pacemaker/model/xml";
import { findDefaultsSet, readDefaultsRule } from "../../pacemaker/plan/defaults";
import { nodeModes } from "../../pacemaker/plan/nodeAttributes";
import { readFencingLevels } from "../../pacemaker/plan/stonithLevel";
import { reservedClusterProperties } from "../../resources/settings/clusterPropertiesHandlers";
import { id as idSchema } from "../../engine/lifecycle/schema";
import {
  withoutAgentValues,
  withoutMeasuredNodeUtilization,
  describeOperatorSettings,
  describeUndeclaredAlertSets,
} from "./parts";
import { omit, type ConvertedObject, type Undeclared } from "./declaration";
import { fitDeclaration } from "./fit";
import { toTypedValue, toTypedValues } from "../../pacemaker/model/values";
import { gateDefaultsPrefix } from "../../pacemaker/marks/gate";
import { gateMetaDefault } from "../../pacemaker/model/gate";
import { isOutdatedAttribute } from "../../pacemaker/marks/outdated";
import { isHealthCheck } from "../../pacemaker/model/healthCheck";
import { isUnfencedAttribute } from "../../pacemaker/marks/unfenced";
import { readAclRole } from "../../pacemaker/plan/aclRole";
import { readAlert } from "../../pacemaker/plan/alert";
import { readTagResources } from "../../pacemaker/plan/tag";
import { containsSecret } from "../../pacemaker/model/secrets";

const isValidId = (name: string): boolean => idSchema.safeParse(name).success;

/** Declares each level of the fencing topology. */
export function levelDeclarations(cib: Cib): ConvertedObject[] {
  return readFencingLevels(cib).map(({ id, target, level, devices }) => {
    const targetInputs =
      "attribute" in target ? { attribute: { name: target.attribute, value: target.value } } : target;
    // The CIB id of a level is not descriptive, so name it after its node and number if that name is valid and free.
    const name = "node" in target ? `${target.node}-${level}` : id;
    const isFree = isValidId(name) && !cib.ids.has(name);
    const inputs = { ...targetInputs, level, devices };
    return fitDeclaration(isFree ? name : id, [{ kind: "stonithLevel", inputs }]);
  });
}

/** Properties that are never declared: those that Pacemaker writes, and maintenance-mode, which operators control. */
const excludedProperties = [...Object.keys(reservedClusterProperties), "maintenance-mode"];

/** Declares the cluster properties as one ClusterProperties resource named "properties". */
export function propertyDeclarations(cib: Cib): ConvertedObject[] {
  const sets = propertySets(cib);
  const configured = unconditionalValues(sets);
  const effective = withoutOverriddenProperties(configured, cib.text);
  const agentFiltered = withoutAgentValues(omit(effective, ...excludedProperties));
  const ruleFiltered = withoutRuleBasedValues(sets, agentFiltered.declarable);
  const properties = toTypedValues(ruleFiltered.declarable);
  const left = [
    ...describeOperatorSettings(effective, ["maintenance-mode"]),
    ...Object.keys(omit(configured, ...Object.keys(effective))).map(
      (name) => `${name}, which ${findProperty(effective, name).name} overrides`,
    ),
    ...agentFiltered.left,
    ...ruleFiltered.left,
  ];
  return [
    ...declareOrReport(left, "properties", Object.keys(properties).length > 0, () =>
      fitDeclaration("properties", [{ kind: "clusterProperties", inputs: { properties }, left }]),
    ),
    ...findUndeclarableSets(sets, "properties"),
  ];
}

/**
 * Removes the values that a set with a rule also defines. They cannot be declared, because one would hide the other.
 */
function withoutRuleBasedValues(sets: readonly SettingSet[], values: Readonly<Record<string, string>>) {
  const names = Object.keys(values).filter((name) =>
    sets.some((set) => set.isRuled && propertyNames(name).some((alias) => alias in set.values)),
  );
  return { declarable: omit(values, ...names), left: names.map((name) => `${name}, which a rule sets too`) };
}

/**
 * Returns the result of `declare` if there are values to declare. Otherwise reports the notes in `left`, if any, as an
 * undeclared object, so that the program still mentions them.
 */
function declareOrReport(
  left: readonly string[],
  id: string,
  hasValues: boolean,
  declare: () => ConvertedObject,
): ConvertedObject[] {
  if (hasValues) return [declare()];
  return left.length > 0 ? [{ id, why: `has ${left.join("; ")}` }] : [];
}

const defaultsSections = [
  { of: "resources", section: "rsc_defaults", kind: "resourceDefaults" },
  { of: "operations", section: "op_defaults", kind: "operationDefaults" },
] as const;

/** Declares each non-empty set of meta attributes in rsc_defaults and op_defaults. */
export function defaultsDeclarations(cib: Cib): ConvertedObject[] {
  return defaultsSections.flatMap(({ of, section, kind }) =>
    (child(configurationOf(cib), section)?.children ?? []).flatMap(({ name, attributes, children: setChildren }) => {
      const { id = "", "id-ref": referencedId, score } = attributes;
      if (referencedId !== undefined) return [referencedSet(referencedId, section)];
      if (name !== "meta_attributes")
        return [{ id, why: `is a <${name}> element, which no resource type can declare` }];
      const set = findDefaultsSet(cib, of, id)!;
      const isMark = id.startsWith(gateDefaultsPrefix);
      const values = isMark ? omit(set.values, gateMetaDefault[0]) : set.values;
      if (isMark && Object.keys(values).length === 0) return [];
      const inputs = {
        values: toTypedValues(values),
        rule: readDefaultsRule(set),
        score: score === undefined ? undefined : toTypedValue(score),
      };
      return setChildren.length === 0 ? [] : [fitDeclaration(id, [{ kind, inputs }])];
    }),
  );
}

/** Declares the attributes and utilization of each node that has any. Remote nodes are reported as undeclared. */
export function nodeDeclarations(cib: Cib): ConvertedObject[] {
  const resourceNames = chooseNodeResourceNames(cib.nodes);
  // A ban that outlasts a reboot is a permanent attribute.
  const checks = [...cib.primitives.values()].filter(isHealthCheck).map(({ id }) => id);
  return children(child(configurationOf(cib), "nodes"), "node").flatMap(
    ({ attributes: { id = "", uname: node = id, type = "member" } }) => {
      const { attributes, utilization } = nodeSettings(cib, node)!;
      const configured = unconditionalValues(attributes);
      const marks = Object.keys(configured).filter(
        (name) => isOutdatedAttribute(name) || isUnfencedAttribute(name) || checks.includes(name),
      );
      const agentFiltered = withoutAgentValues(omit(configured, ...nodeModes, ...marks));
      const ruleFiltered = withoutRuleBasedValues(attributes, agentFiltered.declarable);
      const capacity = withoutMeasuredNodeUtilization(cib, unconditionalValues(utilization));
      const inputs = {
        attributes: toTypedValues(ruleFiltered.declarable),
        utilization: toTypedValues(capacity.declarable),
      };
      const left = [
        ...describeOperatorSettings(configured, nodeModes),
        ...agentFiltered.left,
        ...ruleFiltered.left,
        ...capacity.left,
      ];
      const hasValues = Object.values(inputs).some((values) => Object.keys(values).length > 0);
      if (type !== "member" && type !== "normal") return [{ id: node, why: "is a remote node" }];
      return [
        ...declareOrReport(left, node, hasValues, () =>
          fitDeclaration(resourceNames.get(node)!, [{ kind: "nodeAttributes", inputs: { node, ...inputs }, left }]),
        ),
        ...findUndeclarableSets([...attributes, ...utilization], node),
      ];
    },
  );
}

/**
 * Chooses the name of each node's NodeAttributes resource. A node name that is not a valid id, for example because it
 * starts with a digit, is sanitized and prefixed with "node-".
 */
function chooseNodeResourceNames(nodes: readonly string[]): ReadonlyMap<string, string> {
  const names = new Map(nodes.filter(isValidId).map((node) => [node, node]));
  for (const node of nodes.filter((name) => !isValidId(name))) {
    let name = `node-${node.replace(/[^A-Za-z0-9_.-]/g, "-")}`;
    while ([...names.values()].includes(name)) name += "-";
    names.set(node, name);
  }
  return names;
}

/** Reports the attribute sets that cannot be declared: those with a rule, and id-ref references to another set. */
function findUndeclarableSets(sets: readonly SettingSet[], owner: string): Undeclared[] {
  return sets.flatMap(({ id, isRuled, element }) => {
    const referencedId = element.attributes["id-ref"];
    if (referencedId !== undefined) return [{ ...referencedSet(referencedId, owner), owner }];
    return isRuled ? [{ id, why: "applies only while its rule matches", owner }] : [];
  });
}

/** Reports an attribute set that `referrer` includes through an id-ref. */
const referencedSet = (id: string, referrer: string): Undeclared => ({
  id,
  why: `also applies to ${referrer} through an id-ref, which no resource type can declare`,
});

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
