/** The names of a cluster's nodes, and the places where text names nodes. */
import type { Cib, Primitive } from "./cib";
import { wordsOf } from "./ruleLanguage";

/** Returns the remote node or the guest node that a primitive makes, if any. */
export function nodesMadeBy({
  id,
  agent,
  meta,
}: Pick<Primitive, "id" | "agent" | "meta">): string[] {
  if (agent === "ocf:pacemaker:remote") return [id];
  return meta["remote-node"] === undefined ? [] : [meta["remote-node"]];
}

/** Returns the cluster nodes, remote nodes and guest nodes. The last two are in `<nodes>` only once they have an attribute. */
export function nodeNames(cib: Cib): string[] {
  const made = [...cib.primitives.values()].flatMap(nodesMadeBy);
  return [...new Set([...cib.nodes, ...made])];
}

/** Whether the name is that of a replica of a bundle, which is a node to Pacemaker. */
export function isBundleNode(cib: Cib, name: string): boolean {
  const bundle = /^(.+)-\d+$/.exec(name)?.[1];
  return bundle !== undefined && cib.ids.get(bundle) === "bundle";
}

/** Pacemaker ignores case when it compares the names of nodes. */
export function includesNode(names: readonly string[], name: string): boolean {
  return names.some((one) => one.toLowerCase() === name.toLowerCase());
}

/** Returns the names that a rule compares `#uname` with by `eq` or `ne`. It also reads the rules of defaults. */
export function nodesInRule(text: string): string[] {
  const words = wordsOf(text);
  return words.flatMap((word, at) => {
    if (word !== "#uname") return [];
    const [operation = "", first = "", second = ")"] = words.slice(
      at + 1,
      at + 4,
    );
    if (!/^(eq|ne)$/i.test(operation)) return [];
    const isTyped = !/^(and|or|\))$/i.test(second);
    if (isTyped) return /^string$/i.test(first) ? [second] : [];
    return first === "" ? [] : [first];
  });
}

/** Returns the nodes in a fencing device's `pcmk_delay_base`, which is one delay or a list such as "node-01:5s;node-02:0s". */
export function nodesInDelays(text = ""): string[] {
  return text
    .split(/[\s;]+/)
    .flatMap((entry) => /^([^:]+):/.exec(entry)?.[1] ?? []);
}

/** Returns the nodes that the options of a fencing device name. */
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
