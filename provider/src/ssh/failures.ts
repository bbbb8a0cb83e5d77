/** Builds the user-facing errors for failures to connect to a node or to log in. */
import { PacemakerError } from "../common/errors";
import { timeoutAdvice } from "../common/timeoutFactor";
import { formatMsAsSeconds, type SshTimeouts } from "./timeouts";
import type { Endpoint } from "./endpoint";
import type { LoginRecord } from "./identity";

/** The stage that a connection attempt has reached. */
export type LoginStage = "connect" | "banner" | "key exchange" | "authentication";

/** An Error with the properties that ssh2 and Node add. */
export interface SshError extends Error {
  level?: string;
  code?: string | number;
  reason?: number | string;
}

/**
 * The server dropped the connection before its ssh banner. sshd does this if too many logins are in progress
 * (MaxStartups).
 */
export class DroppedError extends PacemakerError {}

/** The cause and the advice to report for each socket error code. */
const SOCKET_ERROR_TEXTS: Readonly<Record<string, readonly [cause: string, next: string]>> = {
  ECONNREFUSED: ["connection refused", "Is sshd running there, and is this its port?"],
  ENOTFOUND: [
    "no such host",
    "Check the name in `hosts`, which must not be an alias of ~/.ssh/config, and the resolver of this machine.",
  ],
  EAI_AGAIN: ["the name cannot be resolved now", "Check the resolver of this machine, or use an IP address."],
  EHOSTUNREACH: ["host unreachable", "Is the node up, and is there a route to it?"],
  ENETUNREACH: ["network unreachable", "Is there a route to it from this machine?"],
  EHOSTDOWN: ["host is down", "Is the node up?"],
  ETIMEDOUT: ["no answer", "Is the node up, and does a firewall let this port through?"],
  ECONNRESET: ["the connection was reset", "Look into sshd's journal on the node: `journalctl -u ssh -u sshd`."],
  EPIPE: ["the connection was closed", "Look into sshd's journal on the node: `journalctl -u ssh -u sshd`."],
};

const CHECK_JOURNAL_ADVICE = "Look into sshd's journal on the node: `journalctl -u ssh -u sshd`.";

/**
 * Builds the error for a failed TCP connection. A reset before the ssh banner gives a `DroppedError`, which the pool
 * retries.
 */
export function socketError(endpoint: Endpoint, stage: LoginStage, error: SshError): PacemakerError {
  const code = typeof error.code === "string" ? error.code : undefined;
  const [cause, advice] = (code !== undefined && SOCKET_ERROR_TEXTS[code]) || [
    // If a host name has several addresses, Node's error has an empty message.
    error.message || "no connection",
    "Check the address and the network.",
  ];
  const stageSuffix = stage === "connect" ? "" : ` during ${stage}`;
  const message = `${endpoint.label}: ${cause}${stageSuffix}${code ? ` (${code})` : ""}. ${advice}`;
  return (stage === "connect" || stage === "banner") && code === "ECONNRESET"
    ? new DroppedError("connect", message, endpoint.host)
    : new PacemakerError("connect", message, endpoint.host);
}

/** Builds the error for a connection stage that timed out. */
export function loginTimeoutError(
  endpoint: Endpoint,
  stage: LoginStage,
  timeouts: SshTimeouts,
  { tried }: Pick<LoginRecord, "tried"> = { tried: [] },
): PacemakerError {
  const mayAgentBePrompting = tried.at(-1)?.includes("agent") === true;
  const messages: Record<LoginStage, string> = {
    connect: `no answer to the TCP connection within ${formatMsAsSeconds(timeouts.tcp)}. Is the node up, and does a firewall let this port through?`,
    banner: `connected, but no ssh banner within ${formatMsAsSeconds(timeouts.ready)}. Is sshd listening on that port, and is the node alive?`,
    "key exchange": `the ssh key exchange did not finish within ${formatMsAsSeconds(timeouts.ready)}. ${CHECK_JOURNAL_ADVICE}`,
    authentication:
      `the login did not finish within ${formatMsAsSeconds(timeouts.ready)}. ` +
      (mayAgentBePrompting
        ? "The ssh agent may be waiting for a PIN or a touch: respond to it, and run this again. Or l"
        : "L") +
      CHECK_JOURNAL_ADVICE.slice(1),
  };
  return new PacemakerError("connect", `${endpoint.label}: ${messages[stage]} ${timeoutAdvice}`, endpoint.host);
}

/** OpenSSH 9.8 and later send the same "Not allowed" text for MaxStartups and for PerSourcePenalties. */
const PENALTY_HINT =
  ", or for a while after failed logins from this address (PerSourcePenalties); in that case, wait a minute";

