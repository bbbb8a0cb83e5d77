/** Runs the programs of the OpenSSH client. */
import { execFile } from "node:child_process";
import { UsageError } from "../usage";

const timeoutSeconds = 30;

export interface OpenSshResult {
  readonly stdout: string;
  /** Why the program failed, if it did. */
  readonly problem?: string;
}

/**
 * Runs an OpenSSH program locally. A failure or a timeout is returned as `problem`.
 *
 * @throws WrongUsage if the program is not installed
 */
export function runOpenSsh(
  program: "ssh" | "ssh-add",
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<OpenSshResult> {
  const options = { env: { ...process.env, ...env }, timeout: timeoutSeconds * 1000 };
  return new Promise((resolve, reject) =>
    execFile(program, args, options, (error, stdout, stderr) => {
      if (!error) return resolve({ stdout });
      if (error.code === "ENOENT")
        return reject(
          new UsageError(`--ssh-config needs the OpenSSH client, but there is no "${program}" on the PATH`),
        );
      const problem = error.killed
        ? `it did not finish within ${timeoutSeconds} s`
        : stderr.replaceAll("\r", "").trim() || error.message;
      resolve({ stdout, problem });
    }),
  );
}
