/** Describes the milters, filters, databases and other servers that a Postfix configuration asks. */
import { groupEntries } from "../../../common/groups";
import { servicesArgument, type Endpoint } from "../../../mail/lint/uses";
import { parseMainCf } from "../../../mail/configuration/model/mainCf";
import type { NamedFile } from "./namedFiles";
import { note, type Note } from "./note";
import { namesIn, scopeOf, valueIn, withoutInlineTables, wordsOf } from "./scopes";
import type { AskedServer, Configuration, Listener, Server, ServerSettings } from "./server";

/** Returns a note for each server. One that runs on the same machine is named with its systemd unit and its package. */
export async function describeServers(
  server: Server,
  settings: ServerSettings,
  files: readonly NamedFile[],
): Promise<Note[]> {
  const named = await server.servers(describeServices(settings), [...settings.defaults.keys()]);
  const byEndpoint = groupEntries(
    [...named, ...files.flatMap(serversInFile)].map((one): [string, AskedServer] => [one.endpoint, one]),
  );
  return [...byEndpoint].flatMap(([endpoint, asked]) => {
    const user = [...new Set(asked.map((one) => one.user))].sort().join(", ");
    const sockets = asked.flatMap((one) => one.sockets);
    const listener = settings.listeners.find((one) => sockets.some((socket) => listensAt(one, socket)));
    if (/^postfix(@|$)/.test(listener?.unit ?? "")) return [];
    if (!listener) return [note("service", endpoint, `It is named in ${user}, so each node must reach it.`)];
    const { unit, package: name } = listener;
    return [
      note("service", unit, `It is ${endpoint} in ${user}. Its own configuration is not in the program.`),
      ...(name ? [note("package", name, `It has the service ${unit}.`)] : []),
    ];
  });
}

/** An inline table may have a password that looks like the name of a server, so it is left out. */
function describeServices(configuration: Configuration): string {
  const { main, master, defaults } = configuration;
  const scope = scopeOf(configuration);
  const referred = [...main.values(), ...master.values()].flatMap(namesIn).filter((name) => defaults.has(name));
  const parameters = [...referred.map((name): [string, string] => [name, valueIn(scope, name)]), ...main];
  return servicesArgument({
    main: Object.fromEntries(parameters.map(([name, value]) => [name, withoutInlineTables(value)])),
    master: Object.fromEntries(
      [...master].map(([key, fields]) => [key, withoutInlineTables(fields.replace(/\s+/g, " "))]),
    ),
  });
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
    const endpoint = /^unix:|:\d+$/.test(host) || !port ? host : `${host}:${port}`;
    return [{ endpoint, user: path, sockets: localSocketsOf(endpoint) }];
  });
}

function localSocketsOf(endpoint: string): Endpoint[] {
  const [, host, port] = /^\[?(localhost|127\.[\d.]+|::1)\]?:(\d+)$/.exec(endpoint) ?? [];
  if (host !== undefined) return [{ host, port: Number(port) }];
  return endpoint.startsWith("unix:") ? [{ paths: [endpoint.slice("unix:".length)] }] : [];
}

function listensAt({ address }: Listener, socket: Endpoint): boolean {
  if ("port" in socket) return address.endsWith(`:${socket.port}`);
  const resolve = (path: string): string => path.replace(/^\/var\/run\//, "/run/");
  return socket.paths.map(resolve).includes(resolve(address));
}
