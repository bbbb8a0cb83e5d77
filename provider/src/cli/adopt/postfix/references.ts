/** Finds the files that a Postfix configuration names, also inside other files. */
import { posix } from "node:path";
import { ofAnyDistribution } from "../../../common/distributions";
import { parseMainCf } from "../../../mail/configuration/model/mainCf";
import { findPaths, type TableUse } from "../../../mail/configuration/model/tableUses";
import { formatOfTableType, formatOfUse, type TextFormat } from "../../../mail/configuration/model/textFormats";
import { allScopes, findOwnParts, isEnabledIn, valueIn, withoutInlineTables, type Scope } from "./scopes";
import { configFolder, type Configuration } from "./server";

/** `parameter` is the one through which Postfix comes to the file. */
export interface Reference extends TableUse {
  /** Undefined for a key, a certificate or a database. */
  readonly format: TextFormat | undefined;
  /** Whether Cyrus SASL searches for the file. It need not exist, and it cannot be given another name. */
  readonly isSearched?: boolean;
}

/** The tables that Postfix writes itself, and its log. */
const writtenByPostfix = /_cache_database$|^(address_verify_map|postscreen_cache_map|maillog_file)$/;

export const cyrusFolder = `${configFolder}/sasl`;

export const sniParameter = "tls_server_sni_maps";

export const usesCyrusServer = (scope: Scope): boolean =>
  isEnabledIn(scope, "smtpd_sasl_auth_enable") && valueIn(scope, "smtpd_sasl_type") === "cyrus";

/** Returns the files that the parameters of main.cf and the options of master.cf name. */
export function findReferences(configuration: Configuration): Reference[] {
  // Such a part may be only the start of a path, as in "mysql:/etc/postfix/sql/". The values that use it have the whole.
  const parts = findOwnParts(configuration);
  return allScopes(configuration).flatMap((scope) => [
    ...[...scope.settings].flatMap(([name, value]) => (parts.has(name) ? [] : referencesIn(name, value))),
    ...(usesCyrusServer(scope) ? cyrusReferences(scope) : []),
  ]);
}

function referencesIn(parameter: string, value: string): Reference[] {
  if (writtenByPostfix.test(parameter)) return [];
  return findPaths(withoutInlineTables(value)).flatMap(({ type, path }) => {
    const format = formatOfUse({ parameter, type, path });
    const isFile = format !== undefined || (type === undefined && /(_files?|_CAfile)$/.test(parameter));
    return isFile ? [{ parameter, type, path, format }] : [];
  });
}

function cyrusReferences(scope: Scope): Reference[] {
  const usual = [cyrusFolder, ...ofAnyDistribution(({ saslConfigFolders }) => saslConfigFolders)];
  const folders = valueIn(scope, "cyrus_sasl_config_path") || usual.join(":");
  return folders.split(":").map((folder) => ({
    parameter: "smtpd_sasl_path",
    type: undefined,
    path: posix.join(folder, `${valueIn(scope, "smtpd_sasl_path")}.conf`),
    format: "text",
    isSearched: true,
  }));
}

export const withoutComments = (text: string): string => text.replace(/^[ \t]*#.*/gm, "");

/** Returns the files that are named in the text of a file. */
export function findNestedReferences({ parameter, format }: Reference, text: string): Reference[] {
  const named = (path: string, itsFormat?: TextFormat, type?: string): Reference => ({
    parameter,
    type,
    path: posix.normalize(path),
    format: itsFormat,
  });
  const inList = (list: string): Reference[] =>
    findPaths(withoutInlineTables(list)).flatMap(({ type, path }) => {
      const itsFormat = type === undefined ? "list" : formatOfTableType(type);
      return itsFormat ? [named(path, itsFormat, type)] : [];
    });
  if (format === undefined || format === "text") return [];
  if (format === "settings")
    return [...parseMainCf(text)].flatMap(([name, value]) => {
      if (name === "domain") return inList(value);
      return /^(dbpath|option_file|tls_(\w*file|cert|key))$/.test(name) && value.startsWith("/") ? [named(value)] : [];
    });
  const entries = withoutComments(text);
  if (format === "list") return inList(entries);
  if (parameter.endsWith("_password_maps")) return [];
  const paths = (pattern: RegExp): string[] => [...entries.matchAll(pattern)].map(([, path]) => path!);
  if (parameter === sniParameter) return paths(/(?<=\S)(?:[ \t,]|\n(?=[ \t]))+(\/[^\s,]+)/g).map((path) => named(path));
  return [
    ...paths(/:include:[ \t]*(\/[^\s,"]+)/gi).map((path) => named(path, "recipients")),
    ...paths(/\btafile=(\/[^\s,}]+)/g).map((path) => named(path)),
  ];
}
