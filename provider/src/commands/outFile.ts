/** The file of `adopt --out`: it is written completely or not at all, and replaced only with `--force`. */
import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join, sep } from "node:path";
import { WrongUsage } from "./usage";

/** @throws WrongUsage if `writeOutFile` would fail for a reason that is known already. */
export function checkOutFile(file: string, force: boolean): void {
  if (file === "") throw new WrongUsage("--out needs the name of a file");
  withUsageError(file, () => {
    const found = fs.statSync(file, { throwIfNoEntry: false });
    if (found?.isDirectory() || file.endsWith(sep))
      throw new WrongUsage(
        `--out ${file} is a folder: name a file, such as ${join(file, "index.ts")}`,
      );
    if (found && !found.isFile())
      throw new WrongUsage(`--out ${file} is not a regular file`);
    if (!force && fs.lstatSync(file, { throwIfNoEntry: false }))
      throw alreadyExists(file);
    const folder = dirname(targetOf(file));
    if (!fs.existsSync(folder))
      throw new WrongUsage(`--out ${file}: there is no folder ${folder}`);
    fs.accessSync(folder, fs.constants.W_OK);
  });
}

/** @throws WrongUsage if the file cannot be written, or exists by now and `force` is false. */
export function writeOutFile(file: string, text: string, force: boolean): void {
  withUsageError(file, () => {
    const target = force ? targetOf(file) : file;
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
      else createFrom(temporary, target);
    } finally {
      fs.rmSync(temporary, { force: true });
    }
  });
}

/** Unlike a rename, a hard link fails if the target exists. */
function createFrom(temporary: string, target: string): void {
  try {
    fs.linkSync(temporary, target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") throw error;
    // Some file systems, such as the shared folders of virtual machines, have no hard links.
    fs.copyFileSync(temporary, target, fs.constants.COPYFILE_EXCL);
  }
}

/** A symbolic link is kept, and the file that it points to is replaced. */
const targetOf = (file: string): string =>
  fs.existsSync(file) ? fs.realpathSync(file) : file;

const alreadyExists = (file: string): WrongUsage =>
  new WrongUsage(
    `--out ${file} exists already: name another file, or add --force to replace it`,
  );

function withUsageError(file: string, work: () => void): void {
  try {
    work();
  } catch (error) {
    if (error instanceof WrongUsage) throw error;
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "EEXIST") throw alreadyExists(file);
    throw new WrongUsage(`--out ${file} cannot be written: ${message}`);
  }
}
