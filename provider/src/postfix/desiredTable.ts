import type { Build, FileCheck, WantedFile } from "../model/files";
import {
  buildOf,
  isBuiltType,
  lineCheck,
  type TableNode,
  type TableTool,
} from "./maps";
import { hasAddressKeys, withAliasColons } from "./mapText";
import type { TableUse } from "./tableUses";

/** What the handling of a table depends on, for one node. */
export interface TableContext {
  readonly resource: string;
  readonly node: TableNode;
  readonly folder: string;
  readonly defaultType: string;
  /** The paths of main.cf and master.cf. */
  readonly configuration: readonly string[];
  /** The files that the configuration names after the change, and before it. */
  readonly uses: readonly TableUse[];
  readonly oldUses: readonly TableUse[];
}

export interface WantedTable {
  readonly file: WantedFile;
  readonly build: Build | undefined;
  readonly checks: readonly FileCheck[];
}

/**
 * Decides how a declared file is written, built and checked, from how Postfix reads it.
 *
 * @param map undefined if the file is not declared in `maps`: it is then only checked
 * @throws PacemakerError if the node's Postfix does not have the type of the map.
 */
export function wantedTable(
  context: TableContext,
  file: WantedFile,
  map: { readonly type?: string } | undefined,
): WantedTable {
  const { resource, node, folder, defaultType } = context;
  const uses = context.uses.filter(({ path }) => path === file.path);
  const type =
    map && (map.type ?? (needsBuild(uses) ? defaultType : undefined));
  const tool = toolFor(file, uses);
  const build =
    type === undefined
      ? undefined
      : buildOf(resource, file, type, node, folder, tool);
  const types = [type, ...uses.map((use) => use.type)];
  return {
    file:
      build && tool === "postalias"
        ? { ...file, content: withAliasColons(file.content) }
        : file,
    build,
    checks: node.types
      .filter((one) => types.includes(one))
      .flatMap((one) => checkOf(context, one, file.path) ?? []),
  };
}

/** A table is checked when it changes or comes into use. One that is in use already does not hold up other changes. */
function checkOf(
  { folder, configuration, oldUses }: TableContext,
  type: string,
  path: string,
): FileCheck | undefined {
  const argv = lineCheck(folder, type, path);
  const isInUse = oldUses.some((use) => use.path === path && use.type === type);
  return argv && { argv, paths: isInUse ? [path] : [path, ...configuration] };
}

/** A map without a declared type is built, unless the configuration reads only its source, as with `regexp:`. */
function needsBuild(uses: readonly TableUse[]): boolean {
  return (
    uses.length === 0 ||
    uses.some(
      ({ parameter, type }) =>
        isBuiltType(type) || parameter === "alias_database",
    )
  );
}

/**
 * `newaliases` rebuilds the tables of alias_database with postalias, by default /etc/aliases. A table that is only in alias_maps
 * may serve as a virtual alias table too, and then needs postmap for its addresses.
 */
function toolFor(
  { path, content }: WantedFile,
  uses: readonly TableUse[],
): TableTool {
  const isIn = (name: string): boolean =>
    uses.some(({ parameter }) => parameter === name);
  return path === "/etc/aliases" ||
    isIn("alias_database") ||
    (isIn("alias_maps") && !hasAddressKeys(content))
    ? "postalias"
    : "postmap";
}
