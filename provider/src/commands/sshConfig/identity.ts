/** ssh tries several identity files, and a connection has one key. This chooses that key. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import type { KeySource } from "../../adopt/header";
import type { Connection } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import { AllFailedError, firstOf, openHost } from "../../ssh";
import { BOUNDS } from "../../ssh/timeouts";
import { fingerprint } from "../../ssh/hostKey";
import { readKey } from "../../ssh/identity";
import { unsupportedKey } from "../../ssh/unsupportedKeys";
import { WrongUsage } from "../usage";
import { runOpenSsh } from "./openSsh";
import type { ResolvedHost } from "./resolve";

/** One way to log in. Without `privateKey`, all keys of the agent are offered. */
export interface Login {
  /** The text of a private key, or the public key of one that the agent holds. */
  readonly privateKey?: string;
  readonly source?: KeySource;
}

interface Key extends Required<Login> {
  readonly isInAgent: boolean;
}

/** The public key lines of an agent, by fingerprint. */
type AgentKeys = ReadonlyMap<string, string>;

/**
 * The logins that may work on all of the hosts, in the order of their identity files. No host is contacted.
 *
 * @throws WrongUsage if there is none
 */
export async function possibleLogins(
  hosts: readonly ResolvedHost[],
  agentSocket: string | undefined,
): Promise<Login[]> {
  const certified = hosts.find(({ hasCertificate }) => hasCertificate);
  if (certified)
    throw new WrongUsage(
      `--ssh-config: ${certified.alias} has CertificateFile, which a connection does not support. Log in with a plain key`,
    );
  const agent = await listAgent(agentSocket);
  const keysByHost = await Promise.all(
    hosts.map(async ({ identityFiles }) =>
      (
        await Promise.all(identityFiles.map((file) => loadKey(file, agent)))
      ).filter((key) => key !== undefined),
    ),
  );
  const mayUseAnyAgentKey =
    agent.size > 0 && !hosts.some(({ identitiesOnly }) => identitiesOnly);
  const shared = keysByHost[0]!.filter(({ privateKey }) =>
    keysByHost.every((keys) =>
      keys.some((key) => key.privateKey === privateKey),
    ),
  );
  if (shared.length > 0) return mayUseAnyAgentKey ? [...shared, {}] : shared;

  const keyless = hosts.find((_, index) => keysByHost[index]!.length === 0);
  if (keyless && !mayUseAnyAgentKey) throw await noKey(keyless, agentSocket);
  const needsFile = (keys: readonly Key[]): boolean =>
    keys.length > 0 && !keys.some(({ isInAgent }) => isInAgent);
  if (keysByHost.some(needsFile))
    throw new WrongUsage(
      `--ssh-config: ${hosts.map(({ alias }) => alias).join(", ")} have no IdentityFile in common, but a connection ` +
        `has one key for all nodes. Load the keys into the ssh agent with ssh-add, or give --identity`,
    );
  return [{}];
}

/**
 * The first login that a host does not refuse. The command itself reports the failure of the last one, unless keys were
 * skipped: it does not know of those.
 *
 * @param skipped what `unsupportedFiles` says
 * @throws PacemakerError (auth) if keys were skipped, and all hosts refuse the others
 */
export async function chooseLogin(
  connection: Connection,
  logins: readonly Login[],
  skipped: readonly string[],
): Promise<Login> {
  for (const login of logins.slice(0, -1))
    if (!(await isRefused(connection, login))) return login;
  const last = logins.at(-1)!;
  const refusal =
    skipped.length > 0 ? await refusalByAll(connection, last) : undefined;
  if (refusal)
    throw new PacemakerError(
      "auth",
      [refusal.message, ...skipped].join(" "),
      refusal.host,
    );
  return last;
}

const isAuthError = (error: unknown): error is PacemakerError =>
  error instanceof PacemakerError && error.kind === "auth";

async function refusalByAll(
  connection: Connection,
  { privateKey }: Login,
): Promise<PacemakerError | undefined> {
  try {
    await firstOf(
      connection.hosts,
      BOUNDS.headStart,
      (host) => openHost({ ...connection, privateKey }, host),
      () => false,
    );
    return undefined;
  } catch (error) {
    if (!(error instanceof AllFailedError)) throw error;
    return error.errors.every(isAuthError) ? error.errors[0] : undefined;
  }
}

