/**
 * Runs a command on a pooled connection: adds sudo and a timeout, retries if that is safe, and turns failures into
 * errors.
 */
import type { Connection } from "../common/connection";
import { PacemakerError, type ErrorKind } from "../common/errors";
import { scaleLimit, timeoutAdvice } from "../common/timeoutFactor";
import { OUTPUT_LIMIT_BYTES, formatMsAsSeconds, type SshTimeouts } from "./timeouts";
import { runOnNewChannel, type RemoteCommandOutcome } from "./channel";
import {
  buildRemoteCommandLine,
  needsSudo,
  parseLoginUser,
  formatArgvForMessage,
  sudoersLines,
  isSudoCommandNotFound,
  parseSudoRefusal,
  wasStoppedByTimeout,
  fallbackSudoMode,
  LOGIN_USER_COMMAND,
  describeRefusedLogin,
  isLoginBanner,
  REFUSED_LOGIN_EXIT_CODE,
  type LoginUser,
  type SudoMode,
} from "./command";
import { logSshDebug } from "./debug";
import type { Exec, ExecOptions, ExecResult } from "./exec";
import { NotSentError, type PooledLink } from "./link";
import { openReadSession, type ReadSession } from "./session";
import { printable } from "../common/toolOutput";

/** The timeout of a command that does not set `timeoutSeconds`. */
const DEFAULT_TIMEOUT_SECONDS = 30;

const RERUN_ADVICE = "Run this again: it checks the current state and applies the remaining changes.";

/**
 * The connection was lost during a read-only command. `userError` is thrown if the command is not retried, or fails
 * again.
 */
class LostReadError extends Error {
  constructor(readonly userError: PacemakerError) {
    super();
  }
}

/**
 * Creates the `exec` function of a host. A command that was not sent, or a read-only command that lost its connection,
 * is retried once on a new connection.
 *
 * @param acquire returns the pooled connection, and reconnects if necessary
 * @param timeouts the limits with the connection's `timeoutFactor` already applied
 */
export function createHostExec(
  connection: Connection,
  acquire: () => Promise<PooledLink>,
  timeouts: SshTimeouts,
): Exec {
  return async (argv, options = {}) => {
    const { timeoutSeconds = DEFAULT_TIMEOUT_SECONDS } = options;
    if (!(timeoutSeconds > 0 && Number.isFinite(timeoutSeconds))) {
      throw new TypeError(`timeoutSeconds must be a positive number, not ${timeoutSeconds}`);
    }
    const command = { ...options, argv, timeoutSeconds: scaleLimit(connection, timeoutSeconds) };
    const firstLink = await acquire();
    try {
      return await runCommand(firstLink, command, connection, timeouts);
    } catch (error) {
      if (!isRetryable(error)) throw error;
      // Do not retry if the host stopped responding, because a new connection would hang as well.
      if (firstLink.client.isUnresponsive) throw toUserError(error, firstLink, argv);
    }
    firstLink.retire();
    const retryLink = await acquire();
    try {
      return await runCommand(retryLink, command, connection, timeouts);
    } catch (error) {
      throw isRetryable(error) ? toUserError(error, retryLink, argv) : error;
    }
  };
}

/** Whether the command can safely run again on a new connection, because it was never sent or is read-only. */
function isRetryable(error: unknown): error is NotSentError | LostReadError {
  return error instanceof NotSentError || error instanceof LostReadError;
}

/** Converts a retryable error into the error for the user, once no retry is left. */
function toUserError(error: NotSentError | LostReadError, link: PooledLink, argv: readonly string[]): PacemakerError {
  if (error instanceof LostReadError) return error.userError;
  const causeSuffix = link.client.cause ? ` (${link.client.cause})` : "";
  return failure(
    link,
    "connect",
    link.client.isUnresponsive
      ? `the connection stopped responding before ${formatArgvForMessage(argv)} was sent${causeSuffix}. Nothing ran. Is the node up? ${timeoutAdvice}`
      : `the connection closed twice before ${formatArgvForMessage(argv)} was sent${causeSuffix}. Nothing ran.`,
  );
}

type Command = ExecOptions & { argv: readonly string[]; timeoutSeconds: number };

