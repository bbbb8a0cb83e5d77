/** Finds the milters, filters, databases and other servers that a Postfix configuration asks. */
import { groupEntries } from "../../common/groups";
import { parseMainCf } from "../../postfix/mainCf";
import type { NamedFile } from "./namedFiles";
import { note, type Note } from "./note";
import { allScopes, isEnabledIn, valueIn, withoutInlineTables, wordsOf, type Scope } from "./scopes";
import type { Listener, ServerSettings } from "./server";

interface AskedServer {
  /** As the configuration writes it, such as "inet:localhost:8891". */
  readonly endpoint: string;
  /** The parameter or the file that names it. */
  readonly user: string;
}

/** Returns a note for each server. One that runs on the same machine is named with its systemd unit and its package. */
export function describeServers(settings: ServerSettings, files: readonly NamedFile[]): Note[] {
  const asked = [...allScopes(settings).flatMap(serversInScope), ...files.flatMap(serversInFile)];
  const users = groupEntries(asked.map(({ endpoint, user }): [string, string] => [endpoint, user]));
  return [...users].flatMap(([endpoint, names]) => {
    const user = [...new Set(names)].join(", ");
    const listener = settings.listeners.find((one) => listensAt(one, endpoint));
    const isOfMaster = settings.master.has(`${/^unix:(?:private|public)\/(.+)/.exec(endpoint)?.[1]}/unix`);
    if (isOfMaster || /^postfix(@|$)/.test(listener?.unit ?? "")) return [];
    if (!listener) return [note("service", endpoint, `It is named in ${user}, so each node must reach it.`)];
    const { unit, package: name } = listener;
    return [
      note("service", unit, `It is ${endpoint} in ${user}. Its own configuration is not in the program.`),
      ...(name ? [note("package", name, `It has the service ${unit}.`)] : []),
    ];
  });
}

function serversInScope(scope: Scope): AskedServer[] {
  const inValue = (name: string, value: string): string[] => {
    if (/^(non_)?smtpd_milters$/.test(name)) return wordsOf(value).filter((word) => /^(inet|unix|local):/.test(word));
    if (name === "smtpd_proxy_filter") return wordsOf(value);
    if (name === "content_filter") return /^[^:]+:(\S+)$/.exec(value)?.slice(1) ?? [];
    if (name.endsWith("_transport")) return /^lmtp:(\S+)$/.exec(value)?.slice(1) ?? [];
    const pattern = /check_policy_service[\s,{]+([^\s,{}]+)|\btcp:([^\s,{}]+)|\bsocketmap:([^\s,{}]+):[^\s,{}:]+/g;
    return [...value.matchAll(pattern)].map(([, policy, table, socketmap]) => (policy ?? table ?? socketmap)!);
  };
  const usesDovecot = isEnabledIn(scope, "smtpd_sasl_auth_enable") && valueIn(scope, "smtpd_sasl_type") === "dovecot";
  return [
    ...[...scope.settings].flatMap(([user, value]) =>
      inValue(user, withoutInlineTables(value)).map((endpoint) => ({ endpoint, user })),
    ),
    ...(usesDovecot ? [{ endpoint: valueIn(scope, "smtpd_sasl_path"), user: "smtpd_sasl_path" }] : []),
  ];
}

const defaultPorts: Readonly<Record<string, number>> = { ldap: 389, memcache: 11211, mysql: 3306, pgsql: 5432 };

/** Returns the hosts of an LDAP or SQL table. Of a URL only the host is taken, because the rest may have a password. */
function serversInFile({ path, references, text }: NamedFile): AskedServer[] {
  const type = references.find(({ format }) => format === "settings")?.type;
  if (type === undefined || type === "sqlite" || text === undefined) return [];
  const settings = parseMainCf(text);
  const hosts = ["hosts", "server_host", "memcache", "uri"].map((name) => settings.get(name)).find(Boolean);
  return wordsOf((hosts ?? "localhost").replace(/(?<=:\/\/).*@/g, "")).flatMap((word) => {
    const [, scheme, host] = /^(?:([\w+]+):\/\/|inet:)?(unix:\S+|[\w.:[\]-]+(?=[/?]|$))/.exec(word) ?? [];
    if (host === undefined) return [];
    const port = scheme === "ldaps" ? 636 : Number(settings.get("server_port")) || defaultPorts[type];
    return [{ endpoint: /^unix:|:\d+$/.test(host) || !port ? host : `${host}:${port}`, user: path }];
  });
}

function listensAt({ address }: Listener, endpoint: string): boolean {
  const port = /^(?:inet:)?\[?(?:localhost|127\.[\d.]+|::1)\]?(:\d+)$/.exec(endpoint)?.[1];
  if (port !== undefined) return address.endsWith(port);
  // The path may be relative to the queue directory, or to the chroot.
  return (
    address.startsWith("/") && address.endsWith(`/${endpoint.replace(/^(unix:|local:)?\/?(var\/(?=run\/))?/, "")}`)
  );
}
