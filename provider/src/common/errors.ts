/** The error class for failures that are reported to the user. */

/**
 * The category of a failure. Programs and tests can rely on these values.
 *
 * - `validation`: the program's inputs are invalid; nothing was changed.
 * - `configuration`: a key, an algorithm or a setting cannot work; retrying does not help.
 * - `connect`: no connection to a node could be established; nothing was sent.
 * - `auth`: the node rejected the login. Never retried, to avoid locking the account.
 * - `trust`: the node's host key is unknown or wrong.
 * - `rights`: the login user lacks a required permission on the node.
 * - `quorum`: no reachable node is in the quorate partition.
 * - `conflict`: the cluster has a different object under this name, or other clients kept changing the cluster.
 * - `timeout`: a wait reached its time limit.
 * - `unknown-outcome`: the connection was lost during a change, which may or may not have been applied.
 * - `cluster`: the cluster rejected the request or failed to carry it out.
 */
export type ErrorKind =
  | "validation"
  | "configuration"
  | "connect"
  | "auth"
  | "trust"
  | "rights"
  | "quorum"
  | "conflict"
  | "timeout"
  | "unknown-outcome"
  | "cluster";

/**
 * Escapes control characters other than newline and tab. A message can include untrusted text, such as an unknown ssh
 * server's output, and a terminal would execute the escape sequences in that text.
 */
const escapeControlCharacters = (text: string): string =>
  text.replace(/[^\P{Cc}\n\t]/gu, (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`);

/**
 * An error whose message is written for the user who runs `pulumi up`: what failed, where, why, and what to do next.
 */
export class PacemakerError extends Error {
  override readonly name = "PacemakerError";

  /** Whether the only problem is that a systemd unit, an agent or a program is missing on a node. */
  readonly isOfMissing: boolean;

  constructor(
    readonly kind: ErrorKind,
    message: string,
    /** The ssh address of the host that the error concerns, if any. */
    readonly host?: string,
    { isOfMissing = false } = {},
  ) {
    super(escapeControlCharacters(message));
    this.isOfMissing = isOfMissing;
  }
}

export const errorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** Returns the `conflict` error of a change that is refused before anything is written. It adds that fact to the reason. */
export function refusedChange(reason: string): PacemakerError {
  return new PacemakerError("conflict", `${reason}${reason.endsWith("\n") ? "" : " "}Nothing was changed.`);
}