/**
 * Runs a command on one connection, with sudo if the login user lacks the rights that the command needs.
 *
 * @throws PacemakerError if sudo refuses the command, `timeout` is not installed, or the command times out or has no
 *   result.
 */
async function runCommand(
  link: PooledLink,
  command: Command,
  connection: Connection,
  timeouts: SshTimeouts,
): Promise<ExecResult> {
  const { argv, rights = "none", timeoutSeconds } = command;
  // Query the login user even if the connection has `sudo: false`, because the query also detects a login shell that
  // prints text.
  const needsLoginUser = connection.sudo === true || rights !== "none";
  const usesSudo = needsLoginUser && needsSudo(rights, await getLoginUser(link, timeouts), connection.sudo);
  let sudoMode: SudoMode = usesSudo ? (link.sudoMode ?? "sudo") : "plain";
  let outcome = await sendCommand(link, command, sudoMode, timeouts);
  if (sudoMode === "sudo" && outcome.state === "ended") {
    const { code, stdout, stderr } = outcome;
    const fallbackMode = fallbackSudoMode(code, stdout, stderr);
    if (fallbackMode) {
      sudoMode = link.sudoMode = fallbackMode;
      outcome = await sendCommand(link, command, sudoMode, timeouts);
    }
  }
  if (outcome.state !== "ended") throw missingResultError(link, outcome, command, timeouts);

  const { code, stdout, stderr, elapsedMs } = outcome;
  if (isLoginBanner(stdout)) throw refusedLoginError(link, stdout);
  if (
    code === 127
      ? /^env: .*timeout/m.test(stderr)
      : sudoMode === "sudo timeout" && code === 1 && /^sudo: \/usr\/bin\/timeout: command not found/m.test(stderr)
  ) {
    throw failure(link, "configuration", "the command `timeout` is missing. Install coreutils on the node.");
  }
  if (usesSudo && isSudoCommandNotFound(code, stderr)) {
    return { code: 127, stdout, stderr };
  }
  const refusal = usesSudo ? parseSudoRefusal(code, stdout, stderr) : undefined;
  if (refusal !== undefined) {
    const { user } = link.client.endpoint;
    throw failure(
      link,
      "rights",
      `"${user}" may not run ${argv[0]} as root: ${printable({}, refusal)}. To allow it, add these lines to /etc/sudoers.d/pacemaker on every ` +
        `node:\n${sudoersLines(user, argv, refusal, sudoMode)
          .map((line) => `  ${line}`)
          .join("\n")}\nor log in as root. docs/cluster/connection.md#rights has all the lines that a program needs.`,
    );
  }
  if (wasStoppedByTimeout(code, elapsedMs, timeoutSeconds, sudoMode)) {
    throw failure(
      link,
      "timeout",
      `${formatArgvForMessage(argv)} did not finish within ${timeoutSeconds} s and was stopped on the node. Is the node overloaded? ${timeoutAdvice}`,
    );
  }
  return { code, stdout, stderr };
}

/**
 * Returns the connection's read session, and starts it on first use. Returns undefined if sessions are disabled or
 * unavailable.
 */
function getReadSession(link: PooledLink, timeouts: SshTimeouts): Promise<ReadSession | undefined> {
  if (!link.readSessionsEnabled()) return Promise.resolve(undefined);
  return (link.readSession ??= startReadSession(link, timeouts));
}

/** Starts a read session. This takes no channel slot, because tasks that hold a slot may be waiting for the session. */
async function startReadSession(link: PooledLink, timeouts: SshTimeouts): Promise<ReadSession | undefined> {
  const startedAt = performance.now();
  link.client.ref();
  try {
    const session = await openReadSession(link.client, timeouts.sessionStart);
    logSshDebug(() => {
      const elapsedSeconds = ((performance.now() - startedAt) / 1000).toFixed(3);
      return `${link.client.endpoint.label} ${elapsedSeconds} s, ${session ? "open" : "none"}: shared session for read-only commands`;
    });
    return session;
  } finally {
    link.client.unref();
  }
}

/**
 * Runs a command once a channel slot is free: in the read session if possible, otherwise on its own channel.
 *
 * @throws NotSentError if the connection closed before the command was sent.
 */
