/** Computes the files that a node must have, from the declared Postfix configuration and the node's current files. */
import { tablePackage } from "../../../common/distributions";
import { PacemakerError, refusedChange } from "../../../common/errors";
import type { ObservedFiles, DesiredFile } from "../../../pacemaker/model/files";
import { findIneffectiveParameters, type EffectiveSettings } from "./effective";
import { planAdditions, type Additions, type SettingsOfNode } from "./addedSettings";
import { findFixedHops, type RoutesOnNode } from "./fixedHops";
import { editMainCfUndoably, editMasterCfUndoably } from "./formerSettings";
import { editMainCf, parseMainCf } from "./mainCf";
import { editMasterCf, parseMasterCf } from "./masterCf";
import { refusalTablePaths, refusalTables } from "./refusals";
import { withoutTemporarySettings } from "../../../pacemaker/marks/temporarySettings";
import { builtTableExtensions, findTableTypes, type TableNode } from "./maps";
import { normalizePem, textForPostfix } from "./declaredText";
import { visitTextFiles, formatOfTableType } from "./textFormats";
import { expandMainCf, findTableUses, type TableUse } from "./tableUses";
import { findRedirects, supportedTypes } from "./tableRedirects";
import { startOfTable, type TableFormat } from "./tableFile";
import { planTable } from "./desiredTable";

/**
 * The declared value of a main.cf parameter. A list is joined with ", ", null selects Postfix's default, and `perNode`
 * gives each node its own value.
 */
export type MainValue =
  string | number | boolean | readonly string[] | null | { readonly perNode: Readonly<Record<string, MainValue>> };

export interface MapInput extends Omit<DesiredFile, "path"> {
  readonly type?: string | undefined;
  /** For a table that is given by its path: how its text has been prepared. */
  readonly format?: TableFormat;
}

/** The Postfix configuration that the program declares. */
export interface DeclaredPostfix {
  /** The Postfix configuration directory. */
  readonly folder: string;
  readonly main: Readonly<Record<string, MainValue>>;
  readonly master: Readonly<Record<string, string | null>>;
  readonly maps: Readonly<Record<string, MapInput>>;
  readonly tls?: { readonly key: string; readonly cert: string };
  readonly files: Readonly<Record<string, Omit<DesiredFile, "path">>>;
  /** Whether the package adds its own settings. It does not for the state of a release that added other ones, or none. */
  readonly hasAdditions?: boolean;
  /** Whether what is no longer declared gets its former value again. */
  readonly undoesRemoved?: boolean;
}

/** The facts about a node that its Postfix configuration depends on. */
export interface PostfixNode extends TableNode {
  /** The built-in `default_database_type` of the node's Postfix, which applies unless main.cf sets one. */
  readonly defaultType: string;
  /** The output of `postconf -d` on the node: its directories, and `redirectParameters` if its Postfix has them. */
  readonly defaults?: Readonly<Record<string, string>>;
  /** The files as they are on the node now, by path. */
  readonly seen: ObservedFiles;
  /** The settings that postconf reports for the node's current files. */
  readonly effective?: EffectiveSettings | undefined;
  readonly routes?: RoutesOnNode;
  /** Whether the node has the self-signed certificate of Debian's package ssl-cert. */
  readonly hasSnakeoil?: boolean;
}

/** Returns the paths of main.cf, master.cf and the TLS key and certificate in a configuration directory. */
export function postfixFilePaths(folder: string) {
  return {
    main: `${folder}/main.cf`,
    master: `${folder}/master.cf`,
    key: `${folder}/smtpd-key.pem`,
    cert: `${folder}/smtpd-cert.pem`,
  };
}

/** Returns the absolute path of a declared map or file. A relative name is resolved in the configuration directory. */
export function resolvePostfixPath(folder: string, name: string): string {
  return name.startsWith("/") ? name : `${folder}/${name}`;
}

/** Returns the paths of the source files of the declared maps. */
export function mapSourcePaths({ folder, maps }: DeclaredPostfix): string[] {
  return Object.keys(maps).map((name) => resolvePostfixPath(folder, name));
}

