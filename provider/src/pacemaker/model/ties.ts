/** Finds in the CIB the resources that are tied to each other. */
import type { Cib } from "./cib";
import { descendants, parseXml, type XmlElement } from "./xml";

/**
 * Returns the ids that a chain of groups, clones and constraints connects with the service, in either direction.
 * pacemaker/ties.py of the Python package applies the same rule on the nodes.
 *
 * @param further sets of ids that are tied together, but not yet in the CIB
 */
export function findTiedIds(cib: Cib, service: string, further: readonly (readonly string[])[] = []): Set<string> {
  const idsIn = (element: XmlElement, ...names: string[]): string[] =>
    [...descendants(element)].flatMap((one) => (names.includes(one.name) ? (one.attributes.id ?? []) : []));
  const constraints = cib.constraints
    .filter(({ attributes }) => !attributes.score?.startsWith("-"))
    .map(({ attributes, element }) => [
      ...["rsc", "with-rsc", "first", "then", "ticket"].flatMap((name) => attributes[name] ?? []),
      ...idsIn(element, "resource_ref"),
    ]);
  // A tag or a template ties its resources only if a constraint names it.
  const named = new Set(constraints.flat());
  const containers = [...descendants(parseXml(cib.text))].flatMap((element) => {
    const { id = "", template = "" } = element.attributes;
    if (named.has(template)) return [[id, template]];
    const isTie = element.name === "tag" ? named.has(id) : /^(group|clone|master|bundle)$/.test(element.name);
    return isTie ? [[id, ...idsIn(element, "primitive", "obj_ref")]] : [];
  });
  return followTies(service, [...constraints, ...containers, ...further]);
}

/** Returns the ids that a chain of these sets connects with the first one. */
export function followTies(first: string, ties: readonly (readonly string[])[]): Set<string> {
  const tied = new Set([first]);
  for (const id of tied) for (const other of ties.filter((tie) => tie.includes(id)).flat()) tied.add(other);
  return tied;
}
