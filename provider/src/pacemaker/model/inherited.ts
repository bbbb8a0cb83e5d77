/** Resolves a resource's meta attribute through its template, its parents and the resource defaults. */
import {
  sortSetsByPrecedence,
  resolvedChildren,
  isTrue,
  isFalse,
  type Placement,
  type PlacedObject,
} from "./placement";
import { evaluateRule } from "./rule";
import { child, children, type XmlElement } from "./xml";
import { agentOf } from "./cib";

/** The effective value of a resource's meta attribute, and the place in the CIB that defines it. */
export interface ResolvedMeta {
  readonly value: string;
  /**
   * Where the value is defined: in the resource itself, its template, an enclosing group or clone, or the resource
   * defaults.
   */
  readonly by: "itself" | "template" | "parent" | "defaults";
  /** The id of the resource or template that defines the value. For the resource defaults, the id of the set. */
  readonly holder: string;
  /** The id of the `<meta_attributes>` set that defines the value. */
  readonly set: string;
  /** Whether the set has a rule, so that the value applies only conditionally, for example at certain hours. */
  readonly isRuled: boolean;
  /** Whether the value is defined on a fencing device. From pcs 0.12 on, "pcs resource" rejects fencing devices. */
  readonly isFencing: boolean;
  /** Whether the value is defined on a bundle. "pcs resource meta" does not support bundles in pcs 0.11. */
  readonly isBundle?: true;
  /** Whether the value is in a set other than the resource's first. pcs edits only the first set. */
  readonly isBehind?: true;
}

/**
 * Returns the effective value of a meta attribute at the time `now`. The first definition wins, in this order: the
 * resource's own sets, its template, its enclosing group or clone, and the resource defaults.
 */
export function resolveMeta(placement: Placement, id: string, name: string, now: number): ResolvedMeta | undefined {
  const resource = placement.objects.get(id);
  if (!resource) return undefined;
  const { element, parent } = resource;
  const template = placement.byId.get(element.attributes.template ?? "");
  const agent = agentOf(template ?? element);
  const context = { now, ...(agent === "" ? {} : { agent }) };
  const [firstSet] = children(element, "meta_attributes");
  const findInSets = (
    sets: readonly XmlElement[],
    by: ResolvedMeta["by"],
    holder?: string,
  ): ResolvedMeta | undefined => {
    for (const set of sortSetsByPrecedence(sets)) {
      const rule = child(set, "rule");
      if (rule && evaluateRule(rule, context) !== true) continue;
      const pair = children(set, "nvpair").find(({ attributes }) => attributes.name === name);
      if (pair)
        return {
          value: pair.attributes.value ?? "",
          by,
          holder: holder ?? set.attributes.id ?? "",
          set: set.attributes.id ?? "",
          isRuled: rule !== undefined,
          isFencing: by === "itself" && element.attributes.class === "stonith",
          ...(by === "itself" && element.name === "bundle" ? { isBundle: true as const } : {}),
          ...(by === "itself" && set.attributes.id !== firstSet?.attributes.id ? { isBehind: true as const } : {}),
        };
    }
    return undefined;
  };
  const templateId = template?.attributes.id;
  const resolveInParent = () => {
    const parentValue = parent === undefined ? undefined : resolveMeta(placement, parent, name, now);
    return parentValue?.by === "itself" ? { ...parentValue, by: "parent" as const } : parentValue;
  };
  return (
    findInSets(resolvedChildren(placement, element, "meta_attributes"), "itself", id) ??
    (template && findInSets(resolvedChildren(placement, template, "meta_attributes"), "template", templateId)) ??
    resolveInParent() ??
    findInSets(placement.defaults, "defaults")
  );
}

/**
 * Returns the command with which an operator can remove a meta attribute from the place that defines it. The command
 * uses cibadmin for templates, sets with a rule and sets after the first, because pcs cannot edit those.
 */
export function commandToRemoveMeta(resolved: ResolvedMeta, name: string): string {
  const { by, holder, set, isRuled, isFencing, isBundle, isBehind } = resolved;
  if (by === "defaults") return `pcs resource defaults set update ${holder} meta ${name}=`;
  if (by === "template" || isRuled || isBehind)
    return `cibadmin --delete --force --xpath "//meta_attributes[@id='${set}']/nvpair[@name='${name}']"`;
  if (isBundle) return `pcs resource bundle update ${holder} meta ${name}=`;
  return `pcs ${isFencing ? "stonith" : "resource"} meta ${holder} ${name}=`;
}

/**
 * Describes, for use in a message, the object that defines a meta attribute, such as "the template web" or "a rule of
 * web_ip".
 */
export function describeMetaSource({ by, holder, isRuled }: ResolvedMeta): string {
  const source =
    by === "defaults" ? `the resource defaults (${holder})` : by === "template" ? `the template ${holder}` : holder;
  return isRuled ? `a rule of ${source}` : source;
}

/** Whether a resource can have several instances, that is, whether it is a clone, a promotable clone or a bundle. */
export function isCloneOrBundle({ kind }: PlacedObject): boolean {
  return kind === "clone" || kind === "master" || kind === "bundle";
}

/** Returns the meta attributes that keep Pacemaker from managing a resource, `is-managed` first. */
export function unmanagingSettings(placement: Placement, id: string, now: number): [name: string, ResolvedMeta][] {
  return Object.entries({ "is-managed": isFalse, maintenance: isTrue }).flatMap(([name, applies]) => {
    const setting = resolveMeta(placement, id, name, now);
    return setting && applies(setting.value) ? [[name, setting]] : [];
  });
}
