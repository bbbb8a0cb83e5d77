/** Python 3.6, the version of RHEL 8, for the tests of what runs on the nodes. */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { command, findInPath, tail } from "../cli/command";
import { cacheRoot } from "../cli/places";

/** pcs depends on lxml, so the nodes have it. */
const packages = ["python=3.6.15", "lxml=4.6.3"];

const folder = (): string =>
  join(cacheRoot(), "python", packages.join("-").replaceAll("=", "-"));

/** A conda environment cannot be moved into place, so this file tells a whole one from an interrupted one. */
const marker = (): string => join(folder(), "complete");

/** Why Python 3.6 cannot be had on this machine; undefined where it can. */
export function python36Obstacle(): string | undefined {
  return existsSync(marker()) || findInPath("micromamba") !== undefined
    ? undefined
    : "Python 3.6 comes from conda-forge, and micromamba is not on the PATH. Install micromamba and run the tests again.";
}

/** Returns the path of the interpreter. The first call installs it into the cache. */
export async function ensurePython36(
  log: (line: string) => void,
): Promise<string> {
  if (!existsSync(marker())) {
    const obstacle = python36Obstacle();
    if (obstacle !== undefined) throw new Error(obstacle);
    const { withLock } = await import("../start/lock.mjs");
    await withLock(
      `${folder()}.lock`,
      (pid) => log(`waiting for process ${pid}, which installs Python 3.6`),
      async () => {
        if (!existsSync(marker())) await install(log);
      },
    );
  }
  return join(folder(), "bin/python3.6");
}

async function install(log: (line: string) => void): Promise<void> {
  log("installing Python 3.6 from conda-forge, once");
  rmSync(folder(), { recursive: true, force: true });
  const { code, stderr } = await command(
    "micromamba",
    [
      ...["create", "--yes", "--quiet", "--prefix", folder()],
      ...["--root-prefix", join(cacheRoot(), "python", "micromamba")],
      ...["--override-channels", "--channel", "conda-forge", ...packages],
    ],
    { timeout: 10 * 60_000 },
  );
  if (code !== 0)
    throw new Error(
      `micromamba could not install Python 3.6 from conda-forge:\n${tail(stderr)}`,
    );
  writeFileSync(marker(), "");
}
