/** Runs the Pulumi CLI for a stack, and parses its output. */
import { execFile, type ExecFileException } from "node:child_process";
import { existsSync } from "node:fs";

export interface StackChoice {
  /** The stack to use instead of the selected one. */
  readonly stack?: string | undefined;
  /** The folder that contains Pulumi.yaml. The default is the current folder. */
  readonly cwd?: string | undefined;
}

export interface PulumiCliResult {
  /** The standard output of the command. */
  readonly text: string;
  /** Set if the command failed: its standard error, or the reason why it could not run. */
  readonly problem?: string;
}

/**
 * Runs a `pulumi` command non-interactively. A failure is returned in `problem` instead of being thrown.
 *
 * @param timeoutSeconds 0 disables the timeout
 * @param env variables to add to the environment of this process
 * @param stdin the text for the command's standard input, which is the place for a secret
 */
export function runPulumiCli(
  { stack, cwd }: StackChoice,
  args: readonly string[],
  timeoutSeconds = 60,
  env: Readonly<Record<string, string>> = {},
  stdin?: string,
): Promise<PulumiCliResult> {
  const argv = [...args, "--non-interactive", ...(stack === undefined ? [] : ["--stack", stack])];
  return new Promise((resolve) => {
    const child = execFile(
      "pulumi",
      argv,
      { cwd, env: { ...process.env, ...env }, maxBuffer: 256 * 1024 * 1024, timeout: timeoutSeconds * 1000 },
      (error, text, stderr) =>
        resolve({ text, ...(error ? { problem: stderr.trim() || explainExecError(error, cwd) } : {}) }),
    );
    // A command that ends without reading its input reports the cause itself.
    if (stdin !== undefined) child.stdin?.on("error", () => undefined).end(stdin);
  });
}

/**
 * Explains why `pulumi` could not run. Node reports ENOENT both for a missing program and for a missing working
 * directory.
 */
function explainExecError({ code, message }: ExecFileException, cwd = "."): string {
  if (code !== "ENOENT") return message.split("\n")[0]!;
  return existsSync(cwd) ? `the "pulumi" command was not found in the PATH` : `there is no folder ${cwd}`;
}

/**
 * Parses a structured configuration value as a program would read it, whether it was set as one JSON string or with
 * `--path`. Returns undefined if the value is not JSON.
 *
 * @param text the output of `pulumi config get --json`
 */
export function parseConfigObject(text: string): unknown {
  try {
    return JSON.parse(parseConfigString(text));
  } catch {
    return undefined;
  }
}

/** Returns the string value from the output of `pulumi config get --json`. */
export function parseConfigString(text: string): string {
  return (JSON.parse(text) as { value: string }).value;
}