/** Returns every path that the configuration may write, including the built tables of all possible types. */
export function managedPostfixPaths(declared: DeclaredPostfix): string[] {
  const { main, master } = postfixFilePaths(declared.folder);
  const maps = mapSourcePaths(declared);
  return [
    main,
    master,
    ...maps.flatMap((path) => [path, ...builtTableExtensions.map((extension) => path + extension)]),
    ...declaredPostfixFiles(declared).map(({ path }) => path),
    ...(declared.hasAdditions ? Object.values(refusalTablePaths(declared.folder)) : []),
  ];
}

/**
 * Returns the declared maps, TLS files and other files, without the edits of main.cf and master.cf. Text that Postfix
 * reads is not final yet: `planPostfixFiles` prepares it, because its format depends on the node's configuration.
 */
export function declaredPostfixFiles(declared: DeclaredPostfix): DesiredFile[] {
  const { folder, tls, files, maps } = declared;
  const { key, cert } = postfixFilePaths(folder);
  const rootOwnership = { owner: "root", group: "root" };
  return [
    ...Object.entries(maps).map(([name, { content, digest, pieces, owner, group, mode }]) => ({
      path: resolvePostfixPath(folder, name),
      content,
      ...(pieces && { pieces, digest: digest! }),
      owner,
      group,
      mode,
    })),
    ...(tls
      ? [
          { path: key, content: normalizePem(tls.key), ...rootOwnership, mode: "0600" },
          { path: cert, content: normalizePem(tls.cert), ...rootOwnership, mode: "0644" },
        ]
      : []),
    ...Object.entries(files).map(([name, file]) => ({ ...file, path: resolvePostfixPath(folder, name) })),
  ];
}

/**
 * Returns the advice for a table type that a node does not support. A table that postmap builds can switch to another
 * type. A table of patterns or queries cannot, so its package must be installed.
 */
const remedyForMissingType = (type: string): string =>
  ["btree", "cdb", "dbm", "hash", "lmdb", "sdbm"].includes(type)
    ? `Write "$default_database_type:..." to use each node's default type.`
    : `Install the package ${tablePackage(type)} there.`;

/**
 * Returns the files that a node must have, with the steps that build and check the lookup tables. main.cf and master.cf
 * are the node's own files, with only the declared entries changed, and with the settings that the package adds.
 *
 * @throws PacemakerError if Postfix is not installed on the node, or the configuration cannot work there.
 */
