/** Finds the lookup tables and other files that main.cf and master.cf refer to. */
import { posix } from "node:path";
import { parseMainCf } from "./mainCf";
import { parseMasterCf, parseServiceOverrides } from "./masterCf";
import { expandKnownReferences } from "./references";

/** A reference to a file in main.cf or master.cf. */
export interface TableUse {
  readonly parameter: string;
  /** The table type before the path. Undefined for a plain file, such as a list of domains. */
  readonly type: string | undefined;
  readonly path: string;
}

/**
 * Returns the files that the parameters of main.cf and the `-o` options of master.cf name, after expanding variables.
 *
 * @param defaults The values of variables that main.cf need not set, such as `config_directory`.
 */
export function findTableUses(main: string, master: string, defaults: Readonly<Record<string, string>>): TableUse[] {
  const values = new Map([...Object.entries(defaults), ...parseMainCf(main)]);
  // The options of a service also apply to the variables in its other options, and in main.cf.
  const services = [...parseMasterCf(master).values()].map(parseServiceOverrides).filter((options) => options.size > 0);
  return [[], ...services].flatMap((options) => findUses(new Map([...values, ...options])));
}

function findUses(values: ReadonlyMap<string, string>): TableUse[] {
  return [...values].flatMap(([parameter, value]) =>
    findPaths(expandKnownReferences(value, values, [parameter]).text).map((use) => ({ parameter, ...use })),
  );
}

/** Returns the paths in a value or in a list, each with its table type. */
export function findPaths(text: string): Omit<TableUse, "parameter">[] {
  return [...text.matchAll(typeAndPathPattern)].map(([, type, path = ""]) => ({ type, path: posix.normalize(path) }));
}

/** Returns the parameters of main.cf and the defaults, with their variables expanded. */
export function expandMainCf(main: string, defaults: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  const values = new Map([...Object.entries(defaults), ...parseMainCf(main)]);
  return new Map([...values].map(([name, value]) => [name, expandKnownReferences(value, values, [name]).text]));
}

const typeAndPathPattern = /(?<=^|[\s,{!?:])(?:([a-z][a-z0-9]*):)?(\/[^\s,{}]+)/g;
