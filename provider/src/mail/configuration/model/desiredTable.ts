/** Decides how each declared lookup table is written, built and checked on a node. */
import { refusedChange } from "../../../common/errors";
import { digestOf, type FileBuild, type FileCheck, type DesiredFile } from "../../../pacemaker/model/files";
import { planTableBuild, isBuiltType, checkTextTableCommand, type TableNode, type TableTool } from "./maps";
import { hasAddressKeys, withAliasColons } from "./mapText";
import type { TableFormat } from "./tableFile";
import { openedType, type Redirects } from "./tableRedirects";
import type { TableUse } from "./tableUses";
import { formatOfTableType, formatOfUse } from "./textFormats";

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
