/** Finds the milters, content filters, SASL servers and policy servers that a Postfix configuration names. */
import { posix } from "node:path";
import { parseServiceOverrides } from "../../postfix/masterCf";
import { expandReferences } from "../../postfix/references";
import type { ServerRole } from "../../postfix/serverUnits";
import type { PostfixSetup } from "../../postfix/sync";

/** A TCP address, or the possible paths of a socket: an absolute path depends on whether the client runs in a chroot. */
export type Endpoint = { readonly host: string; readonly port: number } | { readonly paths: readonly string[] };

export interface ServerUse {
  readonly role: ServerRole;
  /** The parameter that names the server, with its service if master.cf sets it. */
  readonly setting: string;
  readonly endpoint: Endpoint;
}

type Parameters = ReadonlyMap<string, string>;

const defaultQueueFolder = "/var/spool/postfix";

/** Cyrus SASL has its own configuration file, which is not read. This is the socket that it uses by default. */
const cyrusSocket = "/run/saslauthd/mux";

/** Returns the servers of main.cf and of the overrides in master.cf, except those that Postfix spawns itself. */
export function findServerUses({ main, master }: Pick<PostfixSetup, "main" | "master">): ServerUse[] {
  const parameters = new Map(Object.entries({ queue_directory: defaultQueueFolder, ...main }));
  const queue = expandedValue(parameters, "queue_directory");
  const spawned = new Set(
    Object.keys(master).map((key) => key.replace(/^(.*)\/unix$/, "private/$1").replace(/\/inet$/, "")),
  );
  const uses = new Map<string, ServerUse>();
  for (const [service, line] of [["", ""] as const, ...Object.entries(master)]) {
    const overrides = parseServiceOverrides(line);
    for (const [role, name, text] of listServers(new Map([...parameters, ...overrides]))) {
      const address = text.replace(/^(inet|unix|local):/, "");
      const setting = overrides.has(name) ? `${name} of ${service}` : name;
      const key = `${setting} ${address}`;
      if (address !== "" && !spawned.has(address))
        uses.set(key, { role, setting, endpoint: parseEndpoint(address, queue) });
    }
  }
  return [...uses.values()];
}

type NamedServer = readonly [role: ServerRole, parameter: string, address: string];

function listServers(parameters: Parameters): NamedServer[] {
  const value = (name: string): string => expandedValue(parameters, name);
  const find = (role: ServerRole, names: readonly string[], pattern: RegExp): NamedServer[] =>
    names.flatMap((name) =>
      [...value(name).matchAll(pattern)].map(([, address = ""]) => [role, name, address] as const),
    );
  const restrictions = [
    ...[...parameters.keys()].filter((name) => /^smtpd_\w+_restrictions$/.test(name)),
    ...value("smtpd_restriction_classes").split(/[\s,]+/),
  ];
  const sasl: NamedServer =
    value("smtpd_sasl_type") === "dovecot"
      ? ["SASL server", "smtpd_sasl_path", value("smtpd_sasl_path")]
      : ["SASL server", "smtpd_sasl_auth_enable", cyrusSocket];
  return [
    ...find("milter", ["smtpd_milters", "non_smtpd_milters"], /\b((?:inet|unix|local):[^\s,}]+)/g),
    // The value is TRANSPORT:DESTINATION. A destination without a port or a socket belongs to a command, or is remote.
    ...find("content filter", ["content_filter"], /^[^:]+:(unix:\S+|\S+:\d+)$/g),
    ...find("content filter", ["smtpd_proxy_filter"], /^(\S+)$/g),
    ...find("policy server", restrictions, /\bcheck_policy_service[\s,{]+([^\s,}]+)/g),
    ...(value("smtpd_sasl_auth_enable").toLowerCase() === "yes" ? [sasl] : []),
  ];
}

/** Expands each reference separately, so that one which only postconf can expand does not hide the others. */
function expandedValue(parameters: Parameters, name: string): string {
  return (parameters.get(name) ?? "").replace(
    /\$(?:\w+|\{\w+\}|\(\w+\))/g,
    (reference) => expandReferences(reference, parameters) ?? reference,
  );
}

function parseEndpoint(address: string, queue: string): Endpoint {
  const [, host, port] = /^(?:\[?([^/]*?)\]?:)?(\d+)$/.exec(address) ?? [];
  if (port !== undefined) return { host: host || "localhost", port: Number(port) };
  return { paths: [posix.join(queue, address), ...(address.startsWith("/") ? [address] : [])] };
}
