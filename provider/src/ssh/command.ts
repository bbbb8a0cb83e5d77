/**
 * Builds remote command lines with sudo and a timeout, and interprets the errors of sudo, `timeout` and a forced
 * command.
 */
import type { Rights } from "./exec";
import { quoteArgv } from "../common/quote";

/** The uid and group names of the ssh login user on a node. */
export interface LoginUser {
  uid: number;
  groups: readonly string[];
}

const OUTPUT_MARKER = "pacemaker-login";

/**
 * The command that prints the login user's uid and groups. It deliberately contains newlines, as many of our commands
 * do, so that it also detects a login shell that cannot pass them on, such as csh.
 */
export const LOGIN_USER_COMMAND: readonly string[] = ["sh", "-c", `echo ${OUTPUT_MARKER}\nid -u\nid -Gn`];

/**
 * Parses the output of `LOGIN_USER_COMMAND`. `before` is any text that the login shell printed first. Returns undefined
 * if the output has another format.
 */
export function parseLoginUser(stdout: string): { login: LoginUser; before: string } | undefined {
  const match = new RegExp(`^([^]*?)${OUTPUT_MARKER}\\n(\\d+)\\n(.*)\\n`).exec(stdout);
  if (!match) return undefined;
  const [, before = "", uid = "", groups = ""] = match;
  return { login: { uid: Number(uid), groups: groups.split(" ") }, before };
}

/** Whether a command must run with sudo. `sudoSetting` is the connection's `sudo` option. */
export function needsSudo(rights: Rights, loginUser: LoginUser, sudoSetting: boolean | undefined): boolean {
  if (rights === "login" || loginUser.uid === 0 || sudoSetting === false) return false;
  if (sudoSetting === true) return true;
  return rights === "root" || (rights === "cluster" && !loginUser.groups.includes("haclient"));
}

/**
 * How a command is combined with sudo and with its timeout on the node. sudo runs entirely as root, so a `timeout` that
 * the login user starts in front of it cannot signal it. The timeout must be sudo's own, or run under sudo.
 */
export type SudoMode =
  /** No sudo: the login user runs the command under `timeout`. */
  | "plain"
  /** `sudo -T` enforces the timeout itself, so a sudoers rule needs to allow only the command. */
  | "sudo"
  /** sudo runs `timeout`, which runs the command. Used if sudoers allows every command, but not the `-T` option. */
  | "sudo timeout"
  /** `timeout` runs sudo. Used for sudo-rs, which has no `-T` option but can be signaled by the login user. */
  | "timeout sudo";

/**
 * Builds the command line for the node's shell. It sets LC_ALL=C, so that messages are in English, and enforces the
 * timeout on the node.
 */
export function buildRemoteCommandLine(
  argv: readonly string[],
  sudoMode: SudoMode,
  timeoutSeconds: number,
  killGraceSeconds: number,
  environment: Readonly<Record<string, string>> = {},
): string {
  const variables = Object.entries({ ...environment, LC_ALL: "C" });
  const timeoutArgs = ["-k", String(killGraceSeconds), String(timeoutSeconds)];
  const prefixes: Readonly<Record<SudoMode, readonly string[]>> = {
    plain: ["timeout", ...timeoutArgs],
    sudo: ["sudo", "-n", "-T", String(Math.ceil(timeoutSeconds)), "--"],
    "sudo timeout": ["sudo", "-n", "--", "/usr/bin/timeout", ...timeoutArgs],
    "timeout sudo": ["timeout", ...timeoutArgs, "sudo", "-n", "--"],
  };
  return quoteArgv(["env", ...variables.map((pair) => pair.join("=")), ...prefixes[sudoMode], ...argv]);
}

/**
 * The messages with which sudo and sudo-rs refuse a command. Their other messages are warnings, and the command still
 * runs.
 */
const SUDO_REFUSAL_PATTERNS: readonly RegExp[] = [
  /^Sorry, user .* (is not allowed to execute|may not run)/,
  /^\S+ is not (in the sudoers file|allowed to run sudo)/,
  /^sudo: (sorry, )?a password is required/,
  /^sudo: interactive authentication is required/,
  /^sudo: (sorry, )?you must have a tty/,
  /^sudo: (sorry, )?you are not (allowed|permitted)/,
  /^sudo: I'm sorry /,
  /^sudo: (account validation failure|Account (or password is )?expired|PAM )/,
  /^sudo: (no valid sudoers sources|unable to initialize policy|error initializing)/,
  /^sudo: (effective uid is not 0|The "no new privileges" flag is set)/,
  /^sudo: .* must be owned by uid 0/,
];

/**
 * Returns the reason if sudo refused to run the command or is not installed, or undefined if the result is the
 * command's own.
 */
