/** The part "size": how the CPU time of the commands grows with the number of primitives. It needs no lab. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Benchmark } from "../measure";

export const sizeCommands = ["lint", "status", "graph", "adopt"] as const;

/** The numbers of primitives that are compared. */
export const [smallSize, largeSize] = [300, 3000];

export const sizeFigure = (command: string, size: number): string => `${command} of ${size} primitives, CPU time`;

/** Each command runs in a process of its own, so that none pays for the memory that another one has left. */
export function sizeBenchmarks(): Benchmark[] {
  return sizeCommands.map((command) => ({
    name: command,
    async run() {
      const { stdout } = await promisify(execFile)(
        process.execPath,
        ["--import", "tsx", join(__dirname, "child.ts"), command],
        { cwd: __dirname },
      );
      return JSON.parse(stdout) as Record<string, number>;
    },
  }));
}