async function sendCommand(
  link: PooledLink,
  { argv, stdin, environment, reads, timeoutSeconds }: Command,
  sudoMode: SudoMode,
  timeouts: SshTimeouts,
): Promise<Exclude<RemoteCommandOutcome, { state: "not-sent" }>> {
  const line = buildRemoteCommandLine(
    argv,
    sudoMode,
    timeoutSeconds,
    Math.max(1, Math.round(timeouts.killGrace / 1000)),
    environment,
  );
  const timeoutMs = timeoutSeconds * 1000 + timeouts.killGrace + timeouts.exitStatusGrace;
  const session = reads ? await getReadSession(link, timeouts) : undefined;
  for (;;) {
    const outcome = await link.withChannelSlot(async () => {
      const startedAt = performance.now();
      const sessionOutcome = await session?.run(line, stdin, timeoutMs);
      const result = sessionOutcome ?? (await runOnOwnChannel(link, line, stdin, timeoutMs, timeouts));
      // sshd's MaxSessions is used up by our own channels. Free one or wait for one, and queue the command again.
      if (result.state === "no-session" && (await makeRoomForChannel(link))) return undefined;
      logSshDebug(() => {
        const status = result.state === "ended" ? `exit ${result.code}` : result.state;
        const elapsedSeconds = ((performance.now() - startedAt) / 1000).toFixed(3);
        return `${link.client.endpoint.label}${sessionOutcome ? " in its session," : ""} ${elapsedSeconds} s, ${status}: ${sudoMode === "plain" ? "" : "sudo "}${formatArgvForMessage(argv)}`;
      });
      if (result.state === "not-sent") throw new NotSentError();
      return result;
    });
    if (outcome) return outcome;
  }
}

/**
 * Makes room for a channel by closing the read session, or else by running fewer commands at once. Returns false if
 * neither is possible.
 */
async function makeRoomForChannel(link: PooledLink): Promise<boolean> {
  const session = await link.readSession;
  link.readSession = Promise.resolve(undefined);
  session?.end();
  return session !== undefined || link.reduceConcurrency();
}

/**
 * Runs a command line on its own channel. Retries while sshd has no free session, because sshd releases a session
 * shortly after its command has ended.
 */
async function runOnOwnChannel(
  link: PooledLink,
  line: string,
  stdin: string | undefined,
  timeoutMs: number,
  timeouts: SshTimeouts,
): Promise<RemoteCommandOutcome> {
  for (let attempt = 0; ; attempt++) {
    const outcome = await runOnNewChannel(link.client, line, stdin, timeoutMs, timeouts);
    const delayMs = timeouts.channelRetryDelays[attempt];
    if (outcome.state !== "no-session" || delayMs === undefined) return outcome;
    await new Promise((resolve) => setTimeout(resolve, delayMs));
  }
}

/**
 * Builds the error for a command that has no exit code. For a command that may change something, a lost result is an
 * `unknown-outcome` error.
 */
