/**
 * Finds the packages, programs, accounts, folders, authorities and servers that a Postfix configuration needs on each
 * node.
 */
import { debian, ofAnyDistribution, rhel, type Distribution } from "../../../common/distributions";
import type { CarriedFile } from "./carriedFiles";
import { existingAccounts } from "./debian";
import { lookAtFiles, type NamedFile } from "./namedFiles";
import { note, type Note } from "./note";
import {
  usesCyrusServer,
  withoutComments,
  allScopes,
  isEnabledIn,
  withoutInlineTables,
  scopeOf,
  valueIn,
  wordsOf,
  type Scope,
} from "./references";
import type { Configuration, Server, AskedServer, Listener, ServerSettings, ServerSurroundings } from "./server";
import { groupEntries } from "../../../common/groups";
import { servicesArgument, type Endpoint } from "../../../mail/lint/uses";
import { parseMainCf } from "../../../mail/configuration/model/syntax";
import { namesIn } from "../../../mail/configuration/model/expansion";
import { adviseOnAuthority, nameAuthority, nameNextHop } from "../../../mail/comparison/model/surroundings";

export async function describeNeeds(
  server: Server,
  configuration: Configuration,
  named: readonly NamedFile[],
  carried: readonly CarriedFile[],
): Promise<Note[]> {
  const scopes = allScopes(configuration);
  return [
    ...describeTableTypes(scopes, named),
    ...describeSasl(scopes, named),
    ...scopes.flatMap((scope) => describeFolders(scope, configuration)),
    ...(await describePrograms(server, configuration, scopes, named)),
    ...carried.flatMap(({ owner, group, path }) => describeAccounts([owner, group], `It owns ${path}.`)),
  ];
}

