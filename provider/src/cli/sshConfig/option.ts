/**
 * Parses the option `--ssh-config [FILE]`. It needs special handling, because Node's `parseArgs` does not support
 * optional values.
 */
import { statSync } from "node:fs";
import { devNull } from "node:os";
import { resolve } from "node:path";
import { UsageError } from "../usage";

export const sshConfigOption = { "ssh-config": { type: "string" } } as const;

/** The option's value if no FILE is given. A real argument cannot contain a NUL character. */
const noFilePlaceholder = "\0";

/**
 * Adds a placeholder value to each `--ssh-config` that is not followed by a FILE. The arguments keep their positions.
 */
export function addSshConfigPlaceholder(args: readonly string[], isFile: (nextArg: string) => boolean): string[] {
  const endOfOptions = args.includes("--") ? args.indexOf("--") : args.length;
  return args.map((arg, index) => {
    if (arg !== "--ssh-config" || index > endOfOptions) return arg;
    const next = args[index + 1];
    const hasFile = next !== undefined && !next.startsWith("-") && isFile(next);
    return hasFile ? arg : `${arg}=${noFilePlaceholder}`;
  });
}

/**
 * Whether an argument is a FILE rather than a resource id or a host name, which are never empty and never contain a
 * slash.
 */
export const looksLikeFile = (arg: string): boolean => arg === "" || arg.includes("/") || isRegularFile(arg);

/**
 * Returns the absolute path of the option's FILE, or undefined if ssh should read its default configuration files.
 *
 * @throws WrongUsage if FILE is neither a regular file nor the null device
 */
export function sshConfigFile(value: string): string | undefined {
  if (value === noFilePlaceholder) return undefined;
  // ssh would read a directory as an empty configuration, and a pipe could be read only for the first host.
  if (value !== devNull && !isRegularFile(value)) throw new UsageError(`--ssh-config: there is no file "${value}"`);
  return resolve(value);
}

function isRegularFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
