/** Finds the packages, programs, accounts and folders that a Postfix configuration needs on each node. */
import { debian, ofAnyDistribution, rhel, type Distribution } from "../../../common/distributions";
import type { CarriedFile } from "./carriedFiles";
import { existingAccounts } from "./debian";
import { lookAtFiles, type NamedFile } from "./namedFiles";
import { note, type Note } from "./note";
import { usesCyrusServer, withoutComments } from "./references";
import { allScopes, isEnabledIn, withoutInlineTables, type Scope } from "./scopes";
import type { Configuration, Server } from "./server";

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