function missingResultError(
  link: PooledLink,
  outcome: Exclude<RemoteCommandOutcome, { state: "ended" | "not-sent" }>,
  { argv, timeoutSeconds, reads = false }: Command,
  timeouts: SshTimeouts,
): PacemakerError | LostReadError {
  const command = formatArgvForMessage(argv);
  switch (outcome.state) {
    case "no-session": {
      const waited = formatMsAsSeconds(timeouts.channelRetryDelays.reduce((sum, delayMs) => sum + delayMs, 0));
      return failure(
        link,
        "connect",
        `no free session for ${command} within ${waited} (${outcome.detail}). Nothing ran. Raise MaxSessions in the ` +
          `node's sshd_config, or end other sessions of this login. ${timeoutAdvice}`,
      );
    }
    case "refused":
      return failure(
        link,
        "configuration",
        `sshd refuses to run commands for "${link.client.endpoint.user}": ${outcome.detail}. Nothing ran. Look for ForceCommand, ` +
          "a `command=` in authorized_keys, or a login shell that rejects commands.",
      );
    case "lost": {
      const causeSuffix = link.client.cause ? ` (${link.client.cause})` : "";
      const adviceSuffix = link.client.isUnresponsive ? ` ${timeoutAdvice}` : "";
      if (!reads)
        return failure(
          link,
          "unknown-outcome",
          `the connection was lost${causeSuffix} after ${command} was sent; whether it took effect is unknown. ${RERUN_ADVICE}${adviceSuffix}`,
        );
      return new LostReadError(
        failure(
          link,
          "connect",
          `the connection was lost${causeSuffix} during the read-only command ${command}. Is the node up?${adviceSuffix}`,
        ),
      );
    }
    case "overdue": {
      // The timeout on the node should have ended the command by now. Either the node hangs or its reply is not
      // arriving, so stop using this connection.
      link.retire();
      const waited = formatMsAsSeconds(timeoutSeconds * 1000 + timeouts.killGrace + timeouts.exitStatusGrace);
      return reads
        ? failure(
            link,
            "timeout",
            `the read-only command ${command} did not return an exit status within ${waited}. Is the node overloaded? ${timeoutAdvice}`,
          )
        : failure(
            link,
            "unknown-outcome",
            `${command} was sent, but did not return an exit status within ${waited}; it may still be running, and whether it took ` +
              `effect is unknown. ${RERUN_ADVICE} ${timeoutAdvice}`,
          );
    }
    case "flood":
      return reads
        ? failure(
            link,
            "configuration",
            `the read-only command ${command} printed more than ${OUTPUT_LIMIT_BYTES / 1024 / 1024} MiB and was stopped. Run it on the node by hand.`,
          )
        : failure(
            link,
            "unknown-outcome",
            `${command} printed more than ${OUTPUT_LIMIT_BYTES / 1024 / 1024} MiB and was stopped; whether it took effect is unknown. ${RERUN_ADVICE}`,
          );
  }
}

/** Returns the login user's uid and groups. A successful query is cached for the connection. */
function getLoginUser(link: PooledLink, timeouts: SshTimeouts): Promise<LoginUser> {
  link.loginUser ??= queryLoginUser(link, timeouts).catch((error: unknown) => {
    delete link.loginUser;
    throw error;
  });
  return link.loginUser;
}

/**
 * Queries the login user's uid and groups on the node.
 *
 * @throws PacemakerError (configuration) if the machine refuses the user, or if the login shell cannot run the query or
 *   prints text before its output.
 */
async function queryLoginUser(link: PooledLink, timeouts: SshTimeouts): Promise<LoginUser> {
  const session = await getReadSession(link, timeouts);
  if (session) return session.loginUser;
  const command = { argv: LOGIN_USER_COMMAND, timeoutSeconds: timeouts.loginUserQuery / 1000, reads: true };
  const outcome = await sendCommand(link, command, "plain", timeouts);
  if (outcome.state !== "ended") throw missingResultError(link, outcome, command, timeouts);
  const parsed = parseLoginUser(outcome.stdout);
  if (!parsed) {
    if (isLoginBanner(outcome.stdout) || outcome.code === REFUSED_LOGIN_EXIT_CODE)
      throw refusedLoginError(link, outcome.stdout || outcome.stderr);
    const output = printable({}, outcome.stderr || outcome.stdout)
      .trim()
      .slice(0, 200);
    throw failure(
      link,
      "configuration",
      `cannot determine the login user: \`id\` printed ${JSON.stringify(output)}. Give the user a login shell that runs plain commands, such as bash; csh is not supported.`,
    );
  }
  if (parsed.before !== "") {
    throw failure(
      link,
      "configuration",
      `the login shell of "${link.client.endpoint.user}" prints ${JSON.stringify(parsed.before.replace(/^[^]*\S/, (text) => printable({}, text)).slice(0, 200))} before every ` +
        "command's output, which cannot be told apart from it. Make ~/.bashrc on the node silent for " +
        "non-interactive shells.",
    );
  }
  return parsed.login;
}

function refusedLoginError(link: PooledLink, output: string): PacemakerError {
  return failure(link, "configuration", describeRefusedLogin(link.client.endpoint.user, printable({}, output)));
}

function failure(link: PooledLink, kind: ErrorKind, text: string): PacemakerError {
  const { label, host } = link.client.endpoint;
  return new PacemakerError(kind, `${label}: ${text}`, host);
}
