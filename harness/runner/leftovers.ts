/** Finds the processes that a test file has left behind, by a variable that they inherit from it. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

/** The value of PACEMAKER_TEST_OWNER in the process of a test file. */
export const ownerOf = (runner: number, file: string): string => `${runner}:${resolve(file)}`;

/** A process may still be on its way out when its file ends, for example after the end of its input. */
const GRACE_MS = 10_000;

interface Leftover {
  readonly pid: number;
  readonly command: string;
}

function processesOf(owner: string): Leftover[] {
  const pids = existsSync("/proc") ? readdirSync("/proc").filter((name) => /^\d+$/.test(name)) : [];
  return pids.flatMap((pid) => {
    const read = (name: string): string[] => readFileSync(`/proc/${pid}/${name}`, "utf8").split("\0");
    try {
      if (!read("environ").includes(`PACEMAKER_TEST_OWNER=${owner}`)) return [];
      return [{ pid: Number(pid), command: read("cmdline").join(" ").trim() }];
    } catch {
      return []; // It has ended since, or belongs to another user.
    }
  });
}

/** Kills what a finished file of this run has left running, and returns the command lines. */
export async function endLeftovers(file: string): Promise<string[]> {
  const owner = ownerOf(process.pid, file);
  const deadline = performance.now() + GRACE_MS;
  while (processesOf(owner).length > 0 && performance.now() < deadline) await sleep(100);
  return processesOf(owner).flatMap(({ pid, command }) => {
    try {
      process.kill(pid, "SIGKILL");
      return [command];
    } catch {
      return []; // It has ended since.
    }
  });
}
