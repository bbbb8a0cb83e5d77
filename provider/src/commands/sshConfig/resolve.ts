/** Resolves a host name with `ssh -G`, which prints the settings that ssh would use and does not connect. */
import { existsSync } from "node:fs";
import { userInfo } from "node:os";
import { maxJumpHosts } from "../../common/jumpHostLimit";
import { WrongUsage } from "../usage";
import { runOpenSsh } from "./openSsh";

export interface ResolvedHost {
  /** The name that was resolved. */
  readonly alias: string;
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** In the order in which ssh tries them. They need not exist. */
  readonly identityFiles: readonly string[];
  readonly identitiesOnly: boolean;
  readonly agentSocket: string | undefined;
  readonly knownHostsFiles: readonly string[];
  readonly hostKeyAlias: string | undefined;
  readonly hasCertificate: boolean;
  /** The jump host that connects to this host. */
  readonly jump: ResolvedHost | undefined;
}

/** Options of ssh's command line, which take precedence over its configuration. */
export interface SshOptions {
  /** Default: the user's and the system's configuration. */
  readonly file?: string | undefined;
  readonly user?: string | undefined;
  readonly port?: string | undefined;
  readonly jumps?: string | undefined;
}

/** The values of each keyword. Keywords are in lower case. */
type Settings = ReadonlyMap<string, readonly string[]>;

/** Ignoring one of these would take another route than ssh does, or accept a host key that ssh refuses. */
const unsupported = {
  ProxyCommand: "Use ProxyJump instead",
  BindAddress: "Remove it for this host",
  BindInterface: "Remove it for this host",
  RevokedHostKeys: "Mark the keys with @revoked in known_hosts instead",
};

/**
 * @param behind the names of the hosts that are reached through this one
 * @throws WrongUsage if ssh fails, or if the host needs a setting that a connection does not have
 */
export async function resolveHost(
  alias: string,
  options: SshOptions,
  behind: readonly string[] = [],
): Promise<ResolvedHost> {
  if (alias === "" || alias.startsWith("-"))
    throw new WrongUsage(`--ssh-config: "${alias}" is not a host name`);
  if (behind.length > maxJumpHosts) throw tooLong(behind);
  const settings = await querySsh(alias, options);
  const get = (keyword: string): string | undefined =>
    settings.get(keyword)?.find((value) => value !== "none");
  for (const [keyword, advice] of Object.entries(unsupported))
    if (get(keyword.toLowerCase()) !== undefined)
      throw new WrongUsage(
        `--ssh-config: ${alias} has ${keyword}, which a connection does not support. ${advice}`,
      );
  const [host, port, user] = ["hostname", "port", "user"].map(get);
  if (host === undefined || port === undefined || user === undefined)
    throw new WrongUsage(
      `--ssh-config: "ssh -G ${alias}" printed no host name, port or user. Is that ssh from OpenSSH?`,
    );
  const tokens = { h: host, n: get("host") ?? alias, p: port, r: user };
  const jumps = get("proxyjump");
  return {
    ...{ alias, host, port: Number(port), user },
    identityFiles: await Promise.all(
      (settings.get("identityfile") ?? [])
        .filter((path) => path !== "none")
        .map((path) => expandPath(path, alias, options)),
    ),
    identitiesOnly: get("identitiesonly") === "yes",
    agentSocket: agentSocketFrom(settings.get("identityagent")?.[0]),
    knownHostsFiles: ["userknownhostsfile", "globalknownhostsfile"].flatMap(
      (keyword) => splitPaths(get(keyword)),
    ),
    hostKeyAlias: get("hostkeyalias"),
    hasCertificate: get("certificatefile") !== undefined,
    jump:
      jumps === undefined
        ? undefined
        : await resolveJump(expandTokens(jumps, tokens), options.file, [
            ...behind,
            alias,
          ]),
  };
}

function tooLong(chain: readonly string[]): WrongUsage {
  const names = [...new Set(chain)];
  return new WrongUsage(
    names.length < chain.length
      ? `--ssh-config: the jump hosts of ${chain[0]} form a loop (${names.join(", ")}). ` +
          `Set "ProxyJump none" for the one that is reached directly`
      : `--ssh-config: ProxyJump leads to ${chain[0]} through more than ${maxJumpHosts} jump hosts in a row, ` +
          `which is the limit of a connection. Use a shorter route`,
  );
}

/** As in ssh, the last hop is resolved with the hops before it as its own ProxyJump. */
function resolveJump(
  jumps: string,
  file: string | undefined,
  behind: readonly string[],
): Promise<ResolvedHost> {
  const hops = jumps.split(",");
  const last = hops.pop()!;
  const [, user, bracketed, plain, port] =
    /^(?:ssh:\/\/)?(?:(.+)@)?(?:\[(.+)\]|([^:]+))(?::(\w+))?$/.exec(last) ?? [];
  return resolveHost(
    bracketed ?? plain ?? last,
    { file, user, port, jumps: hops.join(",") || undefined },
    behind,
  );
}

export function sshArguments({
  file,
  user,
  port,
  jumps,
}: SshOptions): string[] {
  return Object.entries({ F: file, l: user, p: port, J: jumps }).flatMap(
    ([letter, value]) => (value === undefined ? [] : [`-${letter}`, value]),
  );
}

async function querySsh(
  alias: string,
  options: SshOptions,
  more: readonly string[] = [],
): Promise<Settings> {
  const args = ["-G", "-T", ...sshArguments(options), ...more, "--", alias];
  const { stdout, problem } = await runOpenSsh("ssh", args);
  if (problem !== undefined)
    throw new WrongUsage(`--ssh-config: "ssh -G ${alias}" failed: ${problem}`);
  const settings = new Map<string, string[]>();
  for (const [, keyword = "", value = ""] of stdout.matchAll(/^(\S+) (.*)$/gm))
    settings.set(keyword, [...(settings.get(keyword) ?? []), value]);
  return settings;
}

/** `ssh -G` prints IdentityFile as it is written, but expands ControlPath, which has the same tokens and variables. */
async function expandPath(
  path: string,
  alias: string,
  options: SshOptions,
): Promise<string> {
  if (!/[%$]|^~[^/]/.test(path)) return expandHome(path);
  const option = `ControlPath="${path.replace(/["\\]/g, "\\$&")}"`;
  const settings = await querySsh(alias, options, ["-o", option]);
  return settings.get("controlpath")?.[0] ?? path;
}

/** ssh takes the home folder from the user database, not from HOME. */
const expandHome = (path: string): string =>
  path.startsWith("~/") ? userInfo().homedir + path.slice(1) : path;

const expandTokens = (
  text: string,
  tokens: Readonly<Record<string, string>>,
): string =>
  text.replace(/%(.)/g, (token, letter: string) =>
    letter === "%" ? "%" : (tokens[letter] ?? token),
  );

/** `ssh -G` separates paths with blanks, and does not quote a path that contains one. */
function splitPaths(list: string | undefined): string[] {
  return (list?.split(/ (?=[/~])/) ?? [])
    .map(expandHome)
    .flatMap((path) => (existsSync(path) ? [path] : path.split(" ")));
}

function agentSocketFrom(identityAgent = "SSH_AUTH_SOCK"): string | undefined {
  if (identityAgent === "none") return undefined;
  const isVariable = /^(SSH_AUTH_SOCK$|\$)/.test(identityAgent);
  return isVariable
    ? process.env[identityAgent.replace(/^\$/, "")] || undefined
    : identityAgent;
}