export function planPostfixFiles(resource: string, declared: DeclaredPostfix, node: PostfixNode) {
  const { folder } = declared;
  const { main: mainPath, master: masterPath } = postfixFilePaths(folder);
  const main = node.seen[mainPath];
  const master = node.seen[masterPath];
  if (main?.text === undefined || master?.text === undefined)
    throw refusedChange(
      `${resource}: there is no ${main?.text === undefined ? mainPath : masterPath} on ${node.name}. Install Postfix there.`,
    );
  const values = mainParametersForNode(resource, declared, node.name);
  const ineffective = findIneffectiveParameters(node.effective, values);
  const givenFiles = declaredPostfixFiles(declared).map((file) =>
    file.path === mainPath || file.path === masterPath
      ? { ...file, content: textForPostfix(resource, file, file.path === mainPath ? "settings" : "list") }
      : file,
  );
  // `files` may declare main.cf or master.cf as a whole.
  const wholeFile = (path: string): string | undefined => givenFiles.find((file) => file.path === path)?.content;
  const lastingMain = withoutTemporarySettings(main.text);
  const newMaster = (declared.undoesRemoved ? editMasterCfUndoably : editMasterCf)(master.text, declared.master);
  const nextMaster = wholeFile(masterPath) ?? newMaster;
  const presentFiles = Object.fromEntries(givenFiles.map(({ path }) => [path, node.seen[path]!]));
  const declaredMain =
    wholeFile(mainPath) ??
    (declared.undoesRemoved
      ? editMainCfUndoably(lastingMain, values, ineffective, presentFiles)
      : editMainCf(lastingMain, values, ineffective));
  const additions = planDeclaredAdditions(declared, {
    main: parseMainCf(declaredMain),
    master: parseMasterCf(nextMaster),
    hasSnakeoil: node.hasSnakeoil === true,
  });
  const nextMain = editMainCf(declaredMain, additions.changes);
  const declaredFiles = givenFiles.map((file) => (file.path === mainPath ? { ...file, content: nextMain } : file));
  // The node's temporary settings are no drift. A new main.cf lacks them, and the node adds those again that still apply.
  const keepsMain = wholeFile(mainPath) !== undefined || (nextMain === lastingMain && ineffective.length === 0);
  const editedFiles = [
    withExistingPermissions(mainPath, keepsMain ? main.text : nextMain, main),
    withExistingPermissions(masterPath, newMaster, master),
  ];
  const defaults = { ...node.defaults, config_directory: folder, default_database_type: node.defaultType };
  const expanded = expandMainCf(nextMain, defaults);
  const redirects = findRedirects(node.defaults ?? {}, expanded);
  const types = supportedTypes(node.types, redirects);
  for (const name of Object.keys(values))
    for (const type of findTableTypes(expanded.get(name) ?? ""))
      if (!types.includes(type) && isKnownTableType(type))
        throw refusedChange(
          `${resource}: ${name} refers to a map of the type "${type}", but Postfix on ${node.name} supports only ` +
            `${types.join(", ")}. ${remedyForMissingType(type)}`,
        );
  const defaultType = expanded.get("default_database_type") ?? node.defaultType;
  const context = {
    resource,
    node,
    folder,
    defaultType,
    redirects,
    configuration: [mainPath, masterPath],
    uses: findTableUses(nextMain, nextMaster, defaults),
    oldUses: findTableUses(main.text, master.text, defaults),
  };
  const maps = new Map(Object.entries(declared.maps).map(([name, map]) => [resolvePostfixPath(folder, name), map]));
  const tables = prepareTexts(resource, declaredFiles, maps, context.uses).map((file) =>
    planTable(context, file, maps.get(file.path)),
  );
  for (const { file, build } of tables)
    if (build && isBuiltSniTable(context.uses, file.path))
      throw refusedChange(
        `${resource}: ${file.path} is used in tls_server_sni_maps, where certificate paths do not work in a table that is ` +
          `built with plain postmap. Set its type to "texthash", and write "texthash:${file.path}" in main.`,
      );
  const texts = {
    get(path: string): string | undefined {
      const file = tables.find((table) => table.file.path === path)?.file;
      if (!file?.pieces) return file?.content;
      // A refresh does not have the file, and finds the same routes on the node.
      return node.seen[path]?.sha256 === file.digest ? undefined : startOfTable(file.pieces());
    },
  };
  const addedFiles = additions.needsTables
    ? refusalTables(folder, findFixedHops(expanded, nextMaster, texts, node.routes ?? {}))
    : [];
  return {
    files: [...editedFiles, ...tables.map(({ file }) => file), ...addedFiles],
    additions: additions.descriptions.filter(() => nextMain !== lastingMain),
    builds: tables.flatMap(({ build }) => build ?? []),
    checks: tables.flatMap(({ checks }) => checks),
  };
}

/** Returns what the package adds on a node that has the declared settings. */
export function planDeclaredAdditions(
  declared: DeclaredPostfix,
  node: Pick<SettingsOfNode, "main" | "master" | "hasSnakeoil">,
): Additions {
  if (!declared.hasAdditions) return { changes: {}, descriptions: [], needsTables: false };
  const { folder, main, files, tls } = declared;
  const paths = Object.keys(files).map((name) => resolvePostfixPath(folder, name));
  const declaredPaths = tls ? [...paths, postfixFilePaths(folder).cert] : paths;
  return planAdditions({ ...node, folder, declared: Object.keys(main), declaredPaths });
}

