import { posix } from "node:path";
import { mainValues } from "./mainCf";
import { masterServices } from "./masterCf";

/** A place where main.cf or master.cf names a file. */
export interface TableUse {
  readonly parameter: string;
  /** The type before the path; undefined for a plain file, such as a list of domains. */
  readonly type: string | undefined;
  readonly path: string;
}

/**
 * The files that the parameters of main.cf and the `-o` options of master.cf name, with variables expanded.
 *
 * @param defaults the values of variables that main.cf need not set, such as `config_directory`
 */
export function tableUses(
  main: string,
  master: string,
  defaults: Readonly<Record<string, string>>,
): TableUse[] {
  const values = new Map([...Object.entries(defaults), ...mainValues(main)]);
  const options = [...masterServices(master).values()].flatMap(optionsIn);
  return [...values, ...options].flatMap(([parameter, value]) =>
    [...expand(value, values, [parameter]).matchAll(typeAndPath)].map(
      ([, type, path = ""]) => ({
        parameter,
        type,
        path: posix.normalize(path),
      }),
    ),
  );
}

const typeAndPath = /(?<=^|[\s,{!?:])(?:([a-z][a-z0-9]*):)?(\/[^\s,{}]+)/g;

/** The names and values of `-o name=value` and `-o { name = value }`. */
function optionsIn(fields: string): [string, string][] {
  const option =
    /(?:^|\s)-o\s*(?:\{\s*([^\s=]+)\s*=(.*?)\}(?=\s+-|\s*$)|([^\s=]+)=(\S*))/g;
  return [...fields.matchAll(option)].map(
    ([, longName, longValue, name = "", value = ""]) => [
      longName ?? name,
      longValue ?? value,
    ],
  );
}

/** Replaces `$name`, `${name}` and `$(name)`. A variable that is unknown, or refers to itself, stays as it is. */
function expand(
  text: string,
  values: ReadonlyMap<string, string>,
  expanding: readonly string[],
): string {
  return text.replace(/\$(?:\w+|\{\w+\}|\(\w+\))/g, (variable) => {
    const name = variable.replace(/\W/g, "");
    const value = values.get(name);
    return value === undefined || expanding.includes(name)
      ? variable
      : expand(value, values, [...expanding, name]);
  });
}
