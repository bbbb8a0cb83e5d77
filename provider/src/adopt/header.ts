/** Builds the comment at the top of an adopted program, with the commands that configure its Pulumi stack. */
import type { Connection } from "../common/connection";
import { portOf, userOf } from "../common/connection";
import { endpointOf } from "../ssh/endpoint";
import { quoteArgv } from "../ssh/quote";
import type { ConfigSecret } from "./program";

/** The SSH host keys of each host. */
export type KnownKeys = Readonly<Record<string, string | readonly string[]>>;

/** Where the login key of a connection comes from: a file, or the SSH agent, where a public key identifies it. */
export type KeySource =
  { readonly file: string } | { readonly publicKey: string };

/** What `--ssh-config` resolved from the user's SSH configuration. */
export interface SshConfigUse {
  /** The key source of the connection, then of its proxy, and so on. */
  readonly keySources: readonly (KeySource | undefined)[];
  /** The ssh arguments that connect to the first node. */
  readonly firstNode: readonly string[];
}

/** The options and results of the `adopt` command that affect the header. */
export interface HeaderOptions {
  /** The path of the private key file. */
  readonly identity?: string | undefined;
  /** The path of the known_hosts file. */
  readonly knownHosts?: string | undefined;
  readonly sshConfig?: SshConfigUse | undefined;
  /** Whether `pulumi up` would change something, or could not adopt everything. */
  readonly hasChanges?: boolean;
}

/**
 * Returns the text of the header, without comment markers. It contains no secret values, only the commands that set
 * them.
 *
 * @param hostKeysOf Returns the SSH host keys for the hosts of a connection.
 */
export function programHeader(
  connection: Connection,
  secrets: readonly ConfigSecret[],
  hostKeysOf: (connection: Connection) => KnownKeys,
  headerOptions: HeaderOptions = {},
): string {
  const secretCommands = [
    ...passwordCommands(connection),
    ...secrets.map((secret) =>
      setSecretCommand(connection, secret, headerOptions),
    ),
  ];
  const keySourceAt = (depth: number): KeySource =>
    headerOptions.sshConfig?.keySources[depth] ?? {
      file: headerOptions.identity ?? "~/.ssh/id_ed25519",
    };
  return [
    `The cluster of ${connection.hosts.join(", ")}, as it stands.`,
    headerOptions.hasChanges
      ? `Made by "pulumi-pacemaker adopt". First read its messages: they say what "pulumi up" would change, or cannot take over.`
      : `Made by "pulumi-pacemaker adopt": "pulumi up" takes all of it over, and changes nothing.`,
    "",
    "These commands store the connection in the stack. Run them once:",
    ...connectionCommands(connection, hostKeysOf, keySourceAt).map(
      (line) => `    ${line}`,
    ),
    ...sshAgentNotes(connection),
    ...(secretCommands.length > 0
      ? [
          "",
          "The secrets, which the stack holds encrypted. Paste these last: they may ask for a value, or a login.",
          ...groupCommands(secretCommands).map((line) => `    ${line}`),
        ]
      : []),
  ].join("\n");
}

/** Quotes a path for the shell, but leaves a leading `~/` unquoted so that the shell expands it. */
function quotePath(file: string): string {
  return file.startsWith("~/")
    ? `~/${quoteArgv([file.slice(2)])}`
    : quoteArgv([file]);
}

/**
 * Wraps several commands in braces, so that the shell reads all of them before it runs the first. Otherwise a command
 * that prompts for a value would read the next pasted line as the answer.
 */
function groupCommands(commands: readonly string[]): readonly string[] {
  return commands.length > 1 ? ["{", ...commands, "}"] : commands;
}

/**
 * Returns the `pulumi config set` commands that store the connection and its proxies, except for passwords.
 *
 * @param depth 0 for the connection itself, 1 for its proxy, and so on.
 */
function connectionCommands(
  connection: Connection,
  hostKeysOf: (connection: Connection) => KnownKeys,
  keySourceAt: (depth: number) => KeySource,
  depth = 0,
): string[] {
  const path = `pacemaker:connection${".proxy".repeat(depth)}`;
  const { hosts, port, user, sudo, insecureIgnoreHostKey, proxy } = connection;
  const setCommand = (name: string, value: unknown) =>
    quoteArgv([
      ...["pulumi", "config", "set", "--path"],
      ...[`${path}.${name}`, String(value)],
    ]);
  const scalarSettings = { port, user, sudo, insecureIgnoreHostKey };
  return [
    ...hosts.map((host, index) => setCommand(`hosts[${index}]`, host)),
    ...Object.entries(scalarSettings).flatMap(([name, value]) =>
      value === undefined ? [] : [setCommand(name, value)],
    ),
    ...Object.entries(hostKeysOf(connection)).flatMap(([host, keys]) => {
      const name = `hostKeys[${JSON.stringify(host)}]`;
      return typeof keys === "string"
        ? [setCommand(name, keys)]
        : keys.map((key, index) => setCommand(`${name}[${index}]`, key));
    }),
    ...(connection.privateKey === undefined
      ? []
      : [setKeyCommand(`${path}.privateKey`, keySourceAt(depth))]),
    ...(proxy
      ? connectionCommands(proxy, hostKeysOf, keySourceAt, depth + 1)
      : []),
  ];
}

