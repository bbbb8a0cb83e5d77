/** Finds the cluster connection for a CLI command, from its options or from the Pulumi stack in the current folder. */
import type { SshConfigUse } from "./adopt/header";
import { hasTooManyJumpHosts, tooManyJumpHosts, type Connection } from "../common/connection";
import type { ClusterRef } from "../pacemaker/model/identity";
import { guessFromStates } from "../engine/session/sameCluster";
import { connectionSchema } from "../ssh/connectionSchema";
import { schemaFailures } from "../engine/lifecycle/schema";
import type { ClusterRecord } from "../machines/formation/plan/spec";
import { quoteArgv } from "../common/quote";
import { readText } from "./files";
import { typeNameFromToken } from "./typeTokens";
import { parseConfigObject, type StackChoice } from "../engine/pulumi/cli";
import { buildSshConfigConnection } from "./sshConfig/connection";
import { sshConfigFile, sshConfigOption } from "./sshConfig/option";
import { resolveHost, sshArguments } from "./sshConfig/resolve";
import { StackQueries } from "./stackQueries";
import { UsageError } from "./usage";
import type { Cli, OptionValues } from "./command";

/** The connection options that most commands share, in the format of `parseArgs`. */
export const connectionOptions = {
  host: { type: "string", multiple: true },
  port: { type: "string" },
  user: { type: "string" },
  identity: { type: "string" },
  "known-hosts": { type: "string" },
  "timeout-factor": { type: "string" },
  ...sshConfigOption,
  connection: { type: "string" },
  stack: { type: "string" },
  cwd: { type: "string" },
} as const;

export const connectionHelp = `  --host HOST          the ssh address of a node; repeat it for each node. Without it,
                       the connection comes from the Pulumi stack in this folder: from
                       its pacemaker:connection setting, or else from its state.
                       The next five options override that connection
  --port PORT          the ssh port (default: 22)
  --user USER          the login user (default: root)
  --identity FILE      a private key without a passphrase (default: the agent's keys)
  --known-hosts FILE   the known_hosts file (default: the user's and the system's)
  --timeout-factor N   multiply the time limits by 1 to 100, for slow nodes (default: 1)
  --ssh-config [FILE]  resolve each --host as ssh does: host name, user, port, keys and
                       jump hosts (default: ssh's own configuration files). The five
                       options above take precedence
  --connection FILE    a complete connection as JSON; "-" reads it from standard input
  --stack STACK        the stack to use (default: the selected stack)
  --cwd FOLDER         the folder that contains Pulumi.yaml (default: this folder)
`;

export type ConnectionValues = Readonly<OptionValues<typeof connectionOptions>>;

/** Returns the given connection options with a leading space, so that a recommended command reaches the same cluster. */
export function formatConnectionOptions(values: ConnectionValues): string {
  const words = (Object.keys(connectionOptions) as (keyof ConnectionValues)[]).flatMap((name) =>
    [values[name] ?? []].flat().flatMap((value) => {
      if (name !== "ssh-config") return [`--${name}`, value];
      const file = sshConfigFile(value);
      return file === undefined ? "--ssh-config" : `--ssh-config=${file}`;
    }),
  );
  return words.length > 0 ? ` ${quoteArgv(words)}` : "";
}

/** Returns the stack from which the connection comes, if any. Only its state may be compared with the cluster. */
export function stackOfConnection({ host, connection, stack, cwd }: ConnectionValues): StackChoice | undefined {
  return !host && connection === undefined ? { stack, cwd } : undefined;
}

/** Returns the queries of the stack from which the connection comes, if any. */
export function stackQueriesOf(cli: Cli, values: ConnectionValues): StackQueries | undefined {
  const stack = stackOfConnection(values);
  return stack && (cli.stackQueries ?? new StackQueries(stack));
}

interface FindOptions {
  /** Whether to read the state even if the stack's configuration has a connection, for the nodes that it no longer lists. */
  readonly withLeavingNodes?: boolean;
}

/**
 * Returns the connection from `--host`, `--connection` or the Pulumi stack. Secrets come from a file, the SSH agent or
 * the Pulumi CLI's output, and never from a command-line argument.
 *
 * @throws UsageError if no connection is found, or if it is invalid.
 */
export async function findConnection(
  cli: Cli,
  values: ConnectionValues,
  options: FindOptions = {},
): Promise<Connection> {
  return (await findConnectionWithOrigin(cli, values, options)).connection;
}

export interface FoundConnection {
  readonly connection: Connection;
  /** Set if the hosts were resolved with `--ssh-config`. */
  readonly sshConfig?: SshConfigUse;
}

/** Like `findConnection`, for a command that also needs to know where the values come from. */
export async function findConnectionWithOrigin(
  cli: Cli,
  values: ConnectionValues,
  options: FindOptions = {},
): Promise<FoundConnection> {
  const { host: hosts, connection, "ssh-config": sshConfig } = values;
  if (hosts && connection !== undefined)
    throw new UsageError("--host and --connection are two ways to name the nodes: give one of them");
  if (sshConfig !== undefined) return fromSshConfig(cli, sshConfig, values);
  const candidate = hosts
    ? { hosts, ...(await readOverrides(values)) }
    : applyOverrides(
        await (connection !== undefined
          ? readJson(connection)
          : readStackConnection(stackQueriesOf(cli, values)!, options)),
        await readOverrides(values),
      );
  return { connection: parseConnection(candidate) };
}

