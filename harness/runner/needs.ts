/** Which test files this machine cannot run, and why. */
import { existsSync, readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { basename, dirname, join } from "node:path";
import { labObstacles } from "../../lab";
import { findInPath } from "../pulumiCli/command";
import { isUnitTest, type Selection } from "./select";

/** The facts about a machine that decide what it can run. */
export interface TestMachine {
  readonly platform: string;
  readonly has: (program: string) => boolean;
  /** Whether the run may install Debian packages. */
  readonly canInstall: boolean;
  /** The shell of the account that runs the tests, if the system knows that account. */
  readonly loginShell: string | undefined;
  readonly labObstacles: () => readonly string[];
}

function findLoginShell(): string | undefined {
  try {
    // An empty field in /etc/passwd stands for this shell.
    return userInfo().shell || "/bin/sh";
  } catch {
    return undefined;
  }
}

export function thisMachine(): TestMachine {
  // An ordinary user's PATH lacks the folder of sshd.
  const has = (program: string): boolean => findInPath(program, `${process.env.PATH}:/usr/sbin`) !== undefined;
  const canInstall = process.getuid?.() === 0 && has("apt-get");
  return { platform: process.platform, has, canInstall, loginShell: findLoginShell(), labObstacles };
}

export const hasOpenSsh = ({ has }: TestMachine): boolean => ["sshd", "ssh", "ssh-keygen"].every(has);

/** Returns why a test cannot log in to its own sshd, which it does with the account that runs it. */
export function loginObstacle({ loginShell }: TestMachine): string | undefined {
  if (loginShell !== undefined && !["nologin", "false", "true"].includes(basename(loginShell))) return undefined;
  return `a login to sshd needs an account with a login shell, and this one has ${loginShell ?? "none"}`;
}

/** Whether a file imports a helper, directly or through other files of `tests/`. */
function imports(repo: string, file: string, helper: string): boolean {
  const reached = new Set([file]);
  for (const one of reached)
    for (const [, path] of readFileSync(join(repo, one), "utf8").matchAll(/from "(\.[^"]+)"/g)) {
      const imported = `${join(dirname(one), path!)}.ts`;
      if (imported.startsWith("tests/") && existsSync(join(repo, imported))) reached.add(imported);
    }
  return reached.has(helper);
}

/** Every test gets its keys from this helper, including the host key of an sshd. */
export const usesOpenSsh = (repo: string, file: string): boolean => imports(repo, file, "tests/ssh/keys.ts");

/** Returns the reason for each selected file that cannot run. A unit test runs everywhere. */
export function findSkips(repo: string, { fast, cluster }: Selection, machine: TestMachine): Map<string, string> {
  const systemReason = (file: string): string | undefined => {
    if (machine.platform !== "linux") return "the system tests need Linux";
    if (!machine.has("python3")) return "the system tests need python3 on the PATH";
    if (!hasOpenSsh(machine) && !machine.canInstall && usesOpenSsh(repo, file))
      return "they need OpenSSH's server and client";
    const obstacle = loginObstacle(machine);
    return obstacle !== undefined && imports(repo, file, "tests/ssh/sshd.ts") ? obstacle : undefined;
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
