/** Chooses the login key for a connection. ssh tries several identity files, but a connection has only one key. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { KeySource } from "../adopt/header";
import type { Connection } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import { AllFailedError, firstSuccessful } from "../../ssh/hedge";
import { DEFAULT_SSH_TIMEOUTS } from "../../ssh/timeouts";
import { keyFingerprint } from "../../ssh/hostKey";
import { parseLoginKey } from "../../ssh/identity";
import { detectUnsupportedKey, publicKeyOfKeyFile } from "../../ssh/unsupportedKeys";
import { readText } from "../files";
import { UsageError } from "../usage";
import { runOpenSsh } from "./openSsh";
import type { ResolvedHost } from "./resolve";
import type { Cli } from "../command";

/** A key to try for the login. Without `privateKey`, all keys of the ssh agent are offered. */
export interface LoginCandidate {
  /** The text of a private key, or the public key line of a key that the ssh agent holds. */
  readonly privateKey?: string;
  readonly source?: KeySource;
}

interface IdentityFileKey extends Required<LoginCandidate> {
  readonly isInAgent: boolean;
}

/** The public key lines of an agent, by fingerprint. */
type AgentKeys = ReadonlyMap<string, string>;

/**
 * Returns the logins that may work on all of the hosts, in the order of their identity files. No host is contacted.
 *
 * @throws WrongUsage if no login is possible
 */
export async function findLoginCandidates(
  hosts: readonly ResolvedHost[],
  agentSocket: string | undefined,
): Promise<LoginCandidate[]> {
  const hostWithCertificate = hosts.find(({ hasCertificate }) => hasCertificate);
  if (hostWithCertificate)
    throw new UsageError(
      `--ssh-config: ${hostWithCertificate.alias} has CertificateFile, which a connection does not support. Log in with a plain key`,
    );
  const agentKeys = await loadAgentKeys(agentSocket);
  const keysByHost = await Promise.all(
    hosts.map(async ({ identityFiles }) =>
      (await Promise.all(identityFiles.map((file) => loadKey(file, agentKeys)))).filter((key) => key !== undefined),
    ),
  );
  const mayUseAnyAgentKey = agentKeys.size > 0 && !hosts.some(({ identitiesOnly }) => identitiesOnly);
  const sharedKeys = keysByHost[0]!.filter(({ privateKey }) =>
    keysByHost.every((keys) => keys.some((key) => key.privateKey === privateKey)),
  );
  if (sharedKeys.length > 0) return mayUseAnyAgentKey ? [...sharedKeys, {}] : sharedKeys;

  const hostWithoutKey = hosts.find((_, index) => keysByHost[index]!.length === 0);
  if (hostWithoutKey && !mayUseAnyAgentKey) throw await noKeyError(hostWithoutKey, agentSocket);
  const needsFile = (keys: readonly IdentityFileKey[]): boolean =>
    keys.length > 0 && !keys.some(({ isInAgent }) => isInAgent);
  if (keysByHost.some(needsFile))
    throw new UsageError(
      `--ssh-config: ${hosts.map(({ alias }) => alias).join(", ")} have no IdentityFile in common, but a connection ` +
        `has one key for all nodes. Load the keys into the ssh agent with ssh-add, or give --identity`,
    );
  return [{}];
}

/**
 * Returns the first login that is not refused. The last login is normally returned untested, because the CLI command
 * reports its failure anyway. If identity files were skipped, it is tested here too, so that the error can name those
 * files.
 *
 * @param skipReasons the result of `describeUnsupportedFiles`
 * @throws PacemakerError (auth) if identity files were skipped and all hosts refuse the last login
 */
export async function chooseLogin(
  cli: Cli,
  connection: Connection,
  logins: readonly LoginCandidate[],
  skipReasons: readonly string[],
): Promise<LoginCandidate> {
  for (const login of logins.slice(0, -1)) if (!(await isRefused(cli, connection, login))) return login;
  const last = logins.at(-1)!;
  const refusal = skipReasons.length > 0 ? await findRefusalByAllHosts(cli, connection, last) : undefined;
  if (refusal) throw new PacemakerError("auth", [refusal.message, ...skipReasons].join(" "), refusal.host);
  return last;
}

const isAuthError = (error: unknown): error is PacemakerError =>
  error instanceof PacemakerError && error.kind === "auth";

/** Tries the login, and returns the first host's error if every host refuses it. Returns undefined otherwise. */
async function findRefusalByAllHosts(
  cli: Cli,
  connection: Connection,
  { privateKey }: LoginCandidate,
): Promise<PacemakerError | undefined> {
  try {
    await logInToAny(cli, { ...connection, privateKey }, () => false);
    return undefined;
  } catch (error) {
    if (!(error instanceof AllFailedError)) throw error;
    return error.errors.every(isAuthError) ? error.errors[0] : undefined;
  }
}

/** Returns one sentence for each identity file of the hosts that contains an unsupported type of key. */
export async function describeUnsupportedFiles(hosts: readonly ResolvedHost[]): Promise<string[]> {
  const files = new Set(hosts.flatMap(({ identityFiles }) => identityFiles));
  const sentences = await Promise.all([...files].map(describeUnsupportedFile));
  return sentences.filter((sentence) => sentence !== undefined);
}