/** Builds the connection by resolving each `--host` alias through the SSH configuration. */
async function fromSshConfig(cli: Cli, option: string, values: ConnectionValues): Promise<FoundConnection> {
  const file = sshConfigFile(option);
  const { host: aliases, user, port } = values;
  if (!aliases)
    throw new UsageError(
      "--ssh-config resolves the names of --host: give --host for each node. A stored connection is used as it is",
    );
  const overrides = await readOverrides(values);
  // The aliases need not be addresses, so only the options are checked here.
  parseConnection({ hosts: ["localhost"], ...overrides });
  const options = { file, user, port };
  const hosts = await Promise.all(aliases.map((alias) => resolveHost(alias, options)));
  const { connection, keySources } = await buildSshConfigConnection(cli, hosts, overrides);
  const firstNode = ["-T", ...sshArguments(options), aliases[0]!];
  return { connection, sshConfig: { keySources, firstNode } };
}

function parseConnection(candidate: unknown): Connection {
  if (hasTooManyJumpHosts(candidate)) throw new UsageError(`connection proxy: ${tooManyJumpHosts}`);
  const parsed = connectionSchema.safeParse(candidate);
  if (parsed.success) return parsed.data;
  // The error leaves out the invalid values, because they may be secret.
  throw new UsageError(
    schemaFailures(connectionSchema, candidate as Record<string, unknown>)
      .map(({ property, reason }) => `connection ${property}: ${reason.slice(property.length + 1)}`)
      .join("\n"),
  );
}

/** Finds the connection, calls `work` with it, and returns the resulting exit code. */
export async function withConnection(
  cli: Cli,
  values: ConnectionValues,
  work: (connection: Connection) => Promise<number>,
): Promise<number> {
  return work(await findConnection(cli, values));
}

/** Returns the connection settings from `--port`, `--user`, `--identity`, `--known-hosts` and `--timeout-factor`. */
async function readOverrides(values: ConnectionValues): Promise<Partial<Connection>> {
  const { port, user, identity, "timeout-factor": factor } = values;
  return {
    ...(port === undefined ? {} : { port: port === "" ? NaN : Number(port) }),
    ...(factor === undefined ? {} : { timeoutFactor: Number(factor) }),
    ...(user === undefined ? {} : { user }),
    ...(identity === undefined ? {} : { privateKey: await readText(identity, { isAscii: true }) }),
    ...(values["known-hosts"] === undefined
      ? {}
      : { knownHosts: await readText(values["known-hosts"], { isAscii: true }) }),
  };
}

/**
 * Applies command-line overrides to a stored connection. A new private key drops the old key's password, and
 * `--known-hosts` drops `hostKeys`, which would take precedence over it.
 */
function applyOverrides(stored: unknown, overrides: Partial<Connection>): unknown {
  if (typeof stored !== "object" || stored === null) return stored;
  const rest = { ...(stored as Partial<Connection>) };
  if (overrides.privateKey !== undefined) delete rest.privateKeyPassword;
  if (overrides.knownHosts !== undefined) delete rest.hostKeys;
  return { ...rest, ...overrides };
}

async function readJson(file: string): Promise<unknown> {
  return parseJson(await readText(file), file);
}

function parseJson(text: string, source: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new UsageError(`the input from ${source} is not valid JSON`);
  }
}

/** The Pulumi stack exists, and neither its configuration nor its state names a host. */
export class UndeployedStackError extends UsageError {}

/** Reads the connection from the stack's `pacemaker:connection` setting, or else from the resources in its state. */
async function readStackConnection(queries: StackQueries, { withLeavingNodes }: FindOptions): Promise<unknown> {
  const configured = await queries.readConnectionSetting();
  const inConfig = configured.problem === undefined ? parseConfigObject(configured.text) : undefined;
  const hasHosts = inConfig !== undefined && !isOnlyLogin(inConfig);
  if (hasHosts && hasAllHostKeys(inConfig) && !withLeavingNodes) return inConfig;
  const exported = await queries.exportState();
  const resources = exported.problem === undefined ? parseOwnResources(exported.text) : [];
  const inState = hasHosts ? undefined : findConnectionInState(resources);
  const connection = hasHosts ? inConfig : inState && applyOverrides(inState, inConfig ?? {});
  if (connection !== undefined) return withRecordedNodes(connection, resources, withLeavingNodes ?? !hasHosts);
  const problems = [...new Set([configured, exported].flatMap(({ problem }) => problem ?? []))];
  throw new (exported.problem === undefined ? UndeployedStackError : UsageError)(
    `no connection was found: give --host for each node, or run this in the folder of a Pulumi project whose stack has one` +
      (problems.length > 0 ? `.\nPulumi could not be queried: ${problems.join("\n")}` : ""),
  );
}

