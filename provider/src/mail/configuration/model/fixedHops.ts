/** Finds the names of the next hops that a configuration gives to Postfix's SMTP client. */
import { pythonCommand } from "../../../common/python";
import type { TimeoutScale } from "../../../common/timeoutFactor";
import { programOf } from "../../../node/program";
import { logicalLines } from "./logicalLines";
import { parseMasterCf, parseServiceOverrides } from "./masterCf";
import { expandKnownReferences } from "./references";
import type { FixedHop } from "./refusals";
import { findPaths } from "./tableUses";

const routingTables = ["transport_maps", "sender_dependent_default_transport_maps", "sender_dependent_relayhost_maps"];

const isRouting = (parameter: string): boolean =>
  routingTables.includes(parameter) || /^(relayhost|content_filter|smtp_fallback_relay|\w+_transport)$/.test(parameter);

/** By path: the right-hand sides of a table on a node. */
export type RoutesOnNode = Readonly<Record<string, readonly string[]>>;

const heading = "routes ";

/** Returns the command that lists the node's routing tables, and those that the declared parameters will add. */
export function listRoutesCommand(
  folder: string,
  main: Readonly<Record<string, unknown>>,
  scale: TimeoutScale,
): string[] {
  const declared = routingTables.map((name) => JSON.stringify(main[name] ?? "").replaceAll('"', " "));
  const defaults = new Map(Object.entries({ config_directory: folder, default_database_type: "hash" }));
  const tables = findPaths(expandKnownReferences(declared.join(" "), defaults).text).map(
    ({ type, path }) => `${type ?? "hash"}:${path}`,
  );
  return pythonCommand("-c", programOf("postfix.routes", scale), folder, tables.join(" "), ...routingTables);
}

export function parseRoutes(outputs: readonly { readonly words: string }[]): RoutesOnNode {
  const line = outputs.flatMap(({ words }) => words.split("\n")).find((one) => one.startsWith(`${heading}{`));
  return line === undefined ? {} : (JSON.parse(line.slice(heading.length)) as RoutesOnNode);
}

/**
 * @param main the parameters of main.cf, with their references expanded
 * @param declared the texts of the declared files by path, which take the place of those on the node
 */
export function findFixedHops(
  main: ReadonlyMap<string, string>,
  master: string,
  declared: Pick<ReadonlyMap<string, string>, "get">,
  onNode: RoutesOnNode,
): FixedHop[] {
  const options = [...parseMasterCf(master).values()].flatMap((line) => [...parseServiceOverrides(line)]);
  const values = [...main, ...options]
    .filter(([name]) => isRouting(name))
    .map(([, value]) => expandKnownReferences(value, main).text);
  const entriesOf = (path: string): readonly string[] => {
    const text = declared.get(path);
    if (text === undefined) return onNode[path] ?? [];
    return logicalLines(text.replace(/^[ \t]+/gm, "")).map(({ words }) => words.replace(/^\S*/, ""));
  };
  return [...values, ...values.flatMap(findPaths).flatMap(({ path }) => entriesOf(path))].flatMap(hopsIn);
}

/** Finds `[name]`, and a domain after a transport. The text of an `error:` entry names no next hop. */
function hopsIn(route: string): FixedHop[] {
  const text = route.replace(/\b(error|retry|discard|local|virtual):[^}]*/g, "").toLowerCase();
  const hosts = text.matchAll(/(?<=^|[\s,:={])\[([\w.-]*[a-z][\w.-]*?)\.?\]/g);
  const domains = text.matchAll(/(?:^\s*|:)((?:[\w-]+\.)+[a-z][\w-]*|(?<=:)[a-z][\w-]*)(?=(?::\d+)?(?:[\s,}]|$))/g);
  return [
    ...[...hosts].map(([, name = ""]) => ({ name, isDomain: false })),
    ...[...domains].map(([, name = ""]) => ({ name, isDomain: true })),
  ];
}
