import { ended, logicalLines, withoutFatalMark } from "./logicalLines";

/** By "service/type": the fields after these two, as in master(5); null takes the service out. */
export type MasterChanges = Readonly<Record<string, string | null>>;

function keyOf(words: string): string | undefined {
  const [service, type] = words.split(" ");
  return service && type ? `${service}/${type}` : undefined;
}

function fieldsOf(words: string): string {
  return words.split(" ").slice(2).join(" ");
}

/** The declared fields of a service on one line, without comment lines. No line break is left that could begin another service. */
export function joinFields(fields: string): string {
  return fields
    .split("\n")
    .filter((line) => !line.trimStart().startsWith("#"))
    .join(" ")
    .trim()
    .replace(/\s+/g, " ");
}

/** The parameters that a service sets for itself, by `-o name=value` or `-o { name = value }`. */
export function overridesOf(line: string): ReadonlyMap<string, string> {
  const options = line.matchAll(
    /\s-o\s*(?:\{\s*([^\s=]+)\s*=\s*(.*?)\s*\}(?=\s+-|\s*$)|([^\s={]+)=(\S*))/g,
  );
  return new Map(
    [...options].map(([, longName, longValue, name, value]) => [
      (longName ?? name)!,
      (longValue ?? value)!,
    ]),
  );
}

/** The services of a master.cf by "service/type". */
export function masterServices(text: string): ReadonlyMap<string, string> {
  return new Map(
    logicalLines(text).flatMap(({ words }) => {
      const key = words === "" ? undefined : keyOf(words);
      return key === undefined ? [] : [[key, fieldsOf(words)] as const];
    }),
  );
}

/** Sets and takes out services of a master.cf. Whatever else stands there stays, letter by letter. */
export function editMaster(original: string, changes: MasterChanges): string {
  if (Object.keys(changes).length === 0) return original;
  const text = withoutFatalMark(original);
  const services = masterServices(text);
  const differing = new Map(
    Object.entries(changes).filter(([key, fields]) =>
      fields === null
        ? services.has(key)
        : services.get(key) !== joinFields(fields),
    ),
  );
  if (differing.size === 0) return text;
  const left = new Map(differing);
  const lines = logicalLines(ended(text)).map(({ text: line, words }) => {
    const key = words === "" ? undefined : keyOf(words);
    if (key === undefined || !differing.has(key)) return line;
    const fields = left.get(key);
    left.delete(key);
    // One that stands twice is written once.
    return typeof fields === "string" ? service(key, fields) : "";
  });
  const added = [...left].flatMap(([key, fields]) =>
    fields === null ? [] : [service(key, fields)],
  );
  return [...lines, ...added].join("");
}

/** Each "-o" on a line of its own, as Debian's file has them. */
function service(key: string, fields: string): string {
  const [name = "", type = ""] = key.split("/");
  const text = joinFields(fields).replace(/ -o /g, "\n  -o ");
  return `${name} ${type} ${text}\n`;
}
