/** Makes one connection from the hosts that `ssh -G` has resolved. */
import type { KeySource } from "../../adopt/header";
import type { Connection } from "../../common/connection";
import { connectionSchema } from "../../common/connectionSchema";
import { endpointOf } from "../../ssh/endpoint";
import { WrongUsage } from "../usage";
import {
  chooseLogin,
  possibleLogins,
  unsupportedFiles,
  type Login,
} from "./identity";
import { knownHostsOf } from "./knownHosts";
import type { ResolvedHost } from "./resolve";

export interface ResolvedConnection {
  readonly connection: Connection;
  /** Where the key of the connection comes from, then the key of its proxy, and so on. */
  readonly keySources: readonly (KeySource | undefined)[];
}

/** The nodes, or one jump host, before a key is chosen. */
interface Hop {
  readonly connection: Connection;
  readonly logins: readonly Login[];
  /** Why identity files were skipped, as sentences. */
  readonly skipped: readonly string[];
  readonly jump: Hop | undefined;
}

/** What `--identity` and `--known-hosts` give for the nodes. */
type Overrides = Pick<Connection, "privateKey" | "knownHosts">;

/** @throws WrongUsage, before any host is contacted, if one connection cannot describe the hosts */
export async function connectionTo(
  hosts: readonly ResolvedHost[],
  overrides: Overrides,
): Promise<ResolvedConnection> {
  return withChosenKeys(await planHop(hosts, overrides));
}

/** The addresses, the port and the jump host, with nothing to log in to the hosts themselves. */
export async function routeTo(
  hosts: readonly ResolvedHost[],
): Promise<Connection> {
  const addresses = addressesOf(hosts);
  const jump = hosts[0]!.jump;
  return jump
    ? { ...addresses, proxy: (await connectionTo([jump], {})).connection }
    : addresses;
}

async function planHop(
  hosts: readonly ResolvedHost[],
  overrides: Overrides,
): Promise<Hop> {
  const addresses = addressesOf(hosts);
  requireSame(hosts, "user", ({ user }) => user, "Give --user");
  requireSame(hosts, "ssh agent", ({ agentSocket }) => agentSocket ?? "none");
  const { user, agentSocket, jump } = hosts[0]!;
  const knownHosts = knownHostsOf(hosts, overrides.knownHosts);
  const hasOwnAgent =
    agentSocket !== undefined && agentSocket !== process.env.SSH_AUTH_SOCK;
  const { privateKey } = overrides;
  return {
    connection: {
      ...validated(hosts, { ...addresses, user }),
      ...(knownHosts !== undefined && { knownHosts }),
      ...(hasOwnAgent && { agentSocketPath: agentSocket }),
    },
    logins:
      privateKey === undefined
        ? await possibleLogins(hosts, agentSocket)
        : [{ privateKey }],
    skipped: privateKey === undefined ? await unsupportedFiles(hosts) : [],
    // As with ssh, the options of the command line do not apply to jump hosts.
    jump: jump && (await planHop([jump], {})),
  };
}

async function withChosenKeys(hop: Hop): Promise<ResolvedConnection> {
  const jump = hop.jump && (await withChosenKeys(hop.jump));
  const route = { ...hop.connection, ...(jump && { proxy: jump.connection }) };
  const { privateKey, source } = await chooseLogin(
    route,
    hop.logins,
    hop.skipped,
  );
  return {
    connection: { ...route, ...(privateKey !== undefined && { privateKey }) },
    keySources: [source, ...(jump?.keySources ?? [])],
  };
}

function addressesOf(hosts: readonly ResolvedHost[]): Connection {
  requireSame(hosts, "port", ({ port }) => String(port));
  requireSame(hosts, "jump host", ({ jump }) => describeJump(jump));
  return validated(hosts, {
    hosts: hosts.map(({ host }) => host),
    port: hosts[0]!.port,
  });
}

function describeJump(jump: ResolvedHost | undefined): string {
  if (!jump) return "none";
  const { label } = endpointOf({ hosts: [], port: jump.port }, jump.host);
  return `${jump.user}@${label}${jump.jump ? ` through ${describeJump(jump.jump)}` : ""}`;
}

function requireSame(
  hosts: readonly ResolvedHost[],
  setting: string,
  valueOf: (host: ResolvedHost) => string,
  advice = "Use the same for all of them",
): void {
  if (new Set(hosts.map(valueOf)).size === 1) return;
  const values = hosts.map((host) => `${host.alias} has ${valueOf(host)}`);
  throw new WrongUsage(
    `--ssh-config: a connection has one ${setting} for all nodes, but ${values.join(", ")}. ${advice}`,
  );
}

function validated(
  hosts: readonly ResolvedHost[],
  connection: Connection,
): Connection {
  const { error } = connectionSchema.safeParse(connection);
  if (!error) return connection;
  throw new WrongUsage(
    error.issues
      .map(({ path: [field, index = 0], message }) => {
        const { alias, host, user } = hosts[Number(index)]!;
        const value = field === "user" ? `the user "${user}"` : `"${host}"`;
        return `--ssh-config: ${alias} resolves to ${value}: ${message}`;
      })
      .join("\n"),
  );
}