/** Prepares the maps, and the other files that Postfix reads as text. The remaining files keep every byte. */
function prepareTexts(
  resource: string,
  files: readonly DesiredFile[],
  maps: ReadonlyMap<string, MapInput>,
  uses: readonly TableUse[],
): DesiredFile[] {
  const known = [
    ...[...maps].map(([path, { type = "" }]) => ({ path, format: formatOfTableType(type) ?? "table" })),
    // This is the default of alias_database.
    { path: "/etc/aliases", format: "table" as const },
  ];
  const texts = new Map<string, string>();
  visitTextFiles(uses, known, (path, format) => {
    const file = files.find((candidate) => candidate.path === path);
    if (file) texts.set(path, textForPostfix(resource, file, format, maps.has(path)));
    return texts.get(path);
  });
  return files.map((file) => ({ ...file, content: texts.get(file.path) ?? file.content }));
}

/**
 * Whether tls_server_sni_maps names the path with a type other than texthash. Such a table must be built with "postmap
 * -F", which copies the certificates into it, so it would be stale after the next renewal. See postconf(5).
 */
function isBuiltSniTable(uses: readonly TableUse[], path: string): boolean {
  return uses.some((use) => use.parameter === "tls_server_sni_maps" && use.path === path && use.type !== "texthash");
}

/**
 * Whether the word is a table type that some Postfix installation has. Another word before a colon may not be a type at
 * all.
 */
function isKnownTableType(type: string): boolean {
  return [
    "btree",
    "cdb",
    "cidr",
    "dbm",
    "hash",
    "ldap",
    "lmdb",
    "memcache",
    "mysql",
    "nis",
    "pcre",
    "pgsql",
    "regexp",
    "sdbm",
    "sqlite",
    "texthash",
  ].includes(type);
}

/** Returns a desired file with new content that keeps the owner, group and mode of the existing file. */
function withExistingPermissions(
  path: string,
  content: string,
  existing: { owner?: string; group?: string; mode?: string },
): DesiredFile {
  const { owner = "root", group = "root", mode = "0644" } = existing;
  return { path, content, owner, group, mode };
}

/**
 * Returns the main.cf parameters to set on a node, as strings, including those that `tls` implies. Null removes a
 * parameter.
 */
export function mainParametersForNode(
  resource: string,
  { folder, main, tls }: Pick<DeclaredPostfix, "folder" | "main" | "tls">,
  node: string,
): Record<string, string | null> {
  const { key, cert } = postfixFilePaths(folder);
  const tlsParameters = tls
    ? {
        smtpd_tls_key_file: key,
        smtpd_tls_cert_file: cert,
        // Remove these parameters: if one is set, Postfix serves that certificate instead of the declared one.
        smtpd_tls_chain_files: null,
        smtpd_tls_eckey_file: null,
        smtpd_tls_eccert_file: null,
      }
    : {};
  return Object.fromEntries(
    Object.entries({ ...tlsParameters, ...main }).map(([name, value]) => [
      name,
      formatMainValue(resource, name, value, node),
    ]),
  );
}

/** Returns the names of the parameters that are declared with `perNode`. */
export function perNodeParameters(main: DeclaredPostfix["main"]): string[] {
  return Object.entries(main).flatMap(([name, value]) =>
    typeof value === "object" && value !== null && "perNode" in value ? name : [],
  );
}

/** Converts a declared value to its main.cf text for one node. Throws if `perNode` has no value for the node. */
function formatMainValue(resource: string, name: string, value: MainValue, node: string): string | null {
  if (value === null || typeof value === "string") return value;
  if (typeof value === "number") return String(value);
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (!("perNode" in value)) return value.join(", ");
  const nodeValue = value.perNode[node];
  if (nodeValue === undefined)
    throw new PacemakerError(
      "validation",
      `${resource}: main.${name} has no value for the node ${node}: perNode must name each of the cluster's nodes. ` +
        `Nothing was changed.`,
    );
  return formatMainValue(resource, name, nodeValue, node);
}
