/** Resolves a host name with `ssh -G`, which prints the settings that ssh would use and does not connect. */
import { existsSync, readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { execFile } from "node:child_process";
import { maxJumpHosts } from "../../common/connection";
import { UsageError } from "../usage";
import { groupEntries } from "../../common/groups";

/** The ssh settings for one host name, as `ssh -G` reports them. */
export interface ResolvedHost {
  /** The name that was passed to ssh, which may be a `Host` alias. */
  readonly alias: string;
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /** The IdentityFile paths, in the order in which ssh tries them. The files need not exist. */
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
  /** The configuration file (`-F`). By default, ssh reads the user's and the system's configuration. */
  readonly file?: string | undefined;
  readonly user?: string | undefined;
  readonly port?: string | undefined;
  /** The comma-separated jump hosts (`-J`). */
  readonly jumps?: string | undefined;
}

/** The values that `ssh -G` printed for each keyword. Keywords are in lower case. */
type SshSettings = ReadonlyMap<string, readonly string[]>;

/**
 * The ssh_config keywords that cause an error, each with advice. If they were ignored, the connection would take a
 * different route than ssh, or accept a host key that ssh rejects.
 */
const unsupportedKeywords = {
  ProxyCommand: "Use ProxyJump instead",
  BindAddress: "Remove it for this host",
  BindInterface: "Remove it for this host",
  RevokedHostKeys: "Mark the keys with @revoked in known_hosts instead",
};

/**
 * Resolves a host name and, recursively, its jump hosts.
 *
 * @throws UsageError if ssh fails, or if the host needs a setting that a connection does not support
 */
export async function resolveHost(alias: string, options: SshOptions): Promise<ResolvedHost> {
  assertReadableBySsh(options.file ?? expandHome("~/.ssh/config"));
  return resolveHop(alias, options, []);
}

const savedWrongly = "Save it as UTF-8 without a byte order mark, and with LF or CRLF as line ends";

/** ssh may skip settings without a word if a file has NUL bytes, as UTF-16 does, or CR alone as its line end. */
function assertReadableBySsh(file: string): void {
  let text: string;
  try {
    text = readFileSync(file, "utf8");
  } catch {
    // ssh skips or reports a file that cannot be opened.
    return;
  }
  if (/\0|\r[^\r\n]/.test(text)) throw new UsageError(`--ssh-config: ssh cannot read ${file}. ${savedWrongly}`);
}

/** @param hostsBehind the names of the hosts that are reached through this one, if it is a jump host */
async function resolveHop(alias: string, options: SshOptions, hostsBehind: readonly string[]): Promise<ResolvedHost> {
  if (alias === "" || alias.startsWith("-")) throw new UsageError(`--ssh-config: "${alias}" is not a host name`);
  if (hostsBehind.length > maxJumpHosts) throw jumpChainError(hostsBehind);
  const settings = await querySsh(alias, options);
  const getSetting = (keyword: string): string | undefined => settings.get(keyword)?.find((value) => value !== "none");
  for (const [keyword, advice] of Object.entries(unsupportedKeywords))
    if (getSetting(keyword.toLowerCase()) !== undefined)
      throw new UsageError(`--ssh-config: ${alias} has ${keyword}, which a connection does not support. ${advice}`);
  const [host, port, user] = ["hostname", "port", "user"].map(getSetting);
  if (host === undefined || port === undefined || user === undefined)
    throw new UsageError(
      `--ssh-config: "ssh -G ${alias}" printed no host name, port or user. Is that ssh from OpenSSH?`,
    );
  const tokens = { h: host, n: getSetting("host") ?? alias, p: port, r: user };
  const jumps = getSetting("proxyjump");
  return {
    alias,
    host,
    port: Number(port),
    user,
    identityFiles: await Promise.all(
      (settings.get("identityfile") ?? [])
        .filter((path) => path !== "none")
        .map((path) => expandPath(path, alias, options)),
    ),
    identitiesOnly: getSetting("identitiesonly") === "yes",
    agentSocket: resolveAgentSocket(settings.get("identityagent")?.[0]),
    knownHostsFiles: ["userknownhostsfile", "globalknownhostsfile"].flatMap((keyword) =>
      splitPaths(getSetting(keyword)),
    ),
    hostKeyAlias: getSetting("hostkeyalias"),
    hasCertificate: getSetting("certificatefile") !== undefined,
    jump:
      jumps === undefined
        ? undefined
        : await resolveJump(expandTokens(jumps, tokens), options, [...hostsBehind, alias]),
  };
}

/**
 * Builds the error for a chain of jump hosts that exceeds the limit. A repeated name means that the chain is a loop.
 */
function jumpChainError(chain: readonly string[]): UsageError {
  const names = [...new Set(chain)];
  return new UsageError(
    names.length < chain.length
      ? `--ssh-config: the jump hosts of ${chain[0]} form a loop (${names.join(", ")}). ` +
          `Set "ProxyJump none" for the one that is reached directly`
      : `--ssh-config: ProxyJump leads to ${chain[0]} through more than ${maxJumpHosts} jump hosts in a row, ` +
          `which is the limit of a connection. Use a shorter route`,
  );
}

/** Resolves a ProxyJump list. As in ssh, the last hop is resolved with the earlier hops as its own ProxyJump. */
function resolveJump(jumps: string, config: SshOptions, hostsBehind: readonly string[]): Promise<ResolvedHost> {
  const hops = jumps.split(",");
  const last = hops.pop()!;
  const [, user, bracketedHost, plainHost, port] =
    /^(?:ssh:\/\/)?(?:(.+)@)?(?:\[(.+)\]|([^:]+))(?::(\w+))?$/.exec(last) ?? [];
  return resolveHop(
    bracketedHost ?? plainHost ?? last,
    { ...config, user, port, jumps: hops.join(",") || undefined },
    hostsBehind,
  );
}

/** Converts the options to arguments for the ssh command. */
export function sshArguments({ file, user, port, jumps }: SshOptions): string[] {
  return Object.entries({ F: file, l: user, p: port, J: jumps }).flatMap(([letter, value]) =>
    value === undefined ? [] : [`-${letter}`, value],
  );
}

/** Runs `ssh -G` for a host name, and parses its output. */
async function querySsh(alias: string, options: SshOptions, extraArgs: readonly string[] = []): Promise<SshSettings> {
  const args = ["-G", "-T", ...sshArguments(options), ...extraArgs, "--", alias];
  const { stdout, problem } = await runOpenSsh("ssh", args);
  if (problem !== undefined) {
    // ssh names the file, and quotes its byte order mark in octal as a part of an unknown keyword.
    const advice = /\\357\\273\\277|\\377\\376|\\376\\377/.test(problem) ? `\n${savedWrongly}` : "";
    throw new UsageError(`--ssh-config: "ssh -G ${alias}" failed: ${problem}${advice}`);
  }
  return groupEntries([...stdout.matchAll(/^(\S+) (.*)$/gm)].map(([, keyword = "", value = ""]) => [keyword, value]));
}

/**
 * Expands `~`, tokens and variables in an IdentityFile path. `ssh -G` prints IdentityFile unexpanded, so the path is
 * passed as ControlPath, which supports the same tokens and variables and which ssh does expand.
 */
async function expandPath(path: string, alias: string, options: SshOptions): Promise<string> {
  if (!/[%$]|^~[^/]/.test(path)) return expandHome(path);
  const option = `ControlPath="${path.replace(/["\\]/g, "\\$&")}"`;
  const settings = await querySsh(alias, options, ["-o", option]);
  return settings.get("controlpath")?.[0] ?? path;
}

/** Expands a leading `~/`. Like ssh, this takes the home directory from the user database, not from HOME. */
const expandHome = (path: string): string => (path.startsWith("~/") ? userInfo().homedir + path.slice(1) : path);

const expandTokens = (text: string, tokens: Readonly<Record<string, string>>): string =>
  text.replace(/%(.)/g, (token, letter: string) => (letter === "%" ? "%" : (tokens[letter] ?? token)));

/**
 * Splits a list of paths from `ssh -G`, which separates paths with spaces and does not quote a path that contains a
 * space. Such a path is kept whole if it exists.
 */
function splitPaths(list: string | undefined): string[] {
  return (list?.split(/ (?=[/~])/) ?? [])
    .map(expandHome)
    .flatMap((path) => (existsSync(path) ? [path] : path.split(" ")));
}

/** Returns the agent's socket path for an IdentityAgent value, which is a path, an environment variable or "none". */
function resolveAgentSocket(identityAgent = "SSH_AUTH_SOCK"): string | undefined {
  if (identityAgent === "none") return undefined;
  const isVariable = /^(SSH_AUTH_SOCK$|\$)/.test(identityAgent);
  return isVariable ? process.env[identityAgent.replace(/^\$/, "")] || undefined : identityAgent;
}

// Runs the programs of the OpenSSH client.

const timeoutSeconds = 30;

export interface OpenSshResult {
  readonly stdout: string;
  /** Why the program failed, if it did. */
  readonly problem?: string;
}

/**
 * Runs an OpenSSH program locally. A failure or a timeout is returned as `problem`.
 *
 * @throws UsageError if the program is not installed
 */
export function runOpenSsh(
  program: "ssh" | "ssh-add",
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<OpenSshResult> {
  const options = { env: { ...process.env, ...env }, timeout: timeoutSeconds * 1000 };
  return new Promise((resolve, reject) =>
    execFile(program, args, options, (error, stdout, stderr) => {
      if (!error) return resolve({ stdout });
      if (error.code === "ENOENT")
        return reject(
          new UsageError(`--ssh-config needs the OpenSSH client, but there is no "${program}" on the PATH`),
        );
      const problem = error.killed
        ? `it did not finish within ${timeoutSeconds} s`
        : stderr.replaceAll("\r", "").trim() || error.message;
      resolve({ stdout, problem });
    }),
  );
}