function describeTableTypes(scopes: readonly Scope[], named: readonly NamedFile[]): Note[] {
  const values = scopes.flatMap(({ settings }) => [...settings.values()].map(withoutInlineTables));
  const types = [
    ...values.flatMap((value) => value.match(/(?<![^\s,:{!])[a-z]+(?=:\S)/g) ?? []),
    ...named.flatMap(({ references }) => references.map(({ type }) => type)),
  ];
  return Object.entries(debian.tablePackages)
    .filter(([type]) => types.includes(type))
    .map(([type, name]) => note("package", name, `It has the table type ${type}.`));
}

/** Returns the note for a package under Debian's name, with the name on RHEL if that differs. */
function packageNote(select: (family: Distribution) => string, text: string): Note {
  const [name, other] = [select(debian), select(rhel)];
  return note("package", name, name === other ? text : `${text} On ${rhel.name}, the package is ${other}.`);
}

function describeSasl(scopes: readonly Scope[], named: readonly NamedFile[]): Note[] {
  const modules = packageNote(({ saslPackages }) => saslPackages.plain, "It has the mechanisms of SASL.");
  const logsIn = (scope: Scope): boolean =>
    ["smtp", "lmtp"].some((one) => isEnabledIn(scope, `${one}_sasl_auth_enable`));
  if (!scopes.some(usesCyrusServer)) return scopes.some(logsIn) ? [modules] : [];
  const files = named.filter(({ references }) => references.some(({ isSearched }) => isSearched));
  const text = withoutComments(files.map((file) => file.text ?? "").join("\n"));
  if (/^pwcheck_method:.*saslauthd/m.test(text))
    return [
      modules,
      packageNote(({ packages }) => packages.saslauthd, "It has the service saslauthd."),
      note("service", "saslauthd", "It checks the logins. Its configuration and its accounts are not in the program."),
    ];
  const plugin = /^auxprop_plugin:\s*(sql|ldap)/m.exec(text)?.[1];
  const store = plugin === "sql" ? "saslSql" : "saslLdap";
  if (plugin) return [modules, packageNote(({ packages }) => packages[store], "It looks up the logins of SASL.")];
  const database = /^sasldb_path:\s*(\/\S+)/m.exec(text)?.[1] ?? "/etc/sasldb2";
  const advice = "It has the logins of SASL, and is binary. Copy it to each node, into the chroot if smtpd has one.";
  return [modules, note("missing", database, advice)];
}

function describeFolders({ settings }: Scope, { defaults }: Configuration): Note[] {
  return [...settings].flatMap(([name, folder]) => {
    if (!/_CApath$|^(queue|data|mail_spool)_directory$|^virtual_mailbox_base$/.test(name)) return [];
    if (!folder.startsWith("/") || folder === defaults.get(name)) return [];
    const system = ofAnyDistribution((family) => family.authorityFolders).find((one) =>
      [one, `${one}/`].includes(folder),
    );
    if (system) return [packageNote(({ packages }) => packages.authorities, `It fills ${system}.`)];
    return [note("other", `the folder ${folder}`, `${name} names it. Its content is not in the program.`)];
  });
}

/** A program that the server lacks is not needed, like most of those in Debian's master.cf. */
async function describePrograms(
  server: Server,
  { master }: Configuration,
  scopes: readonly Scope[],
  named: readonly NamedFile[],
): Promise<Note[]> {
  const aliases = named.filter(({ references }) => references.some(({ parameter }) => parameter.startsWith("alias_")));
  const commands = [
    ...[...master].map(([user, fields]) => ({
      user,
      command: /\sargv=(.*)/.exec(fields)?.[1] ?? "",
      accounts: /\suser=(\S+)/.exec(fields)?.[1]?.split(":") ?? [],
    })),
    ...scopes.map(({ settings }) => ({
      user: "mailbox_command",
      command: settings.get("mailbox_command"),
      accounts: [],
    })),
    ...aliases.flatMap(({ path, text = "" }) =>
      [...withoutComments(text).matchAll(/\|([^",\n]+)/g)].map(([, command]) => ({
        user: path,
        command,
        accounts: [],
      })),
    ),
  ].map(({ user, command = "", accounts }) => ({ user, accounts, paths: programsIn(command) }));
  const found = await lookAtFiles(
    server,
    commands.flatMap(({ paths }) => paths),
  );
  return commands.flatMap(({ user, accounts, paths }) => {
    const programs = paths.filter((path) => found.get(path)?.state !== "absent");
    if (programs.length === 0) return [];
    return [
      ...programs.map((path) => {
        const name = found.get(path)?.package;
        return name
          ? note("package", name, `It has ${path}, which ${user} runs.`)
          : note("other", `the file ${path}`, `A command in ${user} names it.`);
      }),
      ...describeAccounts(accounts, `It runs ${user}.`),
    ];
  });
}

/** Returns the absolute paths in a command, and the usual place of a program that it names without its folder. */
const programsIn = (command: string): string[] =>
  command
    .trim()
    .split(/\s+/)
    .flatMap((word, index) => (index === 0 && /^\w[\w.-]*$/.test(word) ? `/usr/bin/${word}` : word))
    .filter((word) => /^\/[\w./+-]+$/.test(word));

function describeAccounts(accounts: readonly string[], reason: string): Note[] {
  return accounts
    .filter((name) => !existingAccounts.includes(name) && !/^\d+$/.test(name))
    .map((name) =>
      name === debian.packages.placeholder
        ? note("package", name, `It has the group ${name}.`)
        : note("other", `the user or group ${name}`, reason),
    );
}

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

// Lists the accounts, authorities and entries of /etc/hosts that the server's Postfix uses, and that each node needs.

const unread = "They could not be read. The comparison of the nodes reports them if the server becomes a node.";

export function describeSurroundings(found: ServerSurroundings | undefined): Note[] {
  if (!found) return [note("check", "the accounts, authorities and entries of /etc/hosts that Postfix uses", unread)];
  return [...describeMailAccounts(found), ...describeAuthorities(found), ...describeNextHops(found)];
}

function describeMailAccounts({ accounts, mailboxOwners }: ServerSurroundings): Note[] {
  const named = Object.values(accounts).flatMap((account) => account ?? []);
  const owners = mailboxOwners.filter((owner) => !named.some(({ name }) => name === owner));
  const create = `Create it with "useradd"`;
  return [
    ...named.map(({ name, setting }) => [name, "other", `${setting} leads mail to it. ${create}.`] as const),
    ...owners.map((name) => [name, "check", `It has a mailbox. ${create} if it is still to get mail.`] as const),
  ]
    .filter(([name]) => !existingAccounts.includes(name))
    .sort(([a], [b]) => a.localeCompare(b, "en"))
    .map(([name, topic, text]) => note(topic, `the account ${name}`, text));
}

/** The module is for nodes with Debian, whatever the server has. */
function describeAuthorities({ authorities }: ServerSurroundings): Note[] {
  const target = { localFolder: debian.localAuthorityFolders[0], updateCommand: debian.updateAuthoritiesCommand };
  return Object.values(authorities).flatMap(({ setting, own }) =>
    Object.values(own).map((authority) => {
      const ending = authority.file?.endsWith(".crt") === false ? " The name of the copy must end with .crt." : "";
      const text = `Postfix verifies because of ${setting}. ${adviseOnAuthority(authority, target)}.${ending}`;
      return note("other", nameAuthority(authority), text);
    }),
  );
}

function describeNextHops({ hosts }: ServerSurroundings): Note[] {
  return Object.values(hosts).flatMap(({ name, setting, addresses }) => {
    if (!name || !setting) return [];
    const lines = addresses.map((address) => `"${address} ${name}"`).join(" and ");
    return [note("other", nameNextHop(name), `${setting} names it. Add ${lines}, unless DNS has the name.`)];
  });
}
