/** Runs a Python script of this folder at the client's address, outside of the nodes. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { basePath, inNamespace, type Lab } from "../../../lab";

export interface Script {
  readonly stdin: NonNullable<ChildProcess["stdin"]>;
  /** What it has printed so far. */
  readonly lines: readonly string[];
  /** Closes its stdin, and waits until it has ended. */
  stop(): Promise<void>;
}

export function startScript(lab: Lab, file: string, args: readonly string[]): Script {
  const script = readFileSync(join(__dirname, file), "utf8");
  const python = ["chroot", basePath(lab.suite), "/usr/bin/python3", "-IBc", script, ...args];
  const [program = "", ...argv] = inNamespace(lab.namespace, python);
  const child = spawn(program, argv, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  child.stdin.on("error", () => undefined);
  const lines: string[] = [];
  createInterface(child.stdout).on("line", (line) => lines.push(line));
  return {
    stdin: child.stdin,
    lines,
    async stop() {
      child.stdin.end();
      await closed;
    },
  };
}
