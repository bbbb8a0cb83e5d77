/** Which test files this machine cannot run, and why. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { labObstacles } from "../../lab";
import { findInPath } from "../pulumiCli/command";
import { isUnitTest, type Selection } from "./select";

/** The facts about a machine that decide what it can run. */
export interface TestMachine {
  readonly platform: string;
  readonly has: (program: string) => boolean;
  /** Whether the run may install Debian packages. */
  readonly canInstall: boolean;
  readonly labObstacles: () => readonly string[];
}

export function thisMachine(): TestMachine {
  // An ordinary user's PATH lacks the folder of sshd.
  const has = (program: string): boolean => findInPath(program, `${process.env.PATH}:/usr/sbin`) !== undefined;
  return { platform: process.platform, has, canInstall: process.getuid?.() === 0 && has("apt-get"), labObstacles };
}

export const hasOpenSsh = ({ has }: TestMachine): boolean => ["sshd", "ssh", "ssh-keygen"].every(has);

/** The helper through which every test gets its keys, including the host key of an sshd. */
const keyHelper = "tests/ssh/keys.ts";

/** Whether a file imports `keyHelper`, directly or through other files of `tests/`. */
export function usesOpenSsh(repo: string, file: string): boolean {
  const reached = new Set([file]);
  for (const one of reached)
    for (const [, path] of readFileSync(join(repo, one), "utf8").matchAll(/from "(\.[^"]+)"/g)) {
      const imported = `${join(dirname(one), path!)}.ts`;
      if (imported.startsWith("tests/") && existsSync(join(repo, imported))) reached.add(imported);
    }
  return reached.has(keyHelper);
}

/** Returns the reason for each selected file that cannot run. A unit test runs everywhere. */
export function findSkips(repo: string, { fast, cluster }: Selection, machine: TestMachine): Map<string, string> {
  const systemReason = (file: string): string | undefined => {
    if (machine.platform !== "linux") return "the system tests need Linux";
    if (!machine.has("python3")) return "the system tests need python3 on the PATH";
    if (!hasOpenSsh(machine) && !machine.canInstall && usesOpenSsh(repo, file))
      return "they need OpenSSH's server and client";
    return undefined;
  };
  const obstacles = cluster.length > 0 ? machine.labObstacles() : [];
  const skips = new Map<string, string>();
  for (const file of fast.filter((one) => !isUnitTest(one))) {
    const reason = systemReason(file);
    if (reason !== undefined) skips.set(file, reason);
  }
  if (obstacles.length > 0) for (const file of cluster) skips.set(file, `the lab cannot run: ${obstacles.join("; ")}`);
  return skips;
}
