/** What is no resource of the cluster, as the classes of this package declare it. */
import type { Cib } from "../model/cib";
import {
  findProperty,
  propertyNames,
  withoutOverridden,
} from "../model/propertyNames";
import {
  configurationOf,
  nodeSettings,
  propertySets,
  valuesOf,
  type SettingSet,
} from "../model/settings";
import { child, children } from "../model/xml";
import { defaultsIn, ruleOf } from "../plan/defaults";
import { modes } from "../plan/nodeAttributes";
import { levelsIn } from "../plan/stonithLevel";
import { ownProperties } from "../resources/settings/clusterProperties";
import { id as idSchema } from "../lifecycle/schema";
import { withoutAgents, withoutMeasured } from "./agentValues";
import type { Found, Undeclared } from "./declaration";
import { fitted } from "./fit";
import { operatorsIn } from "./parts";
import { omit, plainValue, plainValues } from "./spelling";

const isId = (name: string): boolean => idSchema.safeParse(name).success;

/** The levels of the fencing topology. */
export function levelDeclarations(cib: Cib): Found[] {
  return levelsIn(cib).map(({ id, target, level, devices }) => {
    const whom =
      "attribute" in target
        ? { attribute: { name: target.attribute, value: target.value } }
        : target;
    // Pacemaker's ids say nothing; a level is known by whom it is for, and its number.
    const name = "node" in target ? `${target.node}-${level}` : id;
    const isFree = isId(name) && !cib.ids.has(name);
    const inputs = { ...whom, level, devices };
    return fitted(isFree ? name : id, [{ kind: "stonithLevel", inputs }]);
  });
}

/** What Pacemaker says itself, and what an operator says for a time. */
const notDeclared = [...Object.keys(ownProperties), "maintenance-mode"];

export function propertyDeclarations(cib: Cib): Found[] {
  const sets = propertySets(cib);
  const given = valuesOf(sets);
  const all = withoutOverridden(given, cib.text);
  const agents = withoutAgents(omit(all, ...notDeclared));
  const own = withoutRuled(sets, agents.given);
  const properties = plainValues(own.given);
  const left = [
    ...operatorsIn(all, ["maintenance-mode"]),
    ...Object.keys(omit(given, ...Object.keys(all))).map(
      (name) => `${name}, which ${findProperty(all, name).name} overrides`,
    ),
    ...agents.left,
    ...own.left,
  ];
  return [
    ...declaredOr(left, "properties", Object.keys(properties).length > 0, () =>
      fitted("properties", [
        { kind: "clusterProperties", inputs: { properties }, left },
      ]),
    ),
    ...notPlain(sets, "properties"),
  ];
}

/** What a rule says otherwise at times cannot be declared, as one would hide the other. */
function withoutRuled(
  sets: readonly SettingSet[],
  values: Readonly<Record<string, string>>,
) {
  const names = Object.keys(values).filter((name) =>
    sets.some(
      (set) =>
        set.isRuled && propertyNames(name).some((one) => one in set.values),
    ),
  );
  return {
    given: omit(values, ...names),
    left: names.map((name) => `${name}, which a rule sets too`),
  };
}

/** Where nothing is to be declared, what is left is said all the same. */
function declaredOr(
  left: readonly string[],
  id: string,
  isDeclared: boolean,
  declare: () => Found,
): Found[] {
  if (isDeclared) return [declare()];
  return left.length > 0 ? [{ id, why: `has ${left.join("; ")}` }] : [];
}

const defaults = [
  { of: "resources", section: "rsc_defaults", kind: "resourceDefaults" },
  { of: "operations", section: "op_defaults", kind: "operationDefaults" },
] as const;

export function defaultsDeclarations(cib: Cib): Found[] {
  return defaults.flatMap(({ of, section, kind }) =>
    (child(configurationOf(cib), section)?.children ?? []).flatMap(
      ({ name, attributes, children: parts }) => {
        const { id = "", "id-ref": other, score } = attributes;
        if (other !== undefined) return [referred(other, section)];
        if (name !== "meta_attributes")
          return [{ id, why: `is a <${name}>, which no resource declares` }];
        const set = defaultsIn(cib, of, id)!;
        const inputs = {
          values: plainValues(set.values),
          rule: ruleOf(set),
          score: score === undefined ? undefined : plainValue(score),
        };
        return parts.length === 0 ? [] : [fitted(id, [{ kind, inputs }])];
      },
    ),
  );
}

export function nodeDeclarations(cib: Cib): Found[] {
  const names = namesOf(cib.nodes);
  return children(child(configurationOf(cib), "nodes"), "node").flatMap(
    ({ attributes: { id = "", uname: node = id, type = "member" } }) => {
      const { attributes, utilization } = nodeSettings(cib, node)!;
      const all = valuesOf(attributes);
      const agents = withoutAgents(omit(all, ...modes));
      const own = withoutRuled(attributes, agents.given);
      const capacity = withoutMeasured(cib, valuesOf(utilization));
      const inputs = {
        attributes: plainValues(own.given),
        utilization: plainValues(capacity.given),
      };
      const left = [
        ...operatorsIn(all, modes),
        ...agents.left,
        ...own.left,
        ...capacity.left,
      ];
      const isDeclared = Object.values(inputs).some(
        (values) => Object.keys(values).length > 0,
      );
      if (type !== "member" && type !== "normal")
        return [{ id: node, why: "is a remote node" }];
      return [
        ...declaredOr(left, node, isDeclared, () =>
          fitted(names.get(node)!, [
            { kind: "nodeAttributes", inputs: { node, ...inputs }, left },
          ]),
        ),
        ...notPlain([...attributes, ...utilization], node),
      ];
    },
  );
}

/** By node: what Pulumi calls its attributes. A name that begins with a digit is no name there. */
function namesOf(nodes: readonly string[]): ReadonlyMap<string, string> {
  const names = new Map(nodes.filter(isId).map((node) => [node, node]));
  for (const node of nodes.filter((one) => !isId(one))) {
    let name = `node-${node.replace(/[^A-Za-z0-9_.-]/g, "-")}`;
    while ([...names.values()].includes(name)) name += "-";
    names.set(node, name);
  }
  return names;
}

/** Sets that do not hold at all times, or stand elsewhere. */
function notPlain(sets: readonly SettingSet[], of: string): Undeclared[] {
  return sets.flatMap(({ id, isRuled, element }) => {
    const other = element.attributes["id-ref"];
    if (other !== undefined) return [{ ...referred(other, of), of }];
    return isRuled ? [{ id, why: "holds only while its rule does", of }] : [];
  });
}

const referred = (id: string, by: string): Undeclared => ({
  id,
  why: `counts for ${by} too, which refers to it: no resource declares that`,
});
