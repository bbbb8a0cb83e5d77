/** Normalizes the configuration and the status of everything except the test's own resources. */
import { parseXml, one, all, type Element } from "../../harness/cluster/xml";

const isOwn = (id: string | undefined): boolean => /^own[_-]/.test(id ?? "");

const references = ["rsc", "with-rsc", "first", "then"];

/** Constraints that refer to the test's resources are deleted with them. */
const refersToOwn = ({ attributes, children }: Element): boolean =>
  references.some((name) => isOwn(attributes[name])) ||
  children.some((child) => refersToOwn(child) || (child.name === "resource_ref" && isOwn(child.attributes.id)));

const unordered = ["instance_attributes", "meta_attributes", "utilization", "cluster_property_set", "operations"];

/** Sections that are created on demand. An empty one is equivalent to none. */
const optional = ["tags", "constraints", "acls", "alerts", "fencing-topology"];

export function unrelatedConfiguration(cib: string): string {
  return render(one(parseXml(cib), "configuration"), "");
}

function render(element: Element, indent: string): string {
  const { id, name } = element.attributes;
  if (["primitive", "group"].includes(element.name) && isOwn(id)) return "";
  if (/^rsc_/.test(element.name) && refersToOwn(element)) return "";
  if (element.name === "obj_ref" && isOwn(id)) return "";
  if (element.name === "acl_permission" && isOwn(element.attributes.reference)) return "";
  if (name === "last-lrm-refresh") return "";
  const children = element.children
    .map((child) => ({ child, text: render(child, `${indent}  `) }))
    .filter(({ text }) => text !== "");
  // crm_diff reorders elements that have no id.
  const texts = [
    ...children.filter(({ child }) => child.attributes.id !== undefined),
    ...children.filter(({ child }) => child.attributes.id === undefined).sort((a, b) => (a.text < b.text ? -1 : 1)),
  ].map(({ text }) => text);
  if (unordered.includes(element.name)) texts.sort();
  if (texts.length === 0 && (optional.includes(element.name) || element.name === "tag")) return "";
  const attributes = Object.entries(element.attributes)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => ` ${key}="${value}"`);
  return [`${indent}<${element.name}${attributes.join("")}>`, ...texts].join("\n");
}

export function marksIn(cib: string): string[] {
  return cib.match(/<nvpair[^>]*name="pulumi-[^>]*>/g) ?? [];
}

/** Returns one line with the role, the flags and the nodes of each unrelated resource. */
export function statesOf(status: string): string {
  return all(parseXml(status), "resource")
    .filter(({ attributes }) => !isOwn(attributes.id))
    .map((resource) => {
      const { id, role, managed, failed } = resource.attributes;
      const nodes = all(resource, "node").map(({ attributes }) => attributes.name);
      return [id, role, managed, failed, ...nodes.sort()].join(" ");
    })
    .sort()
    .join("\n");
}

export function differenceOf(before: string, now: string): string {
  const [old, current] = [before.split("\n"), now.split("\n")];
  return [
    ...old.filter((line) => !current.includes(line)).map((line) => `- ${line}`),
    ...current.filter((line) => !old.includes(line)).map((line) => `+ ${line}`),
    ...(old.length === current.length && before !== now && [...old].sort().join() === [...current].sort().join()
      ? ["the order has changed"]
      : []),
  ].join("\n");
}
