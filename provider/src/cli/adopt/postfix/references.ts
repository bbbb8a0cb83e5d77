/**
 * Finds the values that Postfix's parameters have in main.cf and in each service, and the files that they name, also
 * inside other files.
 */
import { posix } from "node:path";
import { ofAnyDistribution } from "../../../common/distributions";
import { parseMainCf, parseServiceOverrides } from "../../../mail/configuration/model/syntax";
import {
  findPaths,
  formatOfUse,
  findIncludes,
  findListUses,
  type TableUse,
  type TextFormat,
  type TextUse,
} from "../../../mail/configuration/model/tableUses";
import { configFolder, type Configuration } from "./server";
import { namesIn, expandKnownParameter, type Values } from "../../../mail/configuration/model/expansion";

export interface Scope {
  /** The raw values of all parameters, with the defaults. */
  readonly values: Values;
  /** The expanded values of the parameters that the configuration sets, and of those that name a table by default. */
  readonly settings: Values;
}

/** @param fields the fields of a service, or nothing for main.cf alone */
export function scopeOf({ main, defaults }: Configuration, fields = ""): Scope {
  const overrides = parseServiceOverrides(fields);
  const values = new Map([...defaults, ...main, ...overrides]);
  const names = [...main.keys(), ...overrides.keys(), "alias_maps", "alias_database"];
  return { values, settings: new Map(names.map((name) => [name, expandKnownParameter(name, values)])) };
}

export function allScopes(configuration: Configuration): Scope[] {
  const services = [...configuration.master.values()].filter((fields) => parseServiceOverrides(fields).size > 0);
  return ["", ...services].map((fields) => scopeOf(configuration, fields));
}

/** Returns the expanded value of a parameter, also if it has its default. */
export const valueIn = ({ values }: Scope, name: string): string => expandKnownParameter(name, values);

export const isEnabledIn = (scope: Scope, name: string): boolean => valueIn(scope, name).toLowerCase() === "yes";

/** Returns the user's own parameters that other values refer to. */
export function findOwnParts({ main, master, defaults }: Configuration): ReadonlySet<string> {
  return new Set([...main.values(), ...master.values()].flatMap(namesIn).filter((name) => !defaults.has(name)));
}

/** Splits a list at its commas, blanks and braces. */
export const wordsOf = (value: string): string[] => value.split(/[\s,{}]+/).filter(Boolean);

/** Removes the tables that are written into a value, and the URLs with a login, so that no part is taken for a name. */
export const withoutInlineTables = (value: string): string =>
  value.replace(/\b(static|inline|randmap):(\{(?:[^{}]|\{[^{}]*\})*\}|[^\s,]*)|(?<=:)\/\/[^\s/]*@[^\s,]*/g, "");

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
  const reference = ({ path, type, format: itsFormat }: TextUse): Reference => ({
    parameter,
    type,
    path,
    format: itsFormat,
  });
  const named = (path: string): Reference => reference({ path: posix.normalize(path), format: undefined });
  const inList = (list: string): Reference[] =>
    findListUses(withoutInlineTables(list))
      .filter((use) => use.format)
      .map(reference);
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
  if (parameter === sniParameter) return paths(/(?<=\S)(?:[ \t,]|\n(?=[ \t]))+(\/[^\s,]+)/g).map(named);
  return [...findIncludes(entries).map(reference), ...paths(/\btafile=(\/[^\s,}]+)/g).map(named)];
}
