/** Decides which parameters and services the program declares, so that the server and a new node end up the same. */
import { planAdditions } from "../../../mail/configuration/model/addedSettings";
import { postfixSchema } from "../../../mail/configuration/schema";
import { installedParameters, installedServices, layoutParameters } from "./debian";
import { compareDefaults } from "./defaults";
import { note, type Note } from "./note";
import { cyrusFolder } from "./references";
import { allScopes, valueIn, wordsOf } from "./scopes";
import { configFolder, type Configuration, type ServerSettings } from "./server";

export interface DeclaredSettings {
  /** Null removes what a node may have, and the server does not. */
  readonly main: ReadonlyMap<string, string | null>;
  readonly master: ReadonlyMap<string, string | null>;
  readonly notes: readonly Note[];
}

/**
 * @param configuration that of the server, with the new paths of its files
 * @param paths those of the files in the program
 */
export function declareSettings(
  server: ServerSettings,
  configuration: Configuration,
  paths: readonly string[],
): DeclaredSettings {
  const main = new Map<string, string | null>(configuration.main);
  const master = new Map<string, string | null>(configuration.master);
  const notes = server.unused.map((name) =>
    note("changed", name, "It is left out, because it is no parameter of this Postfix and has no effect."),
  );
  for (const { name, value, why } of findImpliedParameters(server, paths)) {
    main.set(name, value);
    notes.push(note("changed", name, `It is set to "${value}", which the server uses without that setting. ${why}`));
  }
  if (/^\/(dev\/(std(out|err)|fd\/)|proc\/)/.test(main.get("maillog_file") ?? "")) {
    main.set("maillog_file", null);
    notes.push(
      note(
        "changed",
        "maillog_file",
        "It is removed, because systemd cannot start Postfix with it. The log goes to syslog.",
      ),
    );
  }
  const defaults = compareDefaults({ ...server, main: new Map([...server.main, ...configuration.main]) });
  for (const [name, value] of defaults.kept) if (!main.has(name)) main.set(name, value);
  notes.push(...defaults.notes);
  for (const name of [...installedParameters, ...server.main.keys()]) if (!main.has(name)) main.set(name, null);
  const node = { folder: configFolder, ...configuration, declared: [], declaredPaths: [], hasSnakeoil: false };
  for (const [name, value] of Object.entries(planAdditions(node).changes)) {
    if (value === null || main.get(name) !== null) continue;
    main.delete(name);
    notes.push(note("default", name, `The server does not set it. The package adds "${value}", unless you set it.`));
  }
  for (const key of installedServices) if (!master.has(key)) master.set(key, null);
  main.delete("config_directory");
  for (const [name, value] of main) {
    const omission = value === null ? undefined : explainOmission(server, name, value);
    if (omission === undefined) continue;
    main.delete(name);
    notes.push(omission);
  }
  for (const [key, fields] of master) {
    if (!isBroken(`${key} ${fields}`) && postfixSchema.master.safeParse({ [key]: fields }).success) continue;
    master.delete(key);
    notes.push(note("missing", key, "A program cannot declare this name or these fields. Add it to each master.cf."));
  }
  return { main, master, notes: [...notes, ...findOwnAddresses(configuration)] };
}

/** Whether the text had bytes that are not UTF-8. */
const isBroken = (text: string): boolean => /\p{Surrogate}/u.test(text);

/** Returns the parameters that the server does not set, but that would have other values on another machine. */
function findImpliedParameters(
  { main, defaults, derived, isDebian }: ServerSettings,
  paths: readonly string[],
): { name: string; value: string; why: string }[] {
  const hasCyrusPatch = isDebian && /^(2\.|3\.[0-8]\b)/.test(defaults.get("mail_version") ?? "");
  const usesCyrusFolder =
    hasCyrusPatch && paths.some((path) => path.startsWith(`${cyrusFolder}/`) && path.endsWith(".conf"));
  return [
    { name: "myhostname", value: derived.get("myhostname"), why: "Each node would otherwise use its own name." },
    { name: "mynetworks", value: derived.get("mynetworks"), why: "Each node would otherwise trust its own networks." },
    {
      name: "cyrus_sasl_config_path",
      value: usesCyrusFolder ? cyrusFolder : undefined,
      why: "Debian 13 does not search that folder by itself.",
    },
  ].flatMap(({ name, value, why }) => (value && !main.has(name) ? [{ name, value, why }] : []));
}

function explainOmission({ isDebian }: ServerSettings, name: string, value: string): Note | undefined {
  if (name === "multi_instance_directories" && value !== "")
    return note("missing", name, "It names further instances of Postfix, and adopt reads only the default one.");
  if (!isDebian && layoutParameters.includes(name))
    return note("changed", name, "It is left out, because Debian installs Postfix in other folders.");
  if (isBroken(value) || !postfixSchema.main.safeParse({ [name]: value }).success)
    return note("missing", name, "It has a control character, or is not UTF-8. Declare it in the program yourself.");
  return undefined;
}

const isOnEveryMachine = (host: string): boolean =>
  /^(all|loopback-only|localhost|127\.[\d.]+|0\.0\.0\.0|\[?::1?\]?)$/.test(host);

/** Returns a note for each setting that names the server itself. Another value would change or restart its Postfix. */
function findOwnAddresses(configuration: Configuration): Note[] {
  const scopes = allScopes(configuration);
  const parameters = ["inet_interfaces", "smtp_bind_address", "smtp_bind_address6", "lmtp_bind_address"].map(
    (name) => ({
      subject: name,
      hosts: scopes.flatMap((scope) => wordsOf(valueIn(scope, name))),
    }),
  );
  const services = [...configuration.master.keys()].map((key) => ({
    subject: key,
    hosts: /^(.+):[^:\]]+\/inet$/.exec(key)?.slice(1) ?? [],
  }));
  const addresses = [...parameters, ...services].flatMap(({ subject, hosts }) => {
    const own = [...new Set(hosts)].filter((host) => !isOnEveryMachine(host)).join(", ");
    const text =
      `It names ${own}, and works only on a node that has that address. That is right for the address of the stack in ` +
      `cold standby. Change it for any other address; in main, perNode gives each node its own.`;
    return own === "" ? [] : [note("check", subject, text)];
  });
  const name = `Every node calls itself ${valueIn(scopes[0]!, "myhostname")}, as the server does. perNode gives each its own name.`;
  return [note("check", "myhostname", name), ...addresses];
}
