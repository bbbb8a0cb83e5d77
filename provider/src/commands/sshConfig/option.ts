/** `--ssh-config [FILE]` on the command line. `parseArgs` has no options with an optional value. */
import { statSync } from "node:fs";
import { devNull } from "node:os";
import { resolve } from "node:path";
import { WrongUsage } from "../usage";

export const sshConfigOption = { "ssh-config": { type: "string" } } as const;

/** The option's value when no FILE is given. No argument of a process can contain this character. */
const noFile = "\0";

/** Gives a value to each `--ssh-config` that is not followed by its FILE. The words keep their positions. */
export function bindSshConfig(
  args: readonly string[],
  isFile: (nextWord: string) => boolean,
): string[] {
  const end = args.includes("--") ? args.indexOf("--") : args.length;
  return args.map((word, index) => {
    if (word !== "--ssh-config" || index > end) return word;
    const next = args[index + 1];
    const hasFile = next !== undefined && !next.startsWith("-") && isFile(next);
    return hasFile ? word : `${word}=${noFile}`;
  });
}

/** Tells a FILE from a resource id or a host name. Neither of these is empty or contains a slash. */
export const looksLikeFile = (word: string): boolean =>
  word === "" || word.includes("/") || isRegularFile(word);

/**
 * @returns the absolute path of FILE, or undefined if ssh is to read its default files
 * @throws WrongUsage if FILE is not a file
 */
export function sshConfigFile(value: string): string | undefined {
  if (value === noFile) return undefined;
  // ssh reads a folder as an empty configuration, and a pipe could be read for the first host only.
  if (value !== devNull && !isRegularFile(value))
    throw new WrongUsage(`--ssh-config: there is no file "${value}"`);
  return resolve(value);
}

function isRegularFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
