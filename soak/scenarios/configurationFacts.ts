/** Reduces a CIB to what it means, so that two configurations can be compared without their generated ids and spellings. */
import { parseCib, type ConfiguredOperation } from "../../provider/src/pacemaker/model/cib";
import { parseDuration, parsePrefix, normalizeRole } from "../../provider/src/pacemaker/model/values";
import { configurationOf } from "../../provider/src/pacemaker/model/settings";
import { child, type XmlElement } from "../../provider/src/pacemaker/model/xml";
import { primitiveUtilization } from "../../provider/src/pacemaker/plan/primitive";

/** Attributes that mean the same as their absence. */
const defaults = [
  "boolean-op=and",
  "kind=Mandatory",
  "first-action=start",
  "then-action=start",
  "sequential=true",
  "loss-policy=stop",
  "resource-discovery=always",
  "role=started",
  "promotable=false",
];

function normalized(values: Readonly<Record<string, string>>): string[] {
  const spelled = (name: string, value: string) => {
    if (["interval", "timeout"].includes(name)) return parseDuration(value);
    if (name === "cidr_netmask") return parsePrefix(value);
    return name.endsWith("role") ? normalizeRole(value) : value;
  };
  return Object.entries(values)
    .map(([name, value]) => `${name}=${spelled(name, value)}`)
    .filter((pair) => !defaults.includes(pair))
    .sort();
}

/** Elements whose id refers to another object. */
const references = ["resource_ref", "obj_ref", "role"];

function elementText({ name, attributes, children }: XmlElement): string {
  const { id = "", ...others } = attributes;
  const own = normalized(references.includes(name) ? { id } : others);
  // The score of a rule only counts in a location constraint.
  const inner = children.map((one) =>
    elementText(
      one.name === "rule" && name !== "rsc_location" ? { ...one, attributes: { ...one.attributes, score: "0" } } : one,
    ),
  );
  const isOrdered = children.some((one) => one.name.startsWith("resource_"));
  return `${name}(${[...own, ...(isOrdered ? inner : inner.sort())].join(" ")})`;
}

function operationText({ name, interval, attributes, nested = [] }: ConfiguredOperation): string {
  return [name, ...normalized({ interval, ...attributes }), ...nested.map(elementText)].join(" ");
}

/**
 * Returns the facts about each object, by id.
 *
 * @param original an earlier CIB. pcs gives a new resource the agent's operations for each name that is not declared, so
 *   operations with a name that the resource did not have there are left out.
 */
export function factsOf(text: string, original = text): Map<string, unknown> {
  const cib = parseCib(text);
  const earlier = parseCib(original).primitives;
  const facts = new Map<string, unknown>();
  for (const one of cib.primitives.values()) {
    const names = earlier.get(one.id)?.operations.map(({ name }) => name);
    facts.set(one.id, {
      // On Debian 12, a new SmtpStack runs the instance postfix@- instead of the empty wrapper unit postfix.
      agent: one.agent.replace(/(@-)?(\.service)?$/, ""),
      options: normalized(one.options),
      meta: normalized(one.meta),
      utilization: primitiveUtilization(one),
      operations: one.operations
        .filter(({ name }) => names?.includes(name))
        .map(operationText)
        .sort(),
    });
  }
  for (const { id, members, meta } of cib.groups.values()) facts.set(id, { members, meta: normalized(meta) });
  for (const { id, content, meta } of cib.clones.values()) facts.set(id, { content, meta: normalized(meta) });
  const section = (name: string) => child(configurationOf(cib), name)?.children ?? [];
  for (const name of ["constraints", "tags", "alerts", "acls", "rsc_defaults", "op_defaults", "nodes", "crm_config"])
    for (const element of section(name)) facts.set(element.attributes.id!, elementText(element));
  // A stack marks what it has created.
  facts.delete("pulumi-cluster-marks");
  facts.set("fencing levels", section("fencing-topology").map(elementText).sort());
  return facts;
}
