/** The Pulumi CLI, asked about the stack in a folder. */
import { execFile, type ExecFileException } from "node:child_process";
import { existsSync } from "node:fs";

export interface StackChoice {
  /** Another stack than the selected one. */
  readonly stack?: string | undefined;
  /** Where Pulumi.yaml is. Default: this folder. */
  readonly cwd?: string | undefined;
}

export interface Asked {
  /** What it printed on its standard output. */
  readonly text: string;
  /** Why it failed, in its own words. */
  readonly problem?: string;
}

/**
 * @param timeoutSeconds 0: as long as it takes
 * @param env what it is given beside the environment of this process
 */
export function pulumi(
  { stack, cwd }: StackChoice,
  args: readonly string[],
  timeoutSeconds = 60,
  env: Readonly<Record<string, string>> = {},
): Promise<Asked> {
  const argv = [
    ...args,
    "--non-interactive",
    ...(stack === undefined ? [] : ["--stack", stack]),
  ];
  return new Promise((resolve) =>
    execFile(
      "pulumi",
      argv,
      {
        cwd,
        env: { ...process.env, ...env },
        maxBuffer: 256 * 1024 * 1024,
        timeout: timeoutSeconds * 1000,
      },
      (error, text, stderr) =>
        resolve({
          text,
          ...(error ? { problem: stderr.trim() || whyNot(error, cwd) } : {}),
        }),
    ),
  );
}

/** Of a folder that is not there, Node says the same as of a program. */
function whyNot({ code, message }: ExecFileException, cwd = "."): string {
  if (code !== "ENOENT") return message.split("\n")[0]!;
  return existsSync(cwd)
    ? `there is no program "pulumi" in the PATH`
    : `there is no folder ${cwd}`;
}

/**
 * A value of the stack's configuration as the program reads it: what was set as one text, and what was set part by part. Undefined
 * where it is not JSON.
 *
 * @param text what `pulumi config get --json` prints
 */
export function configuredIn(text: string): unknown {
  try {
    return JSON.parse(configuredText(text));
  } catch {
    return undefined;
  }
}

/** The same of a value that is a text. */
export function configuredText(text: string): string {
  return (JSON.parse(text) as { value: string }).value;
}
