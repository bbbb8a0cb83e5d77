/** Gives ssh a configuration that it can read. It reads neither a byte order mark, nor UTF-16, nor CR as a line end. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { dirname, join } from "node:path";
import { decodeText, withUnixLineEnds } from "../../common/textEncoding";
import { UsageError } from "../usage";
import { findIncludedFiles, replaceIncludes } from "./includes";

/** The files that ssh reads without `-F`. Relative paths in their `Include` lines start in their folders. */
export interface DefaultConfigFiles {
  readonly user: string;
  readonly system: string;
}

export interface ReadableConfig {
  /** The value for `-F`, or undefined if ssh can read its default files. */
  readonly file: string | undefined;
  /** Replaces the paths of copies in a message of ssh by those of the user's files. Line numbers are the same in both. */
  readonly withOriginalPaths: (message: string) => string;
}

interface ConfigFile {
  readonly text: string;
  readonly needsCopy: boolean;
  readonly includeFolder: string;
}

/** Like ssh, this takes the home directory from the user database, not from HOME. */
const defaultConfigFiles = (): DefaultConfigFiles => ({
  user: join(userInfo().homedir, ".ssh", "config"),
  system: join(process.platform === "win32" ? (process.env.ProgramData ?? "") : "/etc", "ssh", "ssh_config"),
});

/**
 * Calls `work` with the configuration as it is, if ssh can read it and all files that it includes. Otherwise `work` gets
 * temporary copies in UTF-8, which include each other.
 *
 * @param file the configuration file, or undefined for the default files
 * @throws UsageError if a file cannot be decoded
 */
export async function withReadableConfig<Result>(
  file: string | undefined,
  work: (config: ReadableConfig) => Promise<Result>,
  defaults: DefaultConfigFiles = defaultConfigFiles(),
): Promise<Result> {
  const files = new Map<string, ConfigFile>();
  if (file !== undefined) collect(files, file, dirname(defaults.user));
  else {
    if (isTrustedBySsh(defaults.user)) collect(files, defaults.user, dirname(defaults.user));
    collect(files, defaults.system, dirname(defaults.system));
  }
  if (![...files.values()].some(({ needsCopy }) => needsCopy)) return work({ file, withOriginalPaths: (text) => text });

  const folder = mkdtempSync(join(tmpdir(), "pulumi-pacemaker-ssh-"));
  try {
    const copies = new Map([...files.keys()].map((path, index) => [path, join(folder, `${index}.conf`)]));
    const copyOf = (path: string): string => copies.get(path) ?? path;
    const write = (path: string, text: string, includeFolder: string): void =>
      writeFileSync(path, replaceIncludes(text, includeFolder, copyOf), { mode: 0o600 });
    for (const [path, { text, includeFolder }] of files) write(copyOf(path), text, includeFolder);
    // With -F, ssh reads no default file, so one more file includes both.
    const both = join(folder, "defaults.conf");
    write(both, [defaults.user, defaults.system].map((path) => `Include ${JSON.stringify(path)}\n`).join(""), folder);
    return await work({
      file: file === undefined ? both : copyOf(file),
      withOriginalPaths: (message) => [...copies].reduce((text, [path, copy]) => text.split(copy).join(path), message),
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Adds a file and those that it includes. A file that cannot be opened is left for ssh to skip or to report. */
function collect(files: Map<string, ConfigFile>, path: string, includeFolder: string): void {
  if (files.has(path)) return;
  let bytes: Buffer;
  try {
    if (!statSync(path).isFile()) return;
    bytes = readFileSync(path);
  } catch {
    return;
  }
  const decoded = decodeText(bytes);
  // ssh does read a file in a code page such as Windows-1252.
  if (decoded.problem !== undefined && bytes.includes(0))
    throw new UsageError(`--ssh-config: ${path} ${decoded.problem}`);
  const text = withUnixLineEnds(decoded.text);
  files.set(path, { text, includeFolder, needsCopy: text !== bytes.toString().replaceAll("\r\n", "\n") });
  for (const included of findIncludedFiles(text, includeFolder).filter(isTrustedBySsh))
    collect(files, included, includeFolder);
}

/** ssh refuses to include a file that another user can change. A copy would hide that from it. */
function isTrustedBySsh(path: string): boolean {
  try {
    const { uid, mode } = statSync(path);
    return process.getuid === undefined || ([0, process.getuid()].includes(uid) && (mode & 0o022) === 0);
  } catch {
    return false;
  }
}