export function parseSudoRefusal(code: number, stdout: string, stderr: string): string | undefined {
  const refusalLine = stderr.split("\n").find((line) => SUDO_REFUSAL_PATTERNS.some((pattern) => pattern.test(line)));
  if (code === 1 && stdout === "" && refusalLine !== undefined) return refusalLine.replace(/^sudo: /, "");
  if (code === 127 && /^env: .*sudo.*: No such file/m.test(stderr)) return "sudo is not installed on the node";
  return undefined;
}

/**
 * Returns the mode to retry with if sudo rejected only its `-T` option, as forbidden or unknown. The command has not
 * run in that case. Returns undefined for any other result.
 */
export function fallbackSudoMode(code: number, stdout: string, stderr: string): SudoMode | undefined {
  if (code !== 1 || stdout !== "") return undefined;
  if (/^invalid option provided\nusage: sudo /m.test(stderr)) return "timeout sudo";
  return /^sudo: (.*not allowed (to )?set a command timeout|(invalid|unknown|unrecognized) option)/m.test(stderr)
    ? "sudo timeout"
    : undefined;
}

/** Returns the sudoers lines that allow the user to run this command and no other. */
export function sudoersLines(
  user: string,
  argv: readonly string[],
  refusal: string,
  sudoMode: SudoMode = "sudo",
): string[] {
  const options = [
    ...(/must have a tty/.test(refusal) ? ["!requiretty"] : []),
    ...(sudoMode === "timeout sudo" ? [] : ["user_command_timeouts"]),
  ];
  return [
    ...(options.length > 0 ? [`Defaults:${user} ${options.join(", ")}`] : []),
    `${user} ALL=(root) NOPASSWD: ${sudoersCommand(argv)}`,
  ];
}

/**
 * Formats a command for a sudoers rule. Omits the arguments if one has a control character, which a rule cannot
 * contain.
 */
function sudoersCommand(argv: readonly string[]): string {
  const [program = "", ...args] = argv;
  if (args.some((arg) => /\p{Cc}/u.test(arg))) return program;
  if (args.length === 0) return `${program} ""`;
  const escaped = args.map((arg) => arg.replace(/[\\,:=*?[\]!# ]/g, "\\$&"));
  return [program, ...escaped].join(" ");
}

/** Whether sudo could not find the command. sudo then exits with 1, whereas a shell exits with 127. */
export function isSudoCommandNotFound(code: number, stderr: string): boolean {
  return code === 1 && /^sudo: .*: command not found$/m.test(stderr);
}

/**
 * The exit codes of a command that was stopped by its timeout. `timeout` exits with 124, or with 137 if it had to send
 * SIGKILL. sudo ends with the same signal as the command: SIGHUP (129), SIGKILL (137) or SIGTERM (143).
 */
const TIMEOUT_EXIT_CODES: Readonly<Record<SudoMode, readonly number[]>> = {
  plain: [124, 137],
  sudo: [129, 137, 143],
  "sudo timeout": [124, 137],
  "timeout sudo": [124, 137],
};

/**
 * Whether the command was stopped by its timeout. Pacemaker's tools also exit with 124, so the elapsed time is checked
 * too.
 */
export function wasStoppedByTimeout(
  code: number,
  elapsedMs: number,
  timeoutSeconds: number,
  sudoMode: SudoMode,
): boolean {
  const effectiveSeconds = sudoMode === "sudo" ? Math.ceil(timeoutSeconds) : timeoutSeconds;
  return TIMEOUT_EXIT_CODES[sudoMode].includes(code) && elapsedMs >= effectiveSeconds * 1000 - 100;
}

/** Formats a command for messages. The text of a script, other long arguments and the end of a long list are left out. */
export function formatArgvForMessage(argv: readonly string[]): string {
  const text = quoteArgv(
    argv.map((word, index) => {
      if (word.length <= 60 && !word.includes("\n")) return word;
      return argv[index - 1] === "-c" ? "SCRIPT" : /^\/\S*$/.test(word) ? word : "...";
    }),
  );
  return text.length > 200 ? `${text.slice(0, 200)}...` : text;
}

/** The exit code of the forced command that cloud-init writes into authorized_keys. Old versions exit with 0. */
export const REFUSED_LOGIN_EXIT_CODE = 142;

/** The banner has to be the whole output, so that a command which prints authorized_keys does not match. */
const BANNER_PATTERN = /^Please log ?in as (?:the user "?([^\s"]+)"?|the "?([^\s"]+)"? user) rather than [^\n]*$/;

export function isLoginBanner(output: string): boolean {
  return BANNER_PATTERN.test(output.trim());
}

/** Returns the text of the error for a user whose commands are answered with `output`. */
export function describeRefusedLogin(user: string, output: string): string {
  const [, first, second] = BANNER_PATTERN.exec(output.trim()) ?? [];
  const named = first ?? second;
  // cloud-init writes NONE if the image has no default user.
  const advised = named === undefined || named === "NONE" ? "the login user of the machine's image" : `"${named}"`;
  return (
    `the machine runs no commands for "${user}", and answers ${JSON.stringify(output.trim().slice(0, 200))}. ` +
    `Set \`user\` in the connection to ${advised}.`
  );
}
