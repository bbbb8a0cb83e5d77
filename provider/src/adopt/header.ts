/** What a person is told at the head of the program: what it is, and what its stack has to know. */
import type { Connection } from "../common/connection";
import { portOf, userOf } from "../common/connection";
import { endpointOf } from "../ssh/endpoint";
import { quoteArgv } from "../ssh/quote";
import type { Secret } from "./program";

/** By host: the key by which it is known. */
export type KnownKeys = Readonly<Record<string, string | readonly string[]>>;

/** Where a connection's key comes from: a file, or the ssh agent, in which a public key selects it. */
export type KeySource =
  { readonly file: string } | { readonly publicKey: string };

/** How `--ssh-config` has made the connection. */
export interface SshConfigUse {
  /** For the connection, then for its proxy, and so on. */
  readonly keySources: readonly (KeySource | undefined)[];
  /** The arguments with which ssh reaches the first node. */
  readonly firstNode: readonly string[];
}

/** What the command was given, and what it has found. */
export interface Told {
  /** Where the private key is. */
  readonly identity?: string | undefined;
  /** Where the hosts' keys are. */
  readonly knownHosts?: string | undefined;
  readonly sshConfig?: SshConfigUse | undefined;
  /** Whether "pulumi up" would change something, or not take over all. */
  readonly hasChanges?: boolean;
}

/**
 * @param keysOf the keys by which the hosts of a connection are known
 * @returns no secret, but for each the command that sets it
 */
export function headOf(
  connection: Connection,
  secrets: readonly Secret[],
  keysOf: (connection: Connection) => KnownKeys,
  told: Told = {},
): string {
  const commands = [
    ...loginsOf(connection),
    ...secrets.map((secret) => commandOf(connection, secret, told)),
  ];
  const keyAt = (depth: number): KeySource =>
    told.sshConfig?.keySources[depth] ?? {
      file: told.identity ?? "~/.ssh/id_ed25519",
    };
  return [
    `The cluster of ${connection.hosts.join(", ")}, as it stands.`,
    told.hasChanges
      ? `Made by "pulumi-pacemaker adopt". First read its messages: they say what "pulumi up" would change, or cannot take over.`
      : `Made by "pulumi-pacemaker adopt": "pulumi up" takes all of it over, and changes nothing.`,
    "",
    "These commands store the connection in the stack. Run them once:",
    ...commandsFor(connection, keysOf, keyAt).map((line) => `    ${line}`),
    ...agentNotes(connection),
    ...(commands.length > 0
      ? [
          "",
          "The secrets, which the stack holds encrypted. Paste these last: they may ask for a value, or a login.",
          ...together(commands).map((line) => `    ${line}`),
        ]
      : []),
  ].join("\n");
}

/** A file as a word of a shell, which puts the home folder in the place of a leading "~". */
function wordOf(file: string): string {
  return file.startsWith("~/")
    ? `~/${quoteArgv([file.slice(2)])}`
    : quoteArgv([file]);
}

/** A shell reads all of a group before it runs the first: else, what asks for a value would take the next command for it. */
function together(commands: readonly string[]): readonly string[] {
  return commands.length > 1 ? ["{", ...commands, "}"] : commands;
}

function commandsFor(
  connection: Connection,
  keysOf: (connection: Connection) => KnownKeys,
  keyAt: (depth: number) => KeySource,
  depth = 0,
): string[] {
  const path = `pacemaker:connection${".proxy".repeat(depth)}`;
  const { hosts, port, user, sudo, insecureIgnoreHostKey, proxy } = connection;
  const set = (name: string, value: unknown) =>
    quoteArgv([
      ...["pulumi", "config", "set", "--path"],
      ...[`${path}.${name}`, String(value)],
    ]);
  const plain = { port, user, sudo, insecureIgnoreHostKey };
  return [
    ...hosts.map((host, index) => set(`hosts[${index}]`, host)),
    ...Object.entries(plain).flatMap(([name, value]) =>
      value === undefined ? [] : [set(name, value)],
    ),
    ...Object.entries(keysOf(connection)).flatMap(([host, keys]) => {
      const name = `hostKeys[${JSON.stringify(host)}]`;
      return typeof keys === "string"
        ? [set(name, keys)]
        : keys.map((key, index) => set(`${name}[${index}]`, key));
    }),
    ...(connection.privateKey === undefined
      ? []
      : [setKeyCommand(`${path}.privateKey`, keyAt(depth))]),
    ...(proxy ? commandsFor(proxy, keysOf, keyAt, depth + 1) : []),
  ];
}