/**
 * Explains why the key in an identity file is not supported. Returns undefined if the file is missing or has another
 * key.
 */
async function describeUnsupportedFile(file: string): Promise<string | undefined> {
  const text = (await readKeyFile(file)) ?? (await readKeyFile(`${file}.pub`)) ?? "";
  const key = detectUnsupportedKey(text);
  if (!key || typeof parseLoginKey(text, undefined) === "object") return undefined;
  return key.kind === "PuTTY"
    ? `${file} is a PuTTY key (.ppk), which is not supported: convert it with "puttygen FILE -O private-openssh -o NEW_FILE".`
    : `${file} is a FIDO security key (${key.type}), which is not supported.`;
}

/** Whether a host refuses the login before any host accepts it. Unreachable hosts do not count as a refusal. */
async function isRefused(cli: Cli, connection: Connection, { privateKey, source }: LoginCandidate): Promise<boolean> {
  // Disable the agent while testing a key file. Otherwise a wrong key could seem to work, and `adopt` would store it in
  // the stack.
  const agentOverride = source && "file" in source ? { agentSocketPath: "" } : {};
  try {
    await logInToAny(cli, { ...connection, privateKey, ...agentOverride }, isAuthError);
    return false;
  } catch (error) {
    if (error instanceof PacemakerError || error instanceof AllFailedError) return isAuthError(error);
    throw error;
  }
}

/**
 * Loads the key of an identity file. If the file cannot be used directly, for example because it is encrypted, looks
 * for the same key in the ssh agent. Returns undefined if the file is missing or neither works.
 */
async function loadKey(file: string, agentKeys: AgentKeys): Promise<IdentityFileKey | undefined> {
  const text = await readKeyFile(file);
  const key = text === undefined ? undefined : parseLoginKey(text, undefined);
  if (text !== undefined && typeof key === "object" && key.isPrivateKey())
    return {
      privateKey: text,
      source: { file: resolve(file) },
      isInAgent: agentKeys.has(keyFingerprint(key.getPublicSSH())),
    };
  const blob = publicKeyOf(text) ?? publicKeyOf(await readKeyFile(`${file}.pub`));
  const publicKey = blob && agentKeys.get(keyFingerprint(blob));
  return publicKey === undefined ? undefined : { privateKey: publicKey, source: { publicKey }, isInAgent: true };
}

/** Returns undefined if the file cannot be read, because ssh skips such a file. The name "-" is an ordinary file here. */
const readKeyFile = (file: string): Promise<string | undefined> =>
  readText(resolve(file), { isAscii: true }).catch(() => undefined);

/** Returns the key of a public key file, or of an OpenSSH private key file even if it has a passphrase. */
function publicKeyOf(text: string | undefined): Buffer | undefined {
  if (text === undefined) return undefined;
  const key = parseLoginKey(text, undefined);
  return typeof key === "object" ? key.getPublicSSH() : publicKeyOfKeyFile(text);
}

/** Returns the output lines of `ssh-add -L`. As in ssh, an agent that does not respond is treated as having no keys. */
async function listAgentKeyLines(socket: string | undefined): Promise<string[]> {
  if (socket === undefined) return [];
  const { stdout } = await runOpenSsh("ssh-add", ["-L"], { SSH_AUTH_SOCK: socket });
  return stdout.split("\n");
}

async function loadAgentKeys(socket: string | undefined): Promise<AgentKeys> {
  return new Map(
    (await listAgentKeyLines(socket)).flatMap((line) => {
      const publicKey = line.split(" ", 2).join(" ");
      const key = parseLoginKey(publicKey, undefined);
      return typeof key === "object" ? [[keyFingerprint(key.getPublicSSH()), publicKey] as const] : [];
    }),
  );
}

/** Builds the error for a host that has no usable key, with advice that depends on the state of its identity files. */
async function noKeyError(
  { alias, identityFiles }: ResolvedHost,
  agentSocket: string | undefined,
): Promise<UsageError> {
  const reasons = await Promise.all(identityFiles.map(describeUnsupportedFile));
  const unsupported = reasons.filter((reason) => reason !== undefined);
  if ((await listAgentKeyLines(agentSocket)).some(detectUnsupportedKey))
    unsupported.push("The ssh agent's FIDO security keys (sk-) are not supported.");
  const unreadable = identityFiles.filter((file, index) => reasons[index] === undefined && existsSync(file));
  const advice =
    unreadable.length > 0
      ? `The key in ${unreadable.join(", ")} has a passphrase or cannot be read, and the ssh agent does not hold it. Load it with ssh-add`
      : unsupported.length > 0
        ? "Set IdentityFile to an Ed25519, EC or RSA key in OpenSSH's format"
        : `None of its identity files exists (${identityFiles.join(", ") || "none"}). Set IdentityFile, or load a key with ssh-add`;
  return new UsageError([`--ssh-config: there is no key for ${alias}.`, ...unsupported, advice].join(" "));
}

function logInToAny({ pool }: Cli, login: Connection, isFinal: (error: unknown) => boolean): Promise<unknown> {
  return firstSuccessful(login.hosts, DEFAULT_SSH_TIMEOUTS.headStart, (host) => pool.openHost(login, host), isFinal);
}