/** One sentence for each identity file of the hosts that holds a kind of key that is not supported. */
export async function unsupportedFiles(
  hosts: readonly ResolvedHost[],
): Promise<string[]> {
  const files = new Set(hosts.flatMap(({ identityFiles }) => identityFiles));
  const sentences = await Promise.all([...files].map(whyUnsupported));
  return sentences.filter((sentence) => sentence !== undefined);
}

async function whyUnsupported(file: string): Promise<string | undefined> {
  const text = await readFile(file, "utf8")
    .catch(() => readFile(`${file}.pub`, "utf8"))
    .catch(() => "");
  const key = unsupportedKey(text);
  if (!key || typeof readKey(text, undefined) === "object") return undefined;
  return key.kind === "PuTTY"
    ? `${file} is a PuTTY key (.ppk), which is not supported: convert it with "puttygen FILE -O private-openssh -o NEW_FILE".`
    : `${file} is a FIDO security key (${key.type}), which is not supported.`;
}

async function isRefused(
  connection: Connection,
  { privateKey, source }: Login,
): Promise<boolean> {
  // With the agent as a fallback, a wrong key file would seem to work, and adopt would store it in the stack.
  const agent = source && "file" in source ? { agentSocketPath: "" } : {};
  try {
    await firstOf(
      connection.hosts,
      BOUNDS.headStart,
      (host) => openHost({ ...connection, privateKey, ...agent }, host),
      isAuthError,
    );
    return false;
  } catch (error) {
    if (error instanceof PacemakerError || error instanceof AllFailedError)
      return isAuthError(error);
    throw error;
  }
}

/** Undefined if the file is missing, or if its key can be used neither from the file nor through the agent. */
async function loadKey(
  file: string,
  agent: AgentKeys,
): Promise<Key | undefined> {
  const text = await readFile(file, "utf8").catch(() => undefined);
  const key = text === undefined ? undefined : readKey(text, undefined);
  if (text !== undefined && typeof key === "object" && key.isPrivateKey())
    return {
      privateKey: text,
      source: { file: resolve(file) },
      isInAgent: agent.has(fingerprint(key.getPublicSSH())),
    };
  const path = [file, `${file}.pub`].find((one) => existsSync(one));
  if (path === undefined || agent.size === 0) return undefined;
  // ssh-keygen needs no passphrase to print a fingerprint.
  const { stdout } = await runOpenSsh("ssh-keygen", ["-l", "-f", path]);
  const publicKey = agent.get(stdout.split(" ")[1] ?? "");
  return publicKey === undefined
    ? undefined
    : { privateKey: publicKey, source: { publicKey }, isInAgent: true };
}

/** As for ssh, an agent that does not answer has no keys. */
async function agentLines(socket: string | undefined): Promise<string[]> {
  if (socket === undefined) return [];
  const { stdout } = await runOpenSsh("ssh-add", ["-L"], {
    SSH_AUTH_SOCK: socket,
  });
  return stdout.split("\n");
}

async function listAgent(socket: string | undefined): Promise<AgentKeys> {
  return new Map(
    (await agentLines(socket)).flatMap((line) => {
      const publicKey = line.split(" ", 2).join(" ");
      const key = readKey(publicKey, undefined);
      return typeof key === "object"
        ? [[fingerprint(key.getPublicSSH()), publicKey] as const]
        : [];
    }),
  );
}

async function noKey(
  { alias, identityFiles }: ResolvedHost,
  agentSocket: string | undefined,
): Promise<WrongUsage> {
  const reasons = await Promise.all(identityFiles.map(whyUnsupported));
  const unsupported = reasons.filter((reason) => reason !== undefined);
  if ((await agentLines(agentSocket)).some(unsupportedKey))
    unsupported.push(
      "The ssh agent's FIDO security keys (sk-) are not supported.",
    );
  const unreadable = identityFiles.filter(
    (file, index) => reasons[index] === undefined && existsSync(file),
  );
  const advice =
    unreadable.length > 0
      ? `The key in ${unreadable.join(", ")} has a passphrase or cannot be read, and the ssh agent does not hold it. Load it with ssh-add`
      : unsupported.length > 0
        ? "Set IdentityFile to an Ed25519, EC or RSA key in OpenSSH's format"
        : `None of its identity files exists (${identityFiles.join(", ") || "none"}). Set IdentityFile, or load a key with ssh-add`;
  return new WrongUsage(
    [
      `--ssh-config: there is no key for ${alias}.`,
      ...unsupported,
      advice,
    ].join(" "),
  );
}
