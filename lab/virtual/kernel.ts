/** The kernel of the virtual machines: User-mode Linux, built from Debian's source in a root with its C library. */

import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";

import { basePath, ensureBase } from "../base";
import { run } from "../command";
import { kernelRecipe } from "../recipes";

/** Its kernel starts processes much faster than those of Debian 12 and 13. */
const preferredRelease = "testing";

/** A package can be missing from testing for weeks. */
const stableRelease = "trixie";

export function kernelFolder(): string {
  const preferred = basePath(preferredRelease, kernelRecipe);
  return existsSync(preferred) ? preferred : basePath(stableRelease, kernelRecipe);
}

/** A cached kernel is kept, because the disks of running labs have its modules. */
export async function ensureKernel(log: (line: string) => void, signal?: AbortSignal): Promise<void> {
  if (existsSync(kernelFolder())) return;
  try {
    await ensureBase(preferredRelease, log, signal, kernelRecipe);
  } catch (error) {
    signal?.throwIfAborted();
    log(`using the kernel of ${stableRelease}, because that of ${preferredRelease} is not available: ${String(error)}`);
    await ensureBase(stableRelease, log, signal, kernelRecipe);
  }
}

export async function installModules(root: string): Promise<void> {
  const source = join(kernelFolder(), "usr/lib/uml/modules");
  const [version = ""] = readdirSync(source);
  const target = join(root, "usr/lib/modules");
  mkdirSync(target, { recursive: true });
  await run(["cp", "--archive", join(source, version), target]);
  await run(["chroot", root, "depmod", version]);
}
