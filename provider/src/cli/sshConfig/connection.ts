/** Builds one connection from the hosts that `ssh -G` has resolved. */
import type { KeySource } from "../adopt/header";
import type { Connection } from "../../common/connection";
import { connectionSchema } from "../../ssh/connectionSchema";
import { endpointOf } from "../../ssh/endpoint";
import { UsageError } from "../usage";
import { chooseLogin, findLoginCandidates, describeUnsupportedFiles, type LoginCandidate } from "./identity";
import { buildKnownHosts } from "./knownHosts";
import type { ResolvedHost } from "./resolve";
import type { Cli } from "../command";

export interface ResolvedConnection {
  readonly connection: Connection;
  /** The source of the connection's key, followed by the source of its jump host's key, and so on along the chain. */
  readonly keySources: readonly (KeySource | undefined)[];
}

/** One step of the route, either the cluster nodes or one jump host, before its login key has been chosen. */
interface Hop {
  readonly connection: Connection;
  readonly logins: readonly LoginCandidate[];
  /** One sentence for each identity file that was skipped, with the reason. */
  readonly skipReasons: readonly string[];
  readonly jump: Hop | undefined;
}

/** The values of `--identity`, `--known-hosts` and `--timeout-factor`, which apply to the cluster nodes. */
type Overrides = Pick<Connection, "privateKey" | "knownHosts" | "timeoutFactor">;

/**
 * Builds the connection to the hosts. If several keys are possible, logs in to find one that is accepted.
 *
 * @throws WrongUsage, before any host is contacted, if one connection cannot describe all of the hosts
 */
export async function buildSshConfigConnection(
  cli: Cli,
  hosts: readonly ResolvedHost[],
  overrides: Overrides,
): Promise<ResolvedConnection> {
  return chooseKeys(cli, await planHop(hosts, overrides));
}

/**
 * Builds a connection that has the addresses, the port and the jump host, but no credentials for the hosts themselves.
 */
export async function buildSshConfigRoute(cli: Cli, hosts: readonly ResolvedHost[]): Promise<Connection> {
  const addresses = buildAddresses(hosts);
  const jump = hosts[0]!.jump;
  return jump ? { ...addresses, proxy: (await buildSshConfigConnection(cli, [jump], {})).connection } : addresses;
}

/** Collects the settings and the candidate keys for the hosts and their jump hosts. No host is contacted. */
async function planHop(hosts: readonly ResolvedHost[], overrides: Overrides): Promise<Hop> {
  const addresses = buildAddresses(hosts);
  requireSame(hosts, "user", ({ user }) => user, "Give --user");
  requireSame(hosts, "ssh agent", ({ agentSocket }) => agentSocket ?? "none");
  const { user, agentSocket, jump } = hosts[0]!;
  const knownHosts = buildKnownHosts(hosts, overrides.knownHosts);
  const hasOwnAgent = agentSocket !== undefined && agentSocket !== process.env.SSH_AUTH_SOCK;
  const { privateKey, timeoutFactor } = overrides;
  return {
    connection: {
      ...validateConnection(hosts, { ...addresses, user }),
      ...(knownHosts !== undefined && { knownHosts }),
      ...(timeoutFactor !== undefined && { timeoutFactor }),
      ...(hasOwnAgent && { agentSocketPath: agentSocket }),
    },
    logins: privateKey === undefined ? await findLoginCandidates(hosts, agentSocket) : [{ privateKey }],
    skipReasons: privateKey === undefined ? await describeUnsupportedFiles(hosts) : [],
    // As with ssh, the options of the command line do not apply to jump hosts.
    jump: jump && (await planHop([jump], {})),
  };
}

/**
 * Chooses the key for each hop. The jump host's key is chosen first, because the hosts behind it are reached through
 * it.
 */
async function chooseKeys(cli: Cli, hop: Hop): Promise<ResolvedConnection> {
  const jump = hop.jump && (await chooseKeys(cli, hop.jump));
  const route = { ...hop.connection, ...(jump && { proxy: jump.connection }) };
  const { privateKey, source } = await chooseLogin(cli, route, hop.logins, hop.skipReasons);
  return {
    connection: { ...route, ...(privateKey !== undefined && { privateKey }) },
    keySources: [source, ...(jump?.keySources ?? [])],
  };
}

/** Returns a connection with only the addresses and the port. Throws if the hosts differ in their port or jump host. */
function buildAddresses(hosts: readonly ResolvedHost[]): Connection {
  requireSame(hosts, "port", ({ port }) => String(port));
  requireSame(hosts, "jump host", ({ jump }) => describeJump(jump));
  return validateConnection(hosts, { hosts: hosts.map(({ host }) => host), port: hosts[0]!.port });
}

function describeJump(jump: ResolvedHost | undefined): string {
  if (!jump) return "none";
  const { label } = endpointOf({ hosts: [], port: jump.port }, jump.host);
  return `${jump.user}@${label}${jump.jump ? ` through ${describeJump(jump.jump)}` : ""}`;
}

/** Throws WrongUsage unless all hosts have the same value for a setting. */
function requireSame(
  hosts: readonly ResolvedHost[],
  setting: string,
  valueOf: (host: ResolvedHost) => string,
  advice = "Use the same for all of them",
): void {
  if (new Set(hosts.map(valueOf)).size === 1) return;
  const values = hosts.map((host) => `${host.alias} has ${valueOf(host)}`);
  throw new UsageError(
    `--ssh-config: a connection has one ${setting} for all nodes, but ${values.join(", ")}. ${advice}`,
  );
}

/**
 * Returns the connection if it passes the schema. Otherwise throws WrongUsage with the ssh alias of each invalid host.
 */
function validateConnection(hosts: readonly ResolvedHost[], connection: Connection): Connection {
  const { error } = connectionSchema.safeParse(connection);
  if (!error) return connection;
  throw new UsageError(
    error.issues
      .map(({ path: [field, index = 0], message }) => {
        const { alias, host, user } = hosts[Number(index)]!;
        const value = field === "user" ? `the user "${user}"` : `"${host}"`;
        return `--ssh-config: ${alias} resolves to ${value}: ${message}`;
      })
      .join("\n"),
  );
}
