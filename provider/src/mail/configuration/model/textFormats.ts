/** Finds out which files Postfix reads as text, and in which format. */
import { posix } from "node:path";
import { parseMainCf } from "./mainCf";
import { findPaths, type TableUse } from "./tableUses";

/**
 * - `table`: a key and a value in each entry.
 * - `patterns`: a table whose keys are regular expressions.
 * - `list`: words, such as domains or networks.
 * - `recipients`: the values of an alias, in a file that it names with `:include:`.
 * - `settings`: `name = value`, as in main.cf and in the file of an LDAP or SQL table.
 * - `text`: any other text.
 */
export type TextFormat = "table" | "patterns" | "list" | "recipients" | "settings" | "text";

const typesByFormat: readonly (readonly [TextFormat, readonly string[]])[] = [
  ["table", ["btree", "cdb", "cidr", "dbm", "hash", "lmdb", "sdbm", "texthash"]],
  ["patterns", ["pcre", "regexp"]],
  ["settings", ["ldap", "memcache", "mongodb", "mysql", "pgsql", "sqlite"]],
];

/** Returns the format of the file after "TYPE:". Returns undefined for other words, such as the "unix" of a socket. */
export const formatOfTableType = (type: string): TextFormat | undefined =>
  typesByFormat.find(([, types]) => types.includes(type))?.[0];

/**
 * The parameters in which a path stands for the words in that file. In others it is a certificate, a program, a log or
 * a folder. `myorigin` takes a file on Debian.
 */
export const listParameters: readonly string[] = [
  "authorized_flush_users",
  "authorized_mailq_users",
  "authorized_submit_users",
  "authorized_verp_clients",
  "debug_peer_list",
  "fast_flush_domains",
  "lmtp_connection_cache_destinations",
  "lmtp_sasl_mechanism_filter",
  "masquerade_exceptions",
  "mydestination",
  "mynetworks",
  "myorigin",
  "parent_domain_matches_subdomains",
  "permit_mx_backup_networks",
  "postscreen_allowlist_interfaces",
  "postscreen_forbidden_commands",
  "postscreen_whitelist_interfaces",
  "qmqpd_authorized_clients",
  "relay_domains",
  "smtp_connection_cache_destinations",
  "smtp_sasl_mechanism_filter",
  "smtpd_authorized_verp_clients",
  "smtpd_authorized_xclient_hosts",
  "smtpd_authorized_xforward_hosts",
  "smtpd_client_connection_limit_exceptions",
  "smtpd_client_event_limit_exceptions",
  "smtpd_forbid_bare_newline_exclusions",
  "smtpd_forbidden_commands",
  "smtpd_log_access_permit_actions",
  "smtpd_noop_commands",
  "smtpd_sasl_exceptions_networks",
  "smtpd_sasl_mechanism_filter",
  "virtual_alias_domains",
  "virtual_mailbox_domains",
];

interface TextUse {
  readonly path: string;
  readonly format: TextFormat | undefined;
}

/** Returns the format of a file that a parameter names, or undefined if Postfix does not read it as text. */
export function formatOfUse({ parameter, type }: TableUse): TextFormat | undefined {
  if (type !== undefined) return formatOfTableType(type);
  if (parameter === "alias_database" || parameter === "alias_maps") return "table";
  if (parameter === "bounce_template_file") return "text";
  return listParameters.includes(parameter) ? "list" : undefined;
}

/**
 * Calls `read` once for each file that Postfix reads as text: those that main.cf and master.cf name, and those that are
 * named in these in turn.
 *
 * @param known The files that are text even if nothing names them, each with the format for that case.
 * @param read Returns the text of a file as Postfix will get it, or undefined if the program does not declare it.
 */
export function visitTextFiles(
  uses: readonly TableUse[],
  known: readonly TextUse[],
  read: (path: string, format: TextFormat) => string | undefined,
): void {
  const visited = new Set<string>();
  const visit = ({ path, format }: TextUse): void => {
    if (format === undefined || visited.has(path)) return;
    visited.add(path);
    findNestedUses(read(path, format) ?? "", format).forEach(visit);
  };
  uses.map((use) => ({ path: use.path, format: formatOfUse(use) })).forEach(visit);
  known.forEach(visit);
}

function findNestedUses(text: string, format: TextFormat): TextUse[] {
  if (format === "text") return [];
  // The `domain` of an LDAP or SQL table is a list.
  if (format === "settings") return findListUses(parseMainCf(text).get("domain") ?? "");
  if (format !== "list" && !/:include:/i.test(text)) return [];
  const entries = text.replace(/(?<=^|\n)[ \t]*#[^\n]*/g, "");
  if (format === "list") return findListUses(entries);
  // Any other path in a value is a mailbox, a program or a certificate.
  return [...entries.matchAll(/:include:[ \t]*(\/[^\s,"]+)/gi)].map(([, path = ""]) => ({
    path: posix.normalize(path),
    format: "recipients",
  }));
}

const findListUses = (list: string): TextUse[] =>
  findPaths(list).map(({ type, path }) => ({ path, format: type === undefined ? "list" : formatOfTableType(type) }));