/**
 * Builds the error for a connection that the server closed before the login had completed.
 *
 * @param bannerText the text that the server sent instead of an ssh banner, if any
 */
export function closedDuringLoginError(endpoint: Endpoint, stage: LoginStage, bannerText: string): PacemakerError {
  const excerpt = bannerText.trim().slice(0, 200);
  const excerptSuffix = excerpt && stage === "banner" ? `, saying ${JSON.stringify(excerpt)}` : "";
  const message = `${endpoint.label}: the node closed the connection during ${stage}${excerptSuffix}. ${
    stage === "banner"
      ? `sshd does so when too many logins are under way (MaxStartups)${/^Not allowed/.test(excerpt) ? PENALTY_HINT : ""}. `
      : ""
  }${CHECK_JOURNAL_ADVICE}`;
  return stage === "banner"
    ? new DroppedError("connect", message, endpoint.host)
    : new PacemakerError("connect", message, endpoint.host);
}

/**
 * Builds the error for a login in which the server accepted none of the credentials.
 *
 * @param notes other problems during the login, such as errors of the ssh agent
 * @param disconnectMessage the server's message if it disconnected, usually after too many attempts
 */
export function authenticationError(
  endpoint: Endpoint,
  record: LoginRecord,
  notes: readonly string[],
  disconnectMessage?: string,
): PacemakerError {
  const tried = record.tried.length > 0 ? record.tried.join(", ") : "none of the allowed methods";
  const allowed = record.allowed.length > 0 ? ` The server allows: ${record.allowed.join(", ")}.` : "";
  const disconnectText = disconnectMessage ? ` The server disconnected: ${disconnectMessage}.` : "";
  const passwordWithheldNotes =
    record.passwordRefusedBy === undefined
      ? []
      : [`the password was not sent, since ${record.passwordRefusedBy} has refused it`];
  const missingKeyNotes =
    record.missingAgentKey === undefined
      ? []
      : [`the ssh agent does not contain ${record.missingAgentKey}; \`ssh-add -l\` lists its keys`];
  const skippedKeyNotes = record.skippedAgentKeyTypes?.length
    ? [
        `the ssh agent's FIDO security keys (${record.skippedAgentKeyTypes.join(", ")}) are not supported, and were not offered`,
      ]
    : [];
  const allNotes = [...notes, ...skippedKeyNotes, ...missingKeyNotes, ...passwordWithheldNotes];
  const notesText = allNotes.length > 0 ? ` Note: ${allNotes.join("; ")}.` : "";
  const advice =
    disconnectMessage && record.tried.some((name) => name.includes("agent"))
      ? " Each key in the ssh agent counts as a login attempt: set `privateKey` to the private key, or to a public key line to select one of the agent's keys."
      : ` Check \`user\`, and that the key is in ~/.ssh/authorized_keys of "${endpoint.user}" on the node.`;
  return new PacemakerError(
    "auth",
    `${endpoint.label}: login as "${endpoint.user}" refused. Tried: ${tried}.${allowed}${disconnectText}${notesText}${advice} ` +
      "The login is not retried in this run, to avoid locking the account.",
    endpoint.host,
  );
}

/** Converts an error that ssh2 reports during the login into a user-facing error. */
export function toLoginError(
  endpoint: Endpoint,
  stage: LoginStage,
  error: SshError,
  login: { record: LoginRecord; notes: readonly string[]; bannerText: string },
): PacemakerError {
  const { record, notes, bannerText } = login;
  switch (error.level) {
    case "client-socket":
      return socketError(endpoint, stage, error);
    case "client-authentication":
      return authenticationError(endpoint, record, notes);
    case "handshake":
      return new PacemakerError(
        "configuration",
        `${endpoint.label}: the ssh key exchange failed: ${error.message}. The node's sshd and this program share no ` +
          "algorithm, or the server on that port is not a working ssh server; compare with `ssh -vv`.",
        endpoint.host,
      );
    case "protocol":
      return closedDuringLoginError(endpoint, stage, bannerText);
  }
  // The server sent a disconnect message. sshd uses the reason codes 2 and 14 for too many authentication attempts.
  if (stage === "authentication" && (error.code === 2 || error.code === 14)) {
    return authenticationError(endpoint, record, notes, error.message);
  }
  return new PacemakerError(
    "connect",
    `${endpoint.label}: the connection failed during ${stage}: ${error.message}. Is sshd listening on that port? ${CHECK_JOURNAL_ADVICE}`,
    endpoint.host,
  );
}
