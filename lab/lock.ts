/** Named locks in the state folder, so that only one command at a time changes a lab or a shared cache. */

import { join } from "node:path";

import { stateRoot } from "./paths";

export interface LockOptions {
  /** Receives a line that names the owner, if the lock is not free. */
  log?: (line: string) => void;
  timeoutMs?: number;
  signal?: AbortSignal;
}

/** The release function of each lock that this process holds. */
const held = new Set<() => void>();

/** Releases all locks of this process, which is about to exit. They would block the `lab down` that it runs first. */
export function releaseLocks(): void {
  for (const release of held) release();
  held.clear();
}

/** @param name a lab's name, or a name that starts with "_" for something that all labs share */
export async function withLock<T>(
  name: string,
  work: () => Promise<T>,
  { log, timeoutMs = 300_000, signal }: LockOptions = {},
): Promise<T> {
  const dir = join(stateRoot(), `.lock-${name}`);
  // This file is CommonJS, so it cannot import an ES module statically.
  const { acquireLock } = await import("./processLock.mjs");
  const onWait = (pid: string): void => log?.(`... process ${pid} holds ${dir}`);
  const release = await acquireLock(dir, { onWait, timeoutMs, signal });
  held.add(release);
  try {
    return await work();
  } finally {
    if (held.delete(release)) release();
  }
}
