/** Runs the command in a process of its own, from the sources. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

export const commandArgv = [
  process.execPath,
  "--import",
  require.resolve("tsx"),
  join(__dirname, "../../provider/src/cli/main.ts"),
];

export function start(args: readonly string[], nodeOptions: string[] = []) {
  const [node = "", ...rest] = commandArgv;
  const child = spawn(node, [...nodeOptions, ...rest, ...args]);
  let stdout = "";
  let stderr = "";
  child.stdout.setEncoding("utf8").on("data", (text) => (stdout += text));
  child.stderr.setEncoding("utf8").on("data", (text) => (stderr += text));
  const ended = once(child, "close").then(([code, signal]) => ({
    code: code as number | null,
    signal: signal as string | null,
    stdout,
    stderr,
  }));
  return { child, ended };
}
