/** The interface through which the other layers run commands on a node. */
import type { SecretSet } from "../common/secretSet";

/** The privileges that a remote command needs. */
export type Rights =
  /** The command must run as the login user, also with `sudo: true`, because it reads the ssh session's environment. */
  | "login"
  /** Any login user can run the command. */
  | "none"
  /** The command needs access to the cluster: the user must be root or a member of the group haclient. */
  | "cluster"
  /** The command must run as root. */
  | "root";

export interface ExecOptions {
  /** Text for the command's standard input, which is then closed. Pass payloads and secrets here, never in argv. */
  stdin?: string;
  /** How long the command may run before it is stopped. `exec` multiplies it by `timeoutFactor`. Default 30. */
  timeoutSeconds?: number;
  /** The privileges that the command needs. It runs with `sudo -n` if the login user lacks them. Default "none". */
  rights?: Rights;
  /**
   * Whether the command is read-only, and so safe to repeat. A lost connection is then a `connect` error and a missing
   * exit status is a `timeout` error, instead of `unknown-outcome`. Default false.
   */
  reads?: boolean;
  /** Environment variables for the command. sudo drops them, so use them only for speed, never for correctness. */
  environment?: Readonly<Record<string, string>>;
}

/** The result of a command that ran to completion. A non-zero exit code is returned, not thrown. */
export interface ExecResult {
  code: number;
  stdout: string;
  stderr: string;
}

/**
 * Runs one command on a node. This function is all that the higher layers know about the transport.
 *
 * @throws PacemakerError (connect, auth, trust, configuration, rights, timeout or unknown-outcome) if the command did
 *   not run to completion.
 */
export type Exec = (argv: readonly string[], options?: ExecOptions) => Promise<ExecResult>;

/** A node that is reachable over ssh. */
export interface Host {
  /** The node's entry in the connection's `hosts`. */
  readonly address: string;
  /** The address and port as error messages show them, such as "192.0.2.11:22". */
  readonly label: string;
  /** That of the connection, for limits inside a script and for waits. */
  readonly timeoutFactor?: number | undefined;
  /** Those of the run, for common/toolOutput.ts. The deployment sets them. */
  readonly secrets?: SecretSet | undefined;
  readonly exec: Exec;
}
