/** Lists the names of a cluster's nodes, and finds node names in rules and in the options of fencing devices. */
import type { Cib, Primitive } from "./cib";
import { tokenizeRule } from "./ruleLanguage";

/** Returns the name of the remote node or guest node that a primitive defines, or an empty list. */
export function nodesDefinedBy({ id, agent, meta }: Pick<Primitive, "id" | "agent" | "meta">): string[] {
  if (agent === "ocf:pacemaker:remote") return [id];
  return meta["remote-node"] === undefined ? [] : [meta["remote-node"]];
}

/**
 * Returns the names of all cluster nodes, remote nodes and guest nodes. Remote and guest nodes are derived from their
 * primitives, because they appear in `<nodes>` only once they have a node attribute.
 */
export function nodeNames(cib: Cib): string[] {
  const remoteAndGuestNodes = [...cib.primitives.values()].flatMap(nodesDefinedBy);
  return [...new Set([...cib.nodes, ...remoteAndGuestNodes])];
}

/** Whether the name is that of a bundle's replica ("BUNDLE-0"), which Pacemaker treats as a node. */
export function isBundleNode(cib: Cib, name: string): boolean {
  const bundle = /^(.+)-\d+$/.exec(name)?.[1];
  return bundle !== undefined && cib.ids.get(bundle) === "bundle";
}

/** Whether the list contains the node name. Case is ignored, as Pacemaker does. */
export function includesNode(names: readonly string[], name: string): boolean {
  return names.some((candidate) => candidate.toLowerCase() === name.toLowerCase());
}

/**
 * Returns the node names that a rule compares `#uname` with, using `eq` or `ne`. The text can be the rule of a location
 * constraint or of a set of defaults.
 */
export function nodesInRule(text: string): string[] {
  const words = tokenizeRule(text);
  return words.flatMap((word, index) => {
    if (word !== "#uname") return [];
    const [operation = "", first = "", second = ")"] = words.slice(index + 1, index + 4);
    if (!/^(eq|ne)$/i.test(operation)) return [];
    const isTyped = !/^(and|or|\))$/i.test(second);
    if (isTyped) return /^string$/i.test(first) ? [second] : [];
    return first === "" ? [] : [first];
  });
}

/**
 * Returns the node names in a fencing device's `pcmk_delay_base`, which is either a single delay or a list such as
 * "node-01:5s;node-02:0s".
 */
export function nodesInDelays(text = ""): string[] {
  return text.split(/[\s;]+/).flatMap((entry) => /^([^:]+):/.exec(entry)?.[1] ?? []);
}

/** Returns the node names in a fencing device's `pcmk_host_list`, `pcmk_host_map` and `pcmk_delay_base`. */
export function nodesInFenceOptions({
  pcmk_host_list: list = "",
  pcmk_host_map: map = "",
  pcmk_delay_base: delays,
}: Primitive["options"]): string[] {
  return [
    ...list.split(/[\s,;]+/),
    ...map.split(/[\s;]+/).map((entry) => entry.replace(/[:=].*/, "")),
    ...nodesInDelays(delays),
  ].filter((name) => name !== "");
}
