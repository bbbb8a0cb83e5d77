/** Installs pinned packages from conda-forge into the project's cache. */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { command, findInPath, tail } from "../pulumiCli/command";
import { cacheRoot } from "../places";

export interface CondaEnvironment {
  /** What messages call it. */
  readonly name: string;
  /** Each as NAME=VERSION. */
  readonly packages: readonly string[];
}

const folderOf = ({ packages }: CondaEnvironment): string =>
  join(cacheRoot(), "python", packages.join("-").replaceAll("=", "-"));

/** A conda environment cannot be moved into place, so this file tells a whole one from an interrupted one. */
const markerOf = (environment: CondaEnvironment): string => join(folderOf(environment), "complete");

export const isInstalled = (environment: CondaEnvironment): boolean => existsSync(markerOf(environment));

/** Why the environment cannot be had on this machine; undefined where it can. */
export function condaObstacle(environment: CondaEnvironment): string | undefined {
  return isInstalled(environment) || findInPath("micromamba") !== undefined
    ? undefined
    : `${environment.name} comes from conda-forge, and micromamba is not on the PATH. Install micromamba and run this again.`;
}

/** Returns the folder of the environment's programs. The first call installs it. */
export async function ensureConda(environment: CondaEnvironment, log: (line: string) => void): Promise<string> {
  const folder = folderOf(environment);
  if (!isInstalled(environment)) {
    const obstacle = condaObstacle(environment);
    if (obstacle !== undefined) throw new Error(obstacle);
    const { withLock } = await import("../../lab/processLock.mjs");
    await withLock(
      `${folder}.lock`,
      (pid) => log(`waiting for process ${pid}, which installs ${environment.name}`),
      async () => {
        if (!isInstalled(environment)) await install(environment, log);
      },
    );
  }
  return join(folder, "bin");
}

async function install(environment: CondaEnvironment, log: (line: string) => void): Promise<void> {
  const { name, packages } = environment;
  const folder = folderOf(environment);
  log(`installing ${name} from conda-forge, once`);
  rmSync(folder, { recursive: true, force: true });
  const { code, stderr } = await command(
    "micromamba",
    [
      "create",
      "--yes",
      "--quiet",
      "--prefix",
      folder,
      "--root-prefix",
      join(cacheRoot(), "python", "micromamba"),
      "--override-channels",
      "--channel",
      "conda-forge",
      ...packages,
    ],
    { timeout: 10 * 60_000 },
  );
  if (code !== 0) throw new Error(`micromamba could not install ${name} from conda-forge:\n${tail(stderr)}`);
  writeFileSync(markerOf(environment), "");
}
