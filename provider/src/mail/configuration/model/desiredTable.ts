/** Decides how each declared lookup table is written, built and checked on a node. */
import { refusedChange } from "../../../common/errors";
import { digestOf, type FileBuild, type FileCheck, type DesiredFile } from "../../../pacemaker/model/files";
import { planTableBuild, isBuiltType, checkTextTableCommand, type TableNode, type TableTool } from "./maps";
import { hasAddressKeys, withAliasColons } from "./declaredText";
import type { TableFormat } from "./tableFile";
import { formatOfTableType, formatOfUse, type TableUse } from "./tableUses";

/** The settings of one node that decide how its lookup tables are built and checked. */
export interface TableContext {
  readonly resource: string;
  readonly node: TableNode;
  readonly folder: string;
  readonly defaultType: string;
  readonly redirects: Redirects;
  /** The paths of main.cf and master.cf. */
  readonly configuration: readonly string[];
  /** The file references in the configuration after the change. */
  readonly uses: readonly TableUse[];
  /** The file references in the configuration before the change. */
  readonly oldUses: readonly TableUse[];
}

export interface TablePlan {
  readonly file: DesiredFile;
  readonly build: FileBuild | undefined;
  readonly checks: readonly FileCheck[];
}

const largeLength = 256 << 10;

/**
 * Decides how a declared file is written, built and checked, based on how the Postfix configuration refers to it.
 *
 * @param map The file's entry in `maps`. If undefined, the file is checked but not built.
 * @throws PacemakerError if the node's Postfix does not support the type of the map.
 */
export function planTable(
  context: TableContext,
  file: DesiredFile,
  map: { readonly type?: string | undefined; readonly format?: TableFormat } | undefined,
): TablePlan {
  const { resource, node, folder, defaultType } = context;
  const uses = context.uses.filter(({ path }) => path === file.path);
  const namedType = map && (map.type ?? (needsBuild(uses) ? defaultType : undefined));
  const type = namedType === undefined ? undefined : openedType(context, file.path, namedType);
  const givenFormat = map?.format;
  if (givenFormat && formatOfTable(file.path, map.type, uses, () => givenFormat !== "aliases") !== givenFormat)
    throw refusedChange(
      `${resource}: ${file.path} is given by its path, so the program must say how Postfix reads it. Declare the ` +
        `settings that name it on ${node.name}: ${[...new Set(uses.map(({ parameter }) => parameter))].join(", ")}.`,
    );
  const tool = givenFormat ? (givenFormat === "aliases" ? "postalias" : "postmap") : chooseBuildTool(file, uses);
  const build = type === undefined ? undefined : planTableBuild(resource, file, type, node, folder, tool);
  const written = build && tool === "postalias" ? { ...file, content: withAliasColons(file.content) } : file;
  // For a small table, the digest and the comparison with its built file cost nothing.
  const digest = file.pieces || file.content.length > largeLength ? digestOf(written) : undefined;
  const types = [type, ...uses.map((use) => use.type)];
  return {
    file: digest ? { ...written, digest } : written,
    build: build && digest ? { ...build, origin: `${tool} ${type} ${digest}` } : build,
    checks: node.types
      .filter((supportedType) => types.includes(supportedType))
      .flatMap((supportedType) => planTableCheck(context, supportedType, file.path) ?? []),
  };
}

/**
 * Returns the syntax check for a text table. The check runs when the table changes, or when the configuration starts to
 * use it. A table that is already in use does not block changes to main.cf or master.cf.
 */
function planTableCheck(
  { folder, configuration, oldUses }: TableContext,
  type: string,
  path: string,
): FileCheck | undefined {
  const argv = checkTextTableCommand(folder, type, path);
  const isInUse = oldUses.some((use) => use.path === path && use.type === type);
  return argv && { argv, paths: isInUse ? [path] : [path, ...configuration] };
}

/**
 * Whether a map without a declared type must be built. It must, unless the configuration only reads its source, as with
 * `regexp:`.
 */
function needsBuild(uses: readonly TableUse[]): boolean {
  return uses.length === 0 || uses.some(({ parameter, type }) => isBuiltType(type) || parameter === "alias_database");
}

/**
 * Chooses the program that builds a table. `newaliases` rebuilds the tables of alias_database (by default /etc/aliases)
 * with postalias, so these use postalias. A table that is only in alias_maps may also serve as a virtual alias table,
 * and needs postmap if it has addresses as keys.
 */
export function chooseBuildTool(
  { path, content }: Pick<DesiredFile, "path" | "content">,
  uses: readonly TableUse[],
): TableTool {
  return holdsAliases(path, uses, () => hasAddressKeys(content)) ? "postalias" : "postmap";
}

function holdsAliases(path: string, uses: readonly TableUse[], hasAddresses: () => boolean): boolean {
  const isUsedBy = (name: string): boolean => uses.some(({ parameter }) => parameter === name);
  return path === "/etc/aliases" || isUsedBy("alias_database") || (isUsedBy("alias_maps") && !hasAddresses());
}

/** Returns how the text of a map is prepared. `uses` are those of this map. */
export function formatOfTable(
  path: string,
  type: string | undefined,
  uses: readonly TableUse[],
  hasAddresses: () => boolean,
): TableFormat {
  const format = uses.map(formatOfUse).find(Boolean) ?? formatOfTableType(type ?? "") ?? "table";
  const isBuilt = type === undefined ? needsBuild(uses) : isBuiltType(type);
  return isBuilt && holdsAliases(path, uses, hasAddresses) ? "aliases" : format;
}

// From version 3.11 on, Postfix can open `hash:` and `btree:` tables as another type: see NON_BERKELEYDB_README. The
// answer comes from the main.cf that a node will have, because the same change may turn the redirection on.

const levelParameter = "non_bdb_migration_level";

/** The parameters whose built-in values `findRedirects` needs. An older Postfix has none of them. */
export const redirectParameters = [levelParameter, "default_cache_db_type"];

/** By redirected type: the type that Postfix opens instead, or null if a lookup table decides that. */
export type Redirects = ReadonlyMap<string, string | null>;

/**
 * @param builtIn The built-in values of the node's Postfix.
 * @param values The expanded values of main.cf, with the built-in ones for what it does not set.
 */
export function findRedirects(builtIn: object, values: ReadonlyMap<string, string>): Redirects {
  if (!(levelParameter in builtIn) || values.get(levelParameter)?.toLowerCase() === "disable") return new Map();
  const target = (parameter: string): string | null =>
    values.get("non_bdb_custom_mapping") ? null : (values.get(parameter) ?? null);
  return new Map([
    ["btree", target("default_cache_db_type")],
    ["hash", target("default_database_type")],
  ]);
}

/** Adds the redirected types to those that `postconf -m` lists, which does not know of the redirection. */
export function supportedTypes(listed: readonly string[], redirects: Redirects): string[] {
  const usable = [...redirects].filter(([, target]) => target === null || listed.includes(target));
  return [...listed.filter((type) => !redirects.has(type)), ...usable.map(([type]) => type)];
}

/**
 * Returns the type whose file Postfix opens for a map of the given type.
 *
 * @throws PacemakerError (conflict) if only a lookup on the node could tell.
 */
function openedType(
  { resource, node, redirects }: { resource: string; node: { name: string }; redirects: Redirects },
  path: string,
  type: string,
): string {
  const target = redirects.get(type);
  if (target !== null) return target ?? type;
  throw refusedChange(
    `${resource}: the map ${path} has the type "${type}", which non_bdb_custom_mapping may redirect on ${node.name}. ` +
      `Set its type to the one that Postfix uses instead, such as "lmdb".`,
  );
}