/** Whether the setting is valid except that it has no hosts, as for a MailRelay, whose program has them. */
const isOnlyLogin = (setting: unknown): boolean =>
  typeof setting === "object" &&
  setting !== null &&
  !("hosts" in setting) &&
  !hasTooManyJumpHosts(setting) &&
  connectionSchema.safeParse(setting).error!.issues.every(({ path }) => path[0] === "hosts");

/** Whether the connection brings its own host keys, and so needs none that a `Cluster` has recorded in the state. */
function hasAllHostKeys(connection: unknown): boolean {
  const { hosts, hostKeys, knownHosts } = (connection ?? {}) as Partial<Connection>;
  return knownHosts !== undefined || (Array.isArray(hosts) && hosts.every((host) => hostKeys?.[String(host)]));
}

interface ExportedResource {
  readonly type: string;
  readonly inputs?: { readonly connection?: unknown };
  readonly outputs?: unknown;
}

/** Returns this package's resources in an exported state. */
function parseOwnResources(text: string): ExportedResource[] {
  const { deployment } = parseJson(text, "pulumi stack export") as { deployment?: { resources?: ExportedResource[] } };
  return (deployment?.resources ?? []).filter(({ type }) => typeNameFromToken(type) !== undefined);
}

/**
 * Adds the hosts and the host keys that a `Cluster` has recorded for the connection's cluster. A host that has left
 * `hosts` is a node until its removal has succeeded. Keys that the connection pins take precedence.
 *
 * @param addsHosts false adds only the keys of the hosts that the connection lists
 */
function withRecordedNodes(stored: unknown, resources: readonly ExportedResource[], addsHosts: boolean): unknown {
  if (hasTooManyJumpHosts(stored) || !connectionSchema.safeParse(stored).success) return stored;
  const connection = stored as Connection;
  const isAmong = (hosts: readonly string[], host: string): boolean =>
    hosts.some((other) => other.toLowerCase() === host.toLowerCase());
  const record = resources
    .filter(({ type }) => typeNameFromToken(type) === "cluster")
    .map(({ outputs }) => revealExportedSecrets(outputs ?? {}) as Partial<ClusterRecord>)
    .find(({ nodes }) => nodes?.some(({ host }) => isAmong(connection.hosts, host)));
  if (!record?.nodes) return stored;
  const recorded = [...new Set(record.nodes.map(({ host }) => host))].filter(
    (host) => addsHosts || isAmong(connection.hosts, host),
  );
  const keys = Object.entries(record.trustedKeys ?? {}).flatMap(([host, { key }]) =>
    key && recorded.includes(host) && !isAmong(Object.keys(connection.hostKeys ?? {}), host)
      ? [[host, key] as const]
      : [],
  );
  return {
    ...connection,
    hosts: [...connection.hosts, ...recorded.filter((host) => !isAmong(connection.hosts, host))],
    hostKeys: { ...connection.hostKeys, ...Object.fromEntries(keys) },
  };
}

/**
 * Returns the connection of the resources.
 *
 * @throws UsageError if the resources are in several clusters, because a command must not guess which one is meant.
 */
function findConnectionInState(resources: readonly ExportedResource[]): unknown {
  const distinct: ClusterRef[] = [];
  for (const { inputs, outputs } of resources) {
    if (inputs?.connection === undefined) continue;
    const connection = revealExportedSecrets(inputs.connection) as Connection;
    const { __cluster } = (outputs ?? {}) as Partial<ClusterRef>;
    const ref = { connection, __cluster };
    if (!distinct.some((known) => guessFromStates(ref, known) === "same")) distinct.push(ref);
  }
  const clusters = distinct.map(({ connection }) => connection);
  if (clusters.length > 1)
    throw new UsageError(
      `the stack has resources in ${clusters.length} clusters: ` +
        `${clusters.map(({ hosts }) => `one with the hosts ${hosts.join(", ")}`).join(", and ")}. ` +
        `Choose one: give its nodes with --host`,
    );
  return clusters[0];
}

/**
 * The signature key that marks a secret in an exported state. With --show-secrets, `plaintext` has the value as JSON.
 */
const secretSignatureKey = "4dabf18193072939515e22adb298388d";

/** Whether a value from an exported state is or contains a secret. */
export function containsExportedSecret(value: unknown): boolean {
  return JSON.stringify(value ?? null).includes(secretSignatureKey);
}

/**
 * Replaces the secrets in a value from an exported state with their plaintext. If the state was exported without
 * --show-secrets, each secret becomes "[secret]", as in Pulumi's previews.
 */
export function revealExportedSecrets(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(revealExportedSecrets);
  if (typeof value !== "object" || value === null) return value;
  const { [secretSignatureKey]: signature, plaintext, ciphertext } = value as Record<string, unknown>;
  if (signature !== undefined && typeof plaintext === "string") return revealExportedSecrets(JSON.parse(plaintext));
  if (signature !== undefined && typeof ciphertext === "string") return "[secret]";
  return Object.fromEntries(Object.entries(value).map(([name, nested]) => [name, revealExportedSecrets(nested)]));
}
