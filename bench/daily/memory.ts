/** The peak memory of a command and its descendants, by samples of their proportional set size (PSS). */
import { readdirSync, readFileSync } from "node:fs";

const intervalMs = 100;

/** In MB. */
export interface Memory {
  readonly largest: number;
  readonly sum: number;
}

/** Returns the PSS in MB of a process and of each descendant. */
function sampleTree(pid: number): number[] {
  try {
    const children = readdirSync(`/proc/${pid}/task`).flatMap(
      (thread) => readProc(`${pid}/task/${thread}/children`).match(/\d+/g) ?? [],
    );
    const kibibytes = Number(/^Pss: +(\d+)/m.exec(readProc(`${pid}/smaps_rollup`))?.[1] ?? 0);
    return [(kibibytes * 1024) / 1e6, ...children.map(Number).flatMap(sampleTree)];
  } catch {
    return []; // The process has ended.
  }
}

function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, "utf8");
  } catch {
    return ""; // The process or the thread has ended.
  }
}

/** The sum is that of one moment, so processes that run one after the other do not add up. */
export function peakOf(samples: readonly (readonly number[])[]): Memory {
  return {
    largest: Math.round(Math.max(0, ...samples.flat())),
    sum: Math.round(Math.max(0, ...samples.map((sample) => sample.reduce((sum, one) => sum + one, 0)))),
  };
}

/** @param work calls `onStart` with the process that is to be watched */
export async function watchingMemory<Result>(
  work: (onStart: (pid: number) => void) => Promise<Result>,
): Promise<Result & { readonly memory: Memory }> {
  const samples: number[][] = [];
  let timer: NodeJS.Timeout | undefined;
  try {
    const result = await work((pid) => (timer = setInterval(() => samples.push(sampleTree(pid)), intervalMs)));
    return { ...result, memory: peakOf(samples) };
  } finally {
    clearInterval(timer);
  }
}
