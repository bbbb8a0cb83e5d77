/** The types of Postfix lookup tables (maps), and the commands that build, check and compare tables on a node. */
import { tablePackage } from "../../../common/distributions";
import { refusedChange } from "../../../common/errors";
import type { FileBuild, DesiredFile } from "../../../pacemaker/model/files";
import { runPython } from "../../../common/python";
import { programOf } from "../../../node/program";

/**
 * The table types that postmap builds, each with the extension of the built file. See postmap(1) and DATABASE_README.
 */
const extensionByType: Readonly<Record<string, string>> = { btree: ".db", cdb: ".cdb", hash: ".db", lmdb: ".lmdb" };

/** The table types that are not built: Postfix reads the source text each time it opens the table. */
const textTypes: readonly string[] = ["cidr", "pcre", "regexp", "texthash"];

/** The program that builds a table. */
export type TableTool = "postmap" | "postalias";

/** The facts about a node that decide whether and how a lookup table is built on it. */
export interface TableNode {
  readonly name: string;
  /** The table types that the node's Postfix supports. */
  readonly types: readonly string[];
  /** The output lines of `compareTablesCommand`: the built tables that no longer match their source. */
  readonly altered: readonly string[];
}

/** Returns the command that runs the module postfix.tables on a node. Error messages refer to the command by `label`. */
function tablesCommand(label: string, ...args: readonly string[]): string[] {
  return ["/bin/sh", "-c", `exec ${runPython} -c "$@"`, label, programOf("postfix.tables"), ...args];
}

/**
 * Returns the command that compares built tables with their sources. It prints "TOOL TYPE:PATH" for each table whose
 * entries differ from those that TOOL builds from the source.
 */
export function compareTablesCommand(folder: string, paths: readonly string[]): string[] {
  return paths.length === 0 ? ["true"] : tablesCommand("the comparison of tables", "compare", folder, ...paths);
}

/** A table with the program that would build it. */
export interface ToolTable {
  readonly tool: TableTool;
  readonly type: string;
  readonly path: string;
}

/** Returns the command that prints, as a JSON list, the bad lines of each table and the state of its built file. */
export function auditTablesCommand(folder: string, tables: readonly ToolTable[]): string[] {
  const names = tables.map(({ tool, type, path }) => `${tool}:${type}:${path}`);
  return tablesCommand("the audit of tables", "audit", folder, ...names);
}

/**
 * Returns the command that fails if a text table has an invalid line, or undefined if `type` is not a text table type.
 */
export function checkTextTableCommand(folder: string, type: string, path: string): string[] | undefined {
  return textTypes.includes(type) ? tablesCommand("postmap", "check", `{${folder}}`, `${type}:{${path}}`) : undefined;
}

/** Whether Postfix reads a table of this type from a file that postmap or postalias builds. */
export const isBuiltType = (type: string | undefined): boolean =>
  type !== undefined && Object.hasOwn(extensionByType, type);

/** Whether Postfix reads a table of this type from its source. */
export const isTextType = (type: string | undefined): boolean => type !== undefined && textTypes.includes(type);

/** Returns the path of the file that postmap builds for a table, or undefined if it builds none. */
export const builtTablePath = (type: string | undefined, path: string): string | undefined =>
  isBuiltType(type) ? path + extensionByType[type!]! : undefined;

/** The file extensions that a built table can have. */
export const builtTableExtensions = [...new Set(Object.values(extensionByType))];

/**
 * Returns the step that builds a lookup table from its source file, or undefined if Postfix reads the type as text.
 *
 * @param folder The Postfix configuration directory.
 * @throws PacemakerError (conflict) if the node's Postfix does not support the type.
 */
export function planTableBuild(
  resource: string,
  file: DesiredFile,
  type: string,
  node: TableNode,
  folder: string,
  tool: TableTool = "postmap",
): FileBuild | undefined {
  if (!node.types.includes(type))
    throw refusedChange(
      `${resource}: the map ${file.path} has the type "${type}", but Postfix on ${node.name} supports only ` +
        `${node.types.join(", ")}. Install the package ${tablePackage(type)} there, or choose another type.`,
    );
  const extension = extensionByType[type];
  if (extension === undefined) return undefined;
  const { path, owner, group, mode } = file;
  return {
    argv: tablesCommand(tool, "build", `{${folder}}`, tool, `${type}:{${path}}`),
    from: path,
    makes: path + extension,
    owner,
    group,
    mode,
    isAltered: node.altered.includes(`${tool} ${type}:${path}`),
  };
}

/** Returns the table types that a main.cf value names, such as "lmdb" in "lmdb:/etc/postfix/transport". */
export function findTableTypes(value: string): string[] {
  return [...value.matchAll(/(?:^|[\s,:{])([a-z][a-z0-9]*):(?=[/$])/g)].map(([, type]) => type!);
}
