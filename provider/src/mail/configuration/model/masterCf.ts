/** Parses and edits Postfix's master.cf. */
import { ensureFinalNewline, logicalLines, stripFatalByteOrderMark } from "./logicalLines";

/**
 * Changes to master.cf, keyed by "service/type". A value holds the remaining fields of master(5); null removes the
 * service.
 */
export type MasterChanges = Readonly<Record<string, string | null>>;

/** Returns the "service/type" key of a logical line, or undefined if the line has fewer than two words. */
function serviceKey(words: string): string | undefined {
  const [service, type] = words.split(" ");
  return service && type ? `${service}/${type}` : undefined;
}

/** Returns the fields of a logical line that follow the service name and type. */
function serviceFields(words: string): string {
  return words.split(" ").slice(2).join(" ");
}

/**
 * Joins the declared fields of a service into one line and drops comment lines. No line break remains that could start
 * another service.
 */
export function joinServiceFields(fields: string): string {
  return fields
    .split("\n")
    .filter((line) => !line.trimStart().startsWith("#"))
    .join(" ")
    .trim()
    .replace(/\s+/g, " ");
}

/** Returns the parameters that a service overrides with `-o name=value` or `-o { name = value }`. */
export function parseServiceOverrides(line: string): ReadonlyMap<string, string> {
  const options = line.matchAll(/\s-o\s*(?:\{\s*([^\s=]+)\s*=\s*(.*?)\s*\}(?=\s+-|\s*$)|([^\s={]+)=(\S*))/g);
  return new Map(
    [...options].map(([, longName, longValue, name, value]) => [(longName ?? name)!, (longValue ?? value)!]),
  );
}

/** Parses a master.cf into the fields of each service, keyed by "service/type". */
export function parseMasterCf(text: string): ReadonlyMap<string, string> {
  return new Map(
    logicalLines(text).flatMap(({ words }) => {
      const key = words === "" ? undefined : serviceKey(words);
      return key === undefined ? [] : [[key, serviceFields(words)] as const];
    }),
  );
}

/** Sets and removes services in the text of a master.cf. All other text is preserved exactly. */
export function editMasterCf(original: string, changes: MasterChanges): string {
  if (Object.keys(changes).length === 0) return original;
  const text = stripFatalByteOrderMark(original);
  const services = parseMasterCf(text);
  const differing = new Map(
    Object.entries(changes).filter(([key, fields]) =>
      fields === null ? services.has(key) : services.get(key) !== joinServiceFields(fields),
    ),
  );
  if (differing.size === 0) return text;
  const unwritten = new Map(differing);
  const lines = logicalLines(ensureFinalNewline(text)).map(({ text: line, words }) => {
    const key = words === "" ? undefined : serviceKey(words);
    if (key === undefined || !differing.has(key)) return line;
    const fields = unwritten.get(key);
    unwritten.delete(key);
    // If a changed service is defined twice, only its first definition is rewritten and the others are dropped.
    return typeof fields === "string" ? formatService(key, fields) : "";
  });
  const added = [...unwritten].flatMap(([key, fields]) => (fields === null ? [] : [formatService(key, fields)]));
  return [...lines, ...added].join("");
}

/** Formats a master.cf entry with each "-o" option on its own line, as in Debian's file. */
function formatService(key: string, fields: string): string {
  const [name = "", type = ""] = key.split("/");
  const text = joinServiceFields(fields).replace(/ -o /g, "\n  -o ");
  return `${name} ${type} ${text}\n`;
}
