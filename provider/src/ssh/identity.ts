/** Reads a connection's credentials, and decides which authentication methods a login tries and in which order. */
import { utils, createAgent, type AgentAuthMethod, type AnyAuthMethod, type ParsedKey, type BaseAgent } from "ssh2";
import { Socket } from "node:net";
import { agentSocketOf, type Connection } from "../common/connection";
import { PacemakerError } from "../common/errors";
import { findTextProblem, withoutByteOrderMarks, withUnixLineEnds } from "../common/textEncoding";
import {
  restoreKeyLineBreaks,
  convertPkcs8Key,
  isPkcs8,
  detectUnsupportedKey,
  findSecurityKeyTypes,
} from "./keyFormats";
import type { Endpoint } from "./endpoint";
import type { PasswordGuard } from "./passwords";
import { keyFingerprint } from "./hostKey";

/** The credentials that a login may try. */
export interface SshCredentials {
  key?: ParsedKey;
  /** The ssh agent's socket. If `selectedKey` is set, only that key of the agent is offered. */
  agent?: { socket: string; selectedKey?: ParsedKey };
  password?: string;
}

/**
 * Reads the credentials of a connection, before anything is sent to the host.
 *
 * @throws PacemakerError (configuration) if the key is unusable, or if the connection has no credentials.
 */
export function loadSshCredentials(
  connection: Connection,
  endpoint: Endpoint,
  parseKey: LoginKeyParser = parseLoginKey,
): SshCredentials {
  const socket = agentSocketOf(connection);
  const fail = (message: string): never => {
    throw new PacemakerError("configuration", `${endpoint.label}: ${message}`, endpoint.host);
  };
  const textOf = (name: "privateKey" | "privateKeyPassword" | "password"): string => {
    const given = connection[name] ?? "";
    const problem = findTextProblem(given);
    return problem === undefined ? withoutByteOrderMarks(given) : fail(`connection.${name} ${problem}.`);
  };
  const passphrase = normalizePassword(textOf("privateKeyPassword"));
  const password = normalizePassword(textOf("password"));
  const keyText = restoreKeyLineBreaks(withUnixLineEnds(textOf("privateKey")));
  const parsed = connection.privateKey === undefined ? undefined : parseKey(keyText, passphrase);
  if (typeof parsed === "string") return fail(parsed);
  const selectedAgentKey = parsed && !parsed.isPrivateKey() ? parsed : undefined;
  if (selectedAgentKey && socket === undefined) {
    return fail(
      "connection.privateKey contains a public key, which selects a key in the ssh agent, but there is no agent. " +
        "Give the private key's text, or set agentSocketPath (or SSH_AUTH_SOCK).",
    );
  }
  if (!parsed && socket === undefined && password === undefined) {
    return fail(
      "no login credentials. Set `privateKey`, `agentSocketPath` (or SSH_AUTH_SOCK) or `password` in the connection.",
    );
  }
  return {
    ...(parsed && !selectedAgentKey && { key: parsed }),
    ...(socket !== undefined && { agent: { socket, ...(selectedAgentKey && { selectedKey: selectedAgentKey }) } }),
    ...(password !== undefined && { password }),
  };
}

/**
 * Removes the trailing newline that a password read from a file has. An empty password, typically from an unset
 * variable, counts as no password.
 */
function normalizePassword(password: string): string | undefined {
  return password.replace(/[\r\n]+$/, "") || undefined;
}

const KEY_ENCRYPTED_MESSAGE =
  "connection.privateKey is encrypted. Set `privateKeyPassword` to its passphrase, or add the key to an ssh agent instead.";
const WRONG_PASSPHRASE_MESSAGE =
  "connection.privateKeyPassword does not decrypt privateKey. Check the passphrase: `ssh-keygen -y -f <file>` asks for it.";

/**
 * Parses a private key or a public key line. Returns an error message if that fails; the message never contains key
 * material.
 */