function setKeyCommand(path: string, source: KeySource): string {
  const set = `pulumi config set --path --secret ${path}`;
  return "file" in source
    ? `${set} <${wordOf(source.file)}`
    : `${set} ${quoteArgv([source.publicKey])}`;
}

/** The path of an agent's socket is valid on one machine only, so it is not stored in the stack. */
function agentNotes(connection: Connection | undefined): string[] {
  if (!connection) return [];
  const { agentSocketPath, hosts, proxy } = connection;
  return [
    ...(agentSocketPath === undefined
      ? []
      : [
          "",
          `If the key for ${hosts[0]} is in the ssh agent at ${JSON.stringify(agentSocketPath)}, set SSH_AUTH_SOCK to that path.`,
        ]),
    ...agentNotes(proxy),
  ];
}

/** What the person types to log in, there and at the jump hosts. */
function loginsOf(
  connection: Connection,
  path = "pacemaker:connection",
): string[] {
  const { hosts, proxy } = connection;
  return [
    ...(["privateKeyPassword", "password"] as const)
      .filter((name) => connection[name] !== undefined)
      .map((name) =>
        typed(
          `${name} of ${userOf(connection)}@${hosts[0]}`,
          `pulumi config set --path --secret ${path}.${name}`,
        ),
      ),
    ...(proxy ? loginsOf(proxy, `${path}.proxy`) : []),
  ];
}

/** Pulumi does not say whose value it asks for. */
const typed = (what: string, command: string): string =>
  `${quoteArgv(["echo", `${what}:`])} && ${command}`;

/**
 * A node tells the options of resources; all else the person types. What a node could not tell is not set: an empty secret would be one
 * all the same. The parentheses keep the value out of the person's shell.
 */
function commandOf(
  connection: Connection,
  { key, id, name, isOption }: Secret,
  { identity, knownHosts, sshConfig }: Told,
): string {
  const set = `pulumi config set --secret ${key}`;
  if (!isOption) return typed(`${name} of ${id}`, set);
  const [host = ""] = connection.hosts;
  const jumps = jumpsOf(connection.proxy);
  const options = [
    ...(identity === undefined ? [] : [`-i ${wordOf(identity)}`]),
    ...(knownHosts === undefined
      ? []
      : [quoteArgv(["-o", `UserKnownHostsFile=${listedFile(knownHosts)}`])]),
  ];
  // Only the alias makes ssh use the configured keys and known_hosts files of the node and of its jump hosts.
  const destination = sshConfig?.firstNode ?? [
    ...(jumps.length === 0 ? [] : ["-J", jumps.join(",")]),
    ...(portOf(connection) === 22 ? [] : ["-p", String(portOf(connection))]),
    `${userOf(connection)}@${host}`,
  ];
  const rest = quoteArgv([
    ...destination,
    ...asRoot(connection, [
      ...["/usr/sbin/crm_resource", "--resource", id],
      ...["--get-parameter", name],
    ]),
  ]);
  // Without -n, it would read the commands that a person has pasted after this one.
  const ssh = ["ssh -n", ...options, rest].join(" ");
  return `(VALUE="$(${ssh})" && printf %s "$VALUE" | ${set})`;
}

/** As ssh reads it in an option that may name several; "~" it understands itself. */
const listedFile = (file: string): string =>
  /\s/.test(file) ? `"${file}"` : file;

/** The jump hosts as ssh wants them: the one that is reached first leads. */
function jumpsOf(proxy: Connection | undefined): string[] {
  if (!proxy) return [];
  const { user, label } = endpointOf(proxy, proxy.hosts[0] ?? "");
  return [...jumpsOf(proxy.proxy), `${user}@${label}`];
}

/** With sudo, where the connection says so; where it says nothing, a user who is not root may need it, or not. */
function asRoot(connection: Connection, argv: readonly string[]): string[] {
  const bySudo = ["sudo", "-n", ...argv];
  if (connection.sudo === true) return bySudo;
  return connection.sudo === false || userOf(connection) === "root"
    ? [...argv]
    : [`${quoteArgv(argv)} 2>/dev/null || ${quoteArgv(bySudo)}`];
}
