/** Python 3.6, the version of RHEL 8, for the tests of what runs on the nodes. */
import { join } from "node:path";
import { condaObstacle, ensureConda, isInstalled, type CondaEnvironment } from "./conda";

const python36: CondaEnvironment = {
  name: "Python 3.6",
  // pcs depends on lxml, so the nodes have it.
  packages: ["python=3.6.15", "lxml=4.6.3", "pytest=6.2.5"],
};

/** Why Python 3.6 cannot be had on this machine; undefined where it can. */
export function python36Obstacle(): string | undefined {
  return condaObstacle(python36);
}

export const willInstallPython36 = (): boolean => !isInstalled(python36) && python36Obstacle() === undefined;

/** Returns the path of the interpreter. The first call installs it into the cache. */
export async function ensurePython36(log: (line: string) => void): Promise<string> {
  return join(await ensureConda(python36, log), "python3.6");
}
