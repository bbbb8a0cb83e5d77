/** How a command of ours reaches the cluster: by its own options, or as the Pulumi stack in this folder does. */
import type { SshConfigUse } from "../adopt/header";
import { haveCommonHost, type Connection } from "../common/connection";
import { connectionSchema } from "../common/connectionSchema";
import { hasTooManyJumpHosts, tooManyJumpHosts } from "../common/jumpHostLimit";
import { failuresOf } from "../lifecycle/schema";
import { readTextAsync } from "./files";
import { kindOf } from "./preview/steps";
import { configuredIn, pulumi } from "./pulumiCli";
import { buildSshConfigConnection } from "./sshConfig/connection";
import { sshConfigFile, sshConfigOption } from "./sshConfig/option";
import { resolveHost, sshArguments } from "./sshConfig/resolve";
import { WrongUsage } from "./usage";
import type { Cli } from "./command";

/** The options, as `parseArgs` takes them. */
export const connectionOptions = {
  host: { type: "string", multiple: true },
  port: { type: "string" },
  user: { type: "string" },
  identity: { type: "string" },
  "known-hosts": { type: "string" },
  ...sshConfigOption,
  connection: { type: "string" },
  stack: { type: "string" },
  cwd: { type: "string" },
} as const;

export const connectionHelp = `  --host HOST          the ssh address of a node; once for each node. Without it, the
                       connection is that of the Pulumi stack in this folder:
                       its pacemaker:connection, or else the one in its state.
                       The next four options override that connection
  --port PORT          the ssh port (22)
  --user USER          the login user (root)
  --identity FILE      a private key without a passphrase (those of the agent)
  --known-hosts FILE   the hosts' keys (the user's and the system's files)
  --ssh-config [FILE]  resolve each --host as ssh does: host name, user, port, keys and
                       jump hosts (ssh's own configuration files). The four options
                       above take precedence
  --connection FILE    all of a connection, as JSON; "-" reads it from the standard input
  --stack STACK        another stack than the selected one
  --cwd FOLDER         where Pulumi.yaml is (this folder)
`;

export interface ConnectionValues {
  readonly host?: string[];
  readonly port?: string;
  readonly user?: string;
  readonly identity?: string;
  readonly "known-hosts"?: string;
  readonly "ssh-config"?: string;
  readonly connection?: string;
  readonly stack?: string;
  readonly cwd?: string;
}

/**
 * Finds the connection. What is secret in it comes from a file, the agent, or the Pulumi CLI's standard output, and never
 * stands in an argument.
 *
 * @throws WrongUsage where there is none, or it is not one.
 */
export async function findConnection(
  cli: Cli,
  values: ConnectionValues,
): Promise<Connection> {
  return (await findConnectionWithOrigin(cli, values)).connection;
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
): Promise<FoundConnection> {
  const { host: hosts, connection, "ssh-config": sshConfig } = values;
  if (hosts && connection !== undefined)
    throw new WrongUsage(
      "--host and --connection are two ways to name the nodes: give one of them",
    );
  if (sshConfig !== undefined) return fromSshConfig(cli, sshConfig, values);
  const given = hosts
    ? { hosts, ...(await byOptions(values)) }
    : withOptions(
        await (connection !== undefined
          ? readJson(connection)
          : ofStack(values)),
        await byOptions(values),
      );
  return { connection: parseConnection(given) };
}

async function fromSshConfig(
  cli: Cli,
  option: string,
  values: ConnectionValues,
): Promise<FoundConnection> {
  const file = sshConfigFile(option);
  const { host: aliases, user, port } = values;
  if (!aliases)
    throw new WrongUsage(
      "--ssh-config resolves the names of --host: give --host for each node. A stored connection is used as it is",
    );
  const overrides = await byOptions(values);
  // The aliases need not be addresses, so only the options are checked here.
  parseConnection({ hosts: ["localhost"], ...overrides });
  const options = { file, user, port };
  const hosts = await Promise.all(
    aliases.map((alias) => resolveHost(alias, options)),
  );
  const { connection, keySources } = await buildSshConfigConnection(
    cli,
    hosts,
    overrides,
  );
  const firstNode = ["-T", ...sshArguments(options), aliases[0]!];
  return { connection, sshConfig: { keySources, firstNode } };
}

function parseConnection(given: unknown): Connection {
  if (hasTooManyJumpHosts(given))
    throw new WrongUsage(`connection proxy: ${tooManyJumpHosts}`);
  const parsed = connectionSchema.safeParse(given);
  if (parsed.success) return parsed.data;
  // The issues' inputs are not shown: they may be secret.
  throw new WrongUsage(
    failuresOf(connectionSchema, given as Record<string, unknown>)
      .map(
        ({ property, reason }) =>
          `connection ${property}: ${reason.slice(property.length + 1)}`,
      )
      .join("\n"),
  );
}

