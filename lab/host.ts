/** Checks the requirements of the host, and installs the missing Debian packages. */

import { accessSync, constants, existsSync, readFileSync, statfsSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { run } from "./command";
import { hierarchies } from "./cgroups";
import { withLock } from "./lock";
import { stateRoot } from "./paths";
import { withProgress } from "./progress";

/** The programs that the lab runs, and the Debian package that brings each. */
const tools = {
  "systemd-nspawn": "systemd-container",
  mmdebstrap: "mmdebstrap",
  ip: "iproute2",
  nsenter: "util-linux",
  unshare: "util-linux",
  mount: "mount",
  umount: "mount",
  ssh: "openssh-client",
  "ssh-keygen": "openssh-client",
} as const;

/** The additional programs that virtual machines need. */
export const virtualTools = { mke2fs: "e2fsprogs" } as const;

type Tools = Readonly<Record<string, string>>;

/** The timeout of each apt-get command, including the wait for its lock. */
const aptMs = 15 * 60_000;

const archiveKeys = "/usr/share/keyrings/debian-archive-keyring.gpg";
const overlayMagic = 0x794c7630;

/** The facts about the host that the checks need. Tests pass a fake. */
export interface Machine {
  platform: string;
  uid: number;
  has(program: string): boolean;
  exists(path: string): boolean;
  filesystems(): string;
  unifiedCgroups(): boolean;
  isPrivileged(): boolean;
  stateOnOverlay(): boolean;
}

function findProgram(program: string): boolean {
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return folders.some((folder) => {
    try {
      accessSync(join(folder, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

function nearestExisting(path: string): string {
  return existsSync(path) ? path : nearestExisting(dirname(path));
}

const thisMachine: Machine = {
  platform: process.platform,
  uid: process.getuid?.() ?? -1,
  has: findProgram,
  exists: existsSync,
  filesystems: () => readText("/proc/filesystems"),
  unifiedCgroups: () => hierarchies().some((hierarchy) => hierarchy.unified),
  isPrivileged: () => hasAdminRights(readText("/proc/self/status")),
  stateOnOverlay: () => statfsSync(nearestExisting(stateRoot())).type === overlayMagic,
};

/** Whether the text of /proc/PID/status shows CAP_SYS_ADMIN. */
export function hasAdminRights(status: string): boolean {
  const [, rights = "0"] = /^CapEff:\s*(\w+)/m.exec(status) ?? [];
  return ((BigInt(`0x${rights}`) >> 21n) & 1n) === 1n;
}

/** Returns the requirements that the host does not meet. A program that apt can install does not count. */
export function labObstacles(machine: Machine = thisMachine): string[] {
  if (machine.platform !== "linux") {
    return [`it needs Linux, and this is ${machine.platform}`];
  }
  const obstacles: string[] = [];
  if (machine.uid !== 0) {
    obstacles.push("it needs root, for containers and network namespaces (run it with sudo)");
  }
  if (machine.uid === 0 && !machine.isPrivileged()) {
    obstacles.push("it needs CAP_SYS_ADMIN: start this container privileged, or use a virtual machine");
  }
  const lacking = Object.keys(tools).filter((tool) => !machine.has(tool));
  if (lacking.length > 0 && !machine.has("apt-get")) {
    obstacles.push(`it needs ${lacking.join(", ")}, and there is no apt-get to install them with`);
  }
  if (!/\boverlay$/m.test(machine.filesystems()) && !machine.has("modprobe")) {
    obstacles.push("it needs overlayfs, which this kernel does not have");
  }
  if (!machine.exists("/proc/self/ns/net")) {
    obstacles.push("it needs network namespaces, which this kernel does not have");
  }
  if (!machine.unifiedCgroups()) {
    obstacles.push("it needs a cgroup v2 hierarchy below /sys/fs/cgroup");
  }
  if (machine.stateOnOverlay()) {
    obstacles.push(
      `it needs a folder outside overlayfs for its nodes: set PACEMAKER_LAB_STATE (they are below ${stateRoot()} now)`,
    );
  }
  return obstacles;
}

export function obstaclesMessage(obstacles: readonly string[]): string {
  return ["The lab cannot run on this machine:", ...obstacles.map((obstacle) => `  - ${obstacle}`)].join("\n");
}

export class ObstaclesError extends Error {
  constructor(readonly obstacles: readonly string[]) {
    super(obstaclesMessage(obstacles));
  }
}

/** Installs the missing Debian packages, and logs their names. */
export async function installTools(log: (line: string) => void, signal?: AbortSignal, more: Tools = {}): Promise<void> {
  if (missingPackages(more).length > 0) {
    // Labs that start together need the same packages, and one apt-get may delete the downloads of another.
    await withLock("_packages", () => installPackages(more, log, signal), { log, timeoutMs: 2 * aptMs, signal });
  }
  if (!/\boverlay$/m.test(readText("/proc/filesystems"))) {
    await run(["modprobe", "overlay"], { signal });
  }
}

function missingPackages(more: Tools): string[] {
  const packages = Object.entries({ ...tools, ...more })
    .filter(([tool]) => !findProgram(tool))
    .map(([, name]): string => name);
  if (!existsSync(archiveKeys)) packages.push("debian-archive-keyring");
  return [...new Set(packages)];
}

async function installPackages(more: Tools, log: (line: string) => void, signal?: AbortSignal): Promise<void> {
  const packages = missingPackages(more);
  if (packages.length === 0) return;
  log(`installing ${packages.join(", ")}`);
  await aptInstall(packages, log, signal);
}

export async function aptInstall(
  packages: readonly string[],
  log: (line: string) => void,
  signal?: AbortSignal,
): Promise<void> {
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive", LC_ALL: "C.UTF-8" };
  // Another installation, such as an automatic upgrade, may hold the lock.
  const aptGet = ["apt-get", "-o", "DPkg::Lock::Timeout=300"];
  const install = ["install", "-y", "--no-install-recommends", ...packages];
  const perform = (argv: readonly string[]) =>
    withProgress(`apt-get ${argv[0]}`, log, (onLine) =>
      untilUnlocked(() => run([...aptGet, ...argv], { env, signal, timeoutMs: aptMs, onLine }), signal),
    );
  try {
    await perform(["update"]);
  } catch (error) {
    signal?.throwIfAborted();
    // One unreachable source fails the update, but the other sources may have the packages.
    log(`continuing after an error: ${(error as Error).message}`);
  }
  await perform(install);
}

/** Retries while the package lists are locked, such as by the daily update. apt-get does not wait for that lock. */
export async function untilUnlocked<Result>(
  work: () => Promise<Result>,
  signal?: AbortSignal,
  { longestMs = 300_000, pauseMs = 2_000 } = {},
): Promise<Result> {
  const end = Date.now() + longestMs;
  for (;;)
    try {
      return await work();
    } catch (error) {
      const isLocked = /Could not get lock/.test(String(error));
      if (!isLocked || signal?.aborted === true || Date.now() > end) throw error;
      await sleep(pauseMs);
    }
}

function readText(path: string): string {
  return readFileSync(path, "utf8");
}