export function parseLoginKey(text: string, passphrase: string | undefined): ParsedKey | string {
  const unsupported = detectUnsupportedKey(text);
  // Check this before the passphrase, because even the right passphrase would not make a security key usable.
  if (unsupported?.kind === "security key") {
    return `connection.privateKey is a FIDO security key (${unsupported.type}), which is not supported, not even through an ssh agent. Use an Ed25519, EC or RSA key.`;
  }
  const converted = isPkcs8(text) ? convertPkcs8Key(text, passphrase) : { text, passphrase };
  if ("problem" in converted) {
    switch (converted.problem) {
      case "no passphrase":
        return KEY_ENCRYPTED_MESSAGE;
      case "wrong passphrase":
        return WRONG_PASSPHRASE_MESSAGE;
      case "type":
        return "connection.privateKey (PKCS#8) does not contain a readable RSA, EC or Ed25519 key. Give the whole text, or convert the file: `ssh-keygen -p -f <file>`.";
    }
  }
  const parseResult: ParsedKey | ParsedKey[] | Error = utils.parseKey(converted.text, converted.passphrase);
  const key = Array.isArray(parseResult) ? parseResult[0] : parseResult;
  if (key !== undefined && !(key instanceof Error)) return key;
  const reason = key?.message ?? "";
  if (/no passphrase given/.test(reason)) {
    return KEY_ENCRYPTED_MESSAGE;
  }
  if (
    /passphrase|integrity check|bad decrypt/i.test(reason) ||
    (passphrase !== undefined && /Malformed/.test(reason))
  ) {
    return WRONG_PASSPHRASE_MESSAGE;
  }
  // This comes last because ssh2 does read one kind of PuTTY file: an RSA key in format 2.
  if (unsupported?.kind === "PuTTY") {
    return "connection.privateKey is a PuTTY key (.ppk), which is not supported. Convert it to OpenSSH's format: `puttygen <file> -O private-openssh -o <new file>`.";
  }
  if (!/\n/.test(text.trim()) && /^[~./]/.test(text.trim())) {
    return 'connection.privateKey contains a path. Give the file\'s contents, such as `readFileSync(path, "utf8")`.';
  }
  return `connection.privateKey cannot be read (${reason || "no key in it"}). Give the whole text of an OpenSSH private key file.`;
}

export type LoginKeyParser = typeof parseLoginKey;

/**
 * Returns a `parseLoginKey` that parses each key once. Decrypting a key blocks the process for up to several seconds,
 * and that time would count against the timeouts of the logins to other hosts.
 */
export function createCachingKeyParser(): LoginKeyParser {
  const results = new Map<string, ParsedKey | string>();
  return (text, passphrase) => {
    const cacheKey = JSON.stringify([text, passphrase]);
    const result = results.get(cacheKey) ?? parseLoginKey(text, passphrase);
    results.set(cacheKey, result);
    return result;
  };
}

/** Records what a login has tried, for the error message if it fails. */
export interface LoginRecord {
  tried: string[];
  /** The authentication methods that the server listed in its latest reply. */
  allowed: string[];
  /** Describes the key that the ssh agent lacks, if the agent had no key to offer. */
  missingAgentKey?: string;
  /** The types of the agent's FIDO security keys, which were not offered. */
  skippedAgentKeyTypes?: string[];
  /** Set if the password was not sent to this host: the label of the other host that had already refused it. */
  passwordRefusedBy?: string;
}

/** Returns the next authentication method to try, or `false` to end the login. ssh2 calls this before each attempt. */
export type NextAuth = (methodsLeft: string[] | null, partialSuccess: boolean | null) => Promise<AnyAuthMethod | false>;

/** Drives the authentication of one login. */
export interface LoginSteps {
  next: NextAuth;
  /**
   * This method and the next two report the result of the login to the `PasswordGuard`, if a password attempt is still
   * pending.
   */
  accepted(): void;
  refused(): void;
  undecided(): void;
}

interface AuthAttempt {
  method: string;
  name: string;
  createRequest: () => AnyAuthMethod;
}

/**
 * Creates the authentication sequence of one login: private key, agent, password, and keyboard-interactive with the
 * password. Each method is tried once, and only if the server allows it. Because a second failure could lock the
 * account, the password is sent at most once, and not at all if another host of the connection has refused it.
 */
export function createLoginSteps(
  credentials: SshCredentials,
  { user, label }: Endpoint,
  record: LoginRecord,
  passwordGuard: PasswordGuard,
): LoginSteps {
  let passwordSent = false;
  let isPasswordPending = false;
  const steps = listAuthAttempts(credentials, user, record, () => {
    passwordSent = true;
  });
  // Reports the result of a pending password attempt to the guard. The result is undecided if no password was sent.
  const settlePasswordAttempt = (reportResult: () => void): void => {
    if (isPasswordPending && passwordSent) reportResult();
    else if (isPasswordPending) passwordGuard.undecided();
    isPasswordPending = false;
  };
  let hasListedMethods = false;
  let wasAgentLastStep = false;

  const next: NextAuth = async (methodsLeft, partialSuccess) => {
    if (!hasListedMethods) {
      // The "none" method makes the server list its methods. sshd does not count it as an attempt.
      hasListedMethods = true;
      return { type: "none", username: user };
    }
    settlePasswordAttempt(() => (partialSuccess ? passwordGuard.accepted() : passwordGuard.refused(label)));
    record.allowed = methodsLeft ?? [];
    for (;;) {
      const index = steps.findIndex(
        ({ method }) =>
          (methodsLeft === null || methodsLeft.includes(method)) &&
          !(method === "keyboard-interactive" && passwordSent),
      );
      const [step] = index < 0 ? [] : steps.splice(index, 1);
      if (!step) {
        // After an agent key is partially accepted, ssh2 does not pass on the methods that the server requires next.
        // Send "none" to make the server list them again.
        if (!wasAgentLastStep || steps.length === 0) return false;
        wasAgentLastStep = false;
        return { type: "none", username: user };
      }
      wasAgentLastStep = step.name === "publickey (agent)";
      if (step.method !== "publickey") {
        const refusedBy = await passwordGuard.waitForPermission();
        if (refusedBy !== undefined) {
          record.passwordRefusedBy = refusedBy;
          continue;
        }
      }
      // The attempt stays pending until the next step or the end of the login, even if the server never prompts for the
      // password.
      if (step.method !== "publickey") isPasswordPending = true;
      record.tried.push(step.name);
      return step.createRequest();
    }
  };
  return {
    next,
    accepted: () => settlePasswordAttempt(() => passwordGuard.accepted()),
    refused: () => settlePasswordAttempt(() => passwordGuard.refused(label)),
    undecided: () => settlePasswordAttempt(() => passwordGuard.undecided()),
  };
}

