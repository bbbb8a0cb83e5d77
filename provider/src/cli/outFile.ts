/** Writes the file of `adopt --out`. It is written completely or not at all, and is replaced only with `--force`. */
import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join, sep } from "node:path";
import { UsageError } from "./usage";

/** Checks the output path before any work is done. Throws a UsageError if `writeOutFile` is certain to fail. */
export function checkOutFile(file: string, force: boolean): void {
  if (file === "") throw new UsageError("--out needs the name of a file");
  withUsageError(file, () => {
    const stats = fs.statSync(file, { throwIfNoEntry: false });
    if (stats?.isDirectory() || file.endsWith(sep))
      throw new UsageError(`--out ${file} is a folder: name a file, such as ${join(file, "index.ts")}`);
    if (stats && !stats.isFile()) throw new UsageError(`--out ${file} is not a regular file`);
    if (!force && fs.lstatSync(file, { throwIfNoEntry: false })) throw alreadyExistsError(file);
    const folder = dirname(resolveTarget(file));
    if (!fs.existsSync(folder)) throw new UsageError(`--out ${file}: there is no folder ${folder}`);
    fs.accessSync(folder, fs.constants.W_OK);
  });
}

/**
 * Writes the file through a temporary file. Throws a UsageError if that fails, or if the file exists and `force` is
 * false.
 */
export function writeOutFile(file: string, text: string, force: boolean): void {
  withUsageError(file, () => {
    const target = force ? resolveTarget(file) : file;
    const temporary = join(dirname(target), `.adopt-${randomUUID()}.tmp`);
    try {
      const descriptor = fs.openSync(temporary, "wx");
      try {
        const replaced = fs.statSync(target, { throwIfNoEntry: false });
        if (replaced) fs.fchmodSync(descriptor, replaced.mode);
        fs.writeFileSync(descriptor, text);
        fs.fsyncSync(descriptor);
      } finally {
        fs.closeSync(descriptor);
      }
      if (force) fs.renameSync(temporary, target);
      else createExclusively(temporary, target);
    } finally {
      fs.rmSync(temporary, { force: true });
    }
  });
}

/**
 * Creates the target from the temporary file, and fails if the target exists. It uses a hard link because a rename
 * would overwrite it.
 */
function createExclusively(temporary: string, target: string): void {
  try {
    fs.linkSync(temporary, target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") throw error;
    // Some file systems, such as the shared folders of virtual machines, have no hard links.
    fs.copyFileSync(temporary, target, fs.constants.COPYFILE_EXCL);
  }
}

/** Resolves symbolic links, so that the link is kept and the file that it points to is replaced. */
const resolveTarget = (file: string): string => (fs.existsSync(file) ? fs.realpathSync(file) : file);

const alreadyExistsError = (file: string): UsageError =>
  new UsageError(`--out ${file} already exists: name another file, or add --force to replace it`);

function withUsageError(file: string, work: () => void): void {
  try {
    work();
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "EEXIST") throw alreadyExistsError(file);
    throw new UsageError(`--out ${file} cannot be written: ${message}`);
  }
}
