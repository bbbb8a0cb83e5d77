import { PacemakerError } from "../common/errors";
import type { Build, WantedFile } from "../model/files";
import { runPython } from "../common/python";
import { shipped } from "../common/nodeScripts";

/** The types that postmap builds a file for, and how that is called: postmap(1), DATABASE_README. */
const endings: Readonly<Record<string, string>> = {
  btree: ".db",
  cdb: ".cdb",
  hash: ".db",
  lmdb: ".lmdb",
};

/** The types whose source Postfix reads line by line, each time that it opens the table. */
const textTypes: readonly string[] = ["cidr", "pcre", "regexp", "texthash"];

/** The program that builds a table. */
export type TableTool = "postmap" | "postalias";

export interface TableNode {
  readonly name: string;
  /** The types of maps that its Postfix has. */
  readonly types: readonly string[];
  /** The lines that `comparison` has printed. */
  readonly altered: readonly string[];
}

/** Runs tables.py on a node. An error calls the command by the name. */
function tablesCommand(name: string, ...words: readonly string[]): string[] {
  const script = shipped(__dirname, "tables.py");
  return ["/bin/sh", "-c", `exec ${runPython} -c "$@"`, name, script, ...words];
}

/** The command that prints "TOOL TYPE:PATH" for each built table whose entries are not what TOOL makes of its source. */
export function comparison(folder: string, paths: readonly string[]): string[] {
  return paths.length === 0
    ? ["true"]
    : tablesCommand("the comparison of tables", "compare", folder, ...paths);
}

/** The command that fails if a table has a bad line; undefined for a type that is not read line by line. */
export function lineCheck(
  folder: string,
  type: string,
  path: string,
): string[] | undefined {
  return textTypes.includes(type)
    ? tablesCommand("postmap", "check", `{${folder}}`, `${type}:{${path}}`)
    : undefined;
}

/** Whether Postfix reads a table of this type from a file that is built. */
export const isBuiltType = (type: string | undefined): boolean =>
  type !== undefined && Object.hasOwn(endings, type);

/** What a map can be built to. */
export const builtEndings = [...new Set(Object.values(endings))];

/**
 * How a map's file becomes what Postfix reads: undefined for a type that it reads as a text.
 *
 * @param folder the one of Postfix's configuration
 * @throws PacemakerError where this node's Postfix does not have the type.
 */
export function buildOf(
  resource: string,
  file: WantedFile,
  type: string,
  node: TableNode,
  folder: string,
  tool: TableTool = "postmap",
): Build | undefined {
  if (!node.types.includes(type))
    throw new PacemakerError(
      "conflict",
      `${resource}: the map ${file.path} is to be of the type "${type}", and the Postfix of ${node.name} has only ` +
        `${node.types.join(", ")}. Install the package postfix-${type} there, or choose another type. Nothing was changed.`,
    );
  const ending = endings[type];
  if (ending === undefined) return undefined;
  const { path, owner, group, mode } = file;
  return {
    argv: tablesCommand(
      tool,
      "build",
      `{${folder}}`,
      tool,
      `${type}:{${path}}`,
    ),
    from: path,
    makes: path + ending,
    ...{ owner, group, mode },
    isAltered: node.altered.includes(`${tool} ${type}:${path}`),
  };
}

/** The types of maps that a value of main.cf names, such as "lmdb" in "lmdb:/etc/postfix/transport". */
export function typesIn(value: string): string[] {
  return [...value.matchAll(/(?:^|[\s,:{])([a-z][a-z0-9]*):(?=[/$])/g)].map(
    ([, type]) => type!,
  );
}