/** Finds the connection, and works with it. */
export async function withConnection(
  cli: Cli,
  values: ConnectionValues,
  work: (connection: Connection) => Promise<number>,
): Promise<number> {
  return work(await findConnection(cli, values));
}

/** What the options say of a connection, but for its hosts. */
async function byOptions(
  values: ConnectionValues,
): Promise<Partial<Connection>> {
  const { port, user, identity } = values;
  return {
    ...(port === undefined ? {} : { port: port === "" ? NaN : Number(port) }),
    ...(user === undefined ? {} : { user }),
    ...(identity === undefined
      ? {}
      : { privateKey: await readTextAsync(identity) }),
    ...(values["known-hosts"] === undefined
      ? {}
      : { knownHosts: await readTextAsync(values["known-hosts"]) }),
  };
}

/** The options count, and what would speak in their place or belongs to what they replace does not. */
function withOptions(found: unknown, options: Partial<Connection>): unknown {
  if (typeof found !== "object" || found === null) return found;
  const rest = { ...(found as Partial<Connection>) };
  if (options.privateKey !== undefined) delete rest.privateKeyPassword;
  if (options.knownHosts !== undefined) delete rest.hostKeys;
  return { ...rest, ...options };
}

async function readJson(file: string): Promise<unknown> {
  return parseJson(await readTextAsync(file), file);
}

function parseJson(text: string, from: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new WrongUsage(`what ${from} holds is no JSON`);
  }
}

async function ofStack(values: ConnectionValues): Promise<unknown> {
  const configured = await pulumi(values, [
    ...["config", "get", "pacemaker:connection", "--json"],
  ]);
  if (configured.problem === undefined) {
    const connection = configuredIn(configured.text);
    if (connection !== undefined) return connection;
  }
  const exported = await pulumi(values, ["stack", "export", "--show-secrets"]);
  const found =
    exported.problem === undefined
      ? connectionIn(parseJson(exported.text, "pulumi stack export"))
      : undefined;
  if (found !== undefined) return found;
  const why = [
    ...new Set([configured, exported].flatMap(({ problem }) => problem ?? [])),
  ];
  throw new WrongUsage(
    `there is no connection: give --host for each node, or run this in the folder of a Pulumi project whose stack has one` +
      (why.length > 0 ? `.\nPulumi could not be asked: ${why.join("\n")}` : ""),
  );
}

/**
 * The connection of the resources of ours in a state: other packages have connections of their own.
 *
 * @throws WrongUsage where they are in several clusters: a drill, or an answer, for the wrong one would be worse than none.
 */
function connectionIn(state: unknown): unknown {
  const { deployment } = state as {
    deployment?: {
      resources?: { type: string; inputs?: { connection?: unknown } }[];
    };
  };
  const clusters: Connection[] = [];
  for (const { type, inputs } of deployment?.resources ?? []) {
    if (kindOf(type) === undefined || inputs?.connection === undefined)
      continue;
    const connection = revealed(inputs.connection) as Connection;
    if (!clusters.some((known) => haveCommonHost(connection, known)))
      clusters.push(connection);
  }
  if (clusters.length > 1)
    throw new WrongUsage(
      `the stack has resources in ${clusters.length} clusters: ` +
        `${clusters.map(({ hosts }) => `that of ${hosts.join(", ")}`).join(", and ")}. ` +
        `Choose one: give its nodes with --host`,
    );
  return clusters[0];
}

/** Pulumi's mark of a secret in an exported state; with --show-secrets its text stands beside it, as JSON. */
const secretMark = "4dabf18193072939515e22adb298388d";

/** Whether a value of an exported state is a secret, or holds one. */
export function isSecret(value: unknown): boolean {
  return JSON.stringify(value ?? null).includes(secretMark);
}

/** A value of an exported state, in plain text; without --show-secrets, each secret as Pulumi's previews show it. */
export function revealed(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(revealed);
  if (typeof value !== "object" || value === null) return value;
  const {
    [secretMark]: mark,
    plaintext,
    ciphertext,
  } = value as Record<string, unknown>;
  if (mark !== undefined && typeof plaintext === "string")
    return revealed(JSON.parse(plaintext));
  if (mark !== undefined && typeof ciphertext === "string") return "[secret]";
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => [name, revealed(one)]),
  );
}