function setKeyCommand(path: string, source: KeySource): string {
  const setCommand = `pulumi config set --path --secret ${path}`;
  return "file" in source
    ? `${setCommand} <${quotePath(source.file)}`
    : `${setCommand} ${quoteArgv([source.publicKey])}`;
}

/**
 * Returns a reminder to set SSH_AUTH_SOCK for each connection or proxy that names an SSH agent socket. The socket's
 * path is valid on one machine only, so it is not stored in the stack.
 */
function sshAgentNotes(connection: Connection | undefined): string[] {
  if (!connection) return [];
  const { agentSocketPath, hosts, proxy } = connection;
  return [
    ...(agentSocketPath === undefined
      ? []
      : [
          "",
          `If the key for ${hosts[0]} is in the ssh agent at ${JSON.stringify(agentSocketPath)}, set SSH_AUTH_SOCK to that path.`,
        ]),
    ...sshAgentNotes(proxy),
  ];
}

/** Returns commands that prompt for the passwords and key passphrases of the connection and its jump hosts. */
function passwordCommands(
  connection: Connection,
  path = "pacemaker:connection",
): string[] {
  const { hosts, proxy } = connection;
  return [
    ...(["privateKeyPassword", "password"] as const)
      .filter((name) => connection[name] !== undefined)
      .map((name) =>
        withPromptLabel(
          `${name} of ${userOf(connection)}@${hosts[0]}`,
          `pulumi config set --path --secret ${path}.${name}`,
        ),
      ),
    ...(proxy ? passwordCommands(proxy, `${path}.proxy`) : []),
  ];
}

/** Echoes a label before the command, because Pulumi's prompt does not say which value it is asking for. */
const withPromptLabel = (label: string, command: string): string =>
  `${quoteArgv(["echo", `${label}:`])} && ${command}`;

/**
 * Returns the shell command that stores a secret in the stack's configuration. A resource option is read from the first
 * node over SSH; the user is prompted for any other secret. If the read fails, nothing is stored, because Pulumi would
 * accept an empty secret. The subshell keeps the value out of the user's shell variables.
 */
function setSecretCommand(
  connection: Connection,
  { key, id, name, isOption }: ConfigSecret,
  { identity, knownHosts, sshConfig }: HeaderOptions,
): string {
  const setCommand = `pulumi config set --secret ${key}`;
  if (!isOption) return withPromptLabel(`${name} of ${id}`, setCommand);
  const [host = ""] = connection.hosts;
  const jumpHosts = listJumpHosts(connection.proxy);
  const options = [
    ...(identity === undefined ? [] : [`-i ${quotePath(identity)}`]),
    ...(knownHosts === undefined
      ? []
      : [
          quoteArgv([
            "-o",
            `UserKnownHostsFile=${quoteForSshOption(knownHosts)}`,
          ]),
        ]),
  ];
  // With --ssh-config, connect by the alias: only then does ssh use the keys and known_hosts files that are configured
  // for the node and its jump hosts.
  const destination = sshConfig?.firstNode ?? [
    ...(jumpHosts.length === 0 ? [] : ["-J", jumpHosts.join(",")]),
    ...(portOf(connection) === 22 ? [] : ["-p", String(portOf(connection))]),
    `${userOf(connection)}@${host}`,
  ];
  const destinationAndCommand = quoteArgv([
    ...destination,
    ...withSudoIfNeeded(connection, [
      ...["/usr/sbin/crm_resource", "--resource", id],
      ...["--get-parameter", name],
    ]),
  ]);
  // Without -n, ssh would consume the commands that the user pasted after this one.
  const ssh = ["ssh -n", ...options, destinationAndCommand].join(" ");
  return `(VALUE="$(${ssh})" && printf %s "$VALUE" | ${setCommand})`;
}

/** Quotes a path that contains whitespace, because UserKnownHostsFile takes a list of paths. ssh expands `~` itself. */
const quoteForSshOption = (file: string): string =>
  /\s/.test(file) ? `"${file}"` : file;

/** Returns the jump hosts in the order that `ssh -J` expects: the first hop comes first. */
function listJumpHosts(proxy: Connection | undefined): string[] {
  if (!proxy) return [];
  const { user, label } = endpointOf(proxy, proxy.hosts[0] ?? "");
  return [...listJumpHosts(proxy.proxy), `${user}@${label}`];
}

/**
 * Adds sudo to a remote command according to the connection's `sudo` setting. If that is unset and the user is not
 * root, the command is tried without sudo first, and then with it.
 */
function withSudoIfNeeded(
  connection: Connection,
  argv: readonly string[],
): string[] {
  const sudoArgv = ["sudo", "-n", ...argv];
  if (connection.sudo === true) return sudoArgv;
  return connection.sudo === false || userOf(connection) === "root"
    ? [...argv]
    : [`${quoteArgv(argv)} 2>/dev/null || ${quoteArgv(sudoArgv)}`];
}