/**
 * Returns the authentication attempts that the credentials allow, in order. `onPasswordSent` is called when the
 * password is sent.
 */
function listAuthAttempts(
  { key, agent, password }: SshCredentials,
  user: string,
  record: LoginRecord,
  onPasswordSent: () => void,
): AuthAttempt[] {
  const steps: AuthAttempt[] = [];
  if (key) {
    steps.push({
      method: "publickey",
      name: `publickey (privateKey, ${key.type})`,
      // ssh2 accepts a parsed key here, although its types do not declare that.
      createRequest: () => ({ type: "publickey", username: user, key: key as unknown as string }),
    });
  }
  if (agent) {
    steps.push({
      method: "publickey",
      name: "publickey (agent)",
      createRequest: () => ({
        type: "agent",
        username: user,
        agent: createAgentClient(
          agent.socket,
          agent.selectedKey,
          (description) => (record.missingAgentKey = description),
          (types) => (record.skippedAgentKeyTypes = types),
        ) as AgentAuthMethod["agent"],
      }),
    });
  }
  if (password !== undefined) {
    let isPasswordUnsent = true;
    const takePassword = () => {
      isPasswordUnsent = false;
      onPasswordSent();
      return password;
    };
    steps.push({
      method: "password",
      name: "password",
      createRequest: () => ({ type: "password", username: user, password: takePassword() }),
    });
    steps.push({
      method: "keyboard-interactive",
      name: "keyboard-interactive",
      createRequest: () => ({
        type: "keyboard-interactive",
        username: user,
        prompt: (_name, _instructions, _lang, prompts, finish) =>
          finish(prompts.map((prompt) => (prompt.echo || !isPasswordUnsent ? "" : takePassword()))),
      }),
    });
  }
  return steps;
}

/**
 * Creates a client for the ssh agent at `socket`.
 *
 * @param selectedKey if set, the only key to offer. sshd counts every rejected key as a failed login attempt.
 * @param onNoKey called with a description of the missing key if the agent has none to offer. Without this, the error
 *   would point the user to the node instead of the agent.
 * @param onSecurityKeys called with the types of the agent's FIDO security keys, which cannot be offered
 */
export function createAgentClient(
  socket: string,
  selectedKey: ParsedKey | undefined,
  onNoKey: (description: string) => void,
  onSecurityKeys?: (types: string[]) => void,
): BaseAgent<ParsedKey> {
  const agent = createAgent(socket) as BaseAgent<ParsedKey>;
  // ssh2 silently drops the keys that it cannot parse, so keep the agent's raw response to find them.
  let responseChunks: Buffer[] = [];
  // The agent may still be waiting for a PIN or a touch long after the login has timed out. Unref its socket, so that
  // it does not keep the process alive.
  const getStream = agent.getStream?.bind(agent);
  if (getStream)
    agent.getStream = (callback) =>
      getStream((error, stream) => {
        if (stream instanceof Socket) stream.unref();
        responseChunks = [];
        stream?.prependListener("data", (chunk: Buffer) => responseChunks.push(chunk));
        callback(error, stream);
      });
  const getIdentities = agent.getIdentities.bind(agent);
  agent.getIdentities = (callback) =>
    getIdentities((error, keys) => {
      if (error || !keys) return callback(error);
      if (!selectedKey) onSecurityKeys?.(findSecurityKeyTypes(Buffer.concat(responseChunks)));
      const offered = selectedKey ? keys.filter((key) => isSameKey(key as ParsedKey, selectedKey)) : keys;
      if (offered.length === 0)
        onNoKey(selectedKey ? `the chosen key (${keyFingerprint(selectedKey.getPublicSSH())})` : "any usable key");
      callback(undefined, offered);
    });
  return agent;
}

function isSameKey(key: ParsedKey, wanted: ParsedKey): boolean {
  const parsed = utils.parseKey(key);
  return !(parsed instanceof Error) && parsed.getPublicSSH().equals(wanted.getPublicSSH());
}
