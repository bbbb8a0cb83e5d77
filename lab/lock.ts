/** One command at a time changes a lab, or what all labs share. A lock whose owner has died does not count. */

import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { stateRoot } from "./paths";
import { waitUntil } from "./wait";

/** A process id is used again; with its start time it names one process. */
function identify(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    const start = stat.slice(stat.lastIndexOf(")")).split(" ")[20];
    return `${pid} ${start}`;
  } catch {
    return undefined;
  }
}

export interface LockOptions {
  /** Told who has it, where there is something to wait for. */
  log?: (line: string) => void;
  timeoutMs?: number;
  signal?: AbortSignal;
}

const held = new Set<string>();

/**
 * For a process that ends, and first waits for a command that takes the labs away: what it was at itself does not go on, and its locks
 * would keep that command waiting.
 */
export function releaseLocks(): void {
  for (const file of held) rmSync(file, { force: true });
  // From now on, they may be others'.
  held.clear();
}

/** @param what a lab's name, or a word that begins with "_" for what all labs share */
export async function withLock<T>(
  what: string,
  work: () => Promise<T>,
  { log, timeoutMs = 300_000, signal }: LockOptions = {},
): Promise<T> {
  const file = join(stateRoot(), `.${what}.lock`);
  const self = identify(process.pid) ?? String(process.pid);
  await waitUntil(
    `another command on ${what.startsWith("_") ? what.slice(1) : `lab ${what}`} to end`,
    async () => tryLock(file, self),
    { timeoutMs, intervalMs: 100, signal, onMissing: (owner) => log?.(`... ${owner}`) },
  );
  held.add(file);
  try {
    return await work();
  } finally {
    held.delete(file);
    rmSync(file, { force: true });
  }
}

function tryLock(file: string, self: string): string | undefined {
  try {
    // The last lab that goes takes the folder along, also while somebody waits.
    mkdirSync(stateRoot(), { recursive: true, mode: 0o755 });
    writeFileSync(file, self, { flag: "wx" });
    return undefined;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return "it is being released";
    if (code !== "EEXIST") throw error;
  }
  let owner: string;
  let since: number;
  try {
    owner = readFileSync(file, "utf8");
    since = statSync(file).mtimeMs;
  } catch {
    return "it is being released";
  }
  const pid = Number(owner.split(" ")[0]);
  // An empty one was made a moment ago, or on a full disk.
  const isDead = owner === "" ? Date.now() - since > 10_000 : identify(pid) !== owner;
  if (isDead) rmSync(file, { force: true });
  return `process ${pid} holds ${file}`;
}
