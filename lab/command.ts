/** Runs programs from an argv array, without a shell. */

import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

export interface CommandResult {
  code: number;
  /** Whether the program was killed at its timeout. */
  timedOut: boolean;
  stdout: string;
  stderr: string;
}

export interface CommandOptions {
  stdin?: string;
  timeoutMs?: number;
  signal?: AbortSignal;
  /** The signal that an abort or a timeout sends. Default SIGTERM. */
  killSignal?: NodeJS.Signals;
  env?: NodeJS.ProcessEnv;
  /** Called with each line of stdout and stderr. */
  onLine?: (line: string) => void;
}

/** The command was stopped by a signal, and has not failed. */
export class Interrupted extends Error {
  constructor(readonly by: "SIGINT" | "SIGTERM" | "SIGHUP") {
    super(`Interrupted by ${by}.`);
  }
}

/** Runs a program and returns its result. A nonzero exit code is not an error. */
export function capture(argv: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
  const [program, ...args] = argv;
  return new Promise((resolve, reject) => {
    const child = spawn(program ?? "", args, {
      stdio: ["pipe", "pipe", "pipe"],
      env: options.env ?? process.env,
      signal: options.signal,
      timeout: options.timeoutMs,
      killSignal: options.killSignal ?? "SIGTERM",
    });
    const started = Date.now();
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    child.stdout.on("data", (chunk: Buffer) => stdout.push(chunk));
    child.stderr.on("data", (chunk: Buffer) => stderr.push(chunk));
    if (options.onLine) {
      for (const stream of [child.stdout, child.stderr]) {
        createInterface({ input: stream }).on("line", options.onLine);
      }
    }
    child.stdin.on("error", () => undefined); // The program may exit without reading stdin.
    // An abort is reported only after the program has exited, so that the cleanup does not race with it.
    child.on("error", (error) => {
      if (error.name !== "AbortError" || child.pid === undefined) reject(error);
    });
    // The children of a killed program, such as those of nsenter, may survive and keep its streams open.
    child.on("exit", (_, signal) => {
      if (signal === null) return;
      const grace = setTimeout(() => {
        child.stdout.destroy();
        child.stderr.destroy();
      }, 2_000);
      child.once("close", () => clearTimeout(grace));
    });
    child.on("close", (code, signal) => {
      if (options.signal?.aborted) reject(options.signal.reason as Error);
      resolve({
        code: code ?? 128,
        timedOut: signal !== null && options.timeoutMs !== undefined && Date.now() - started >= options.timeoutMs,
        stdout: Buffer.concat(stdout).toString(),
        stderr: Buffer.concat(stderr).toString() + (signal ? `\nended by ${signal}` : ""),
      });
    });
    child.stdin.end(options.stdin ?? "");
  });
}

/** Runs a program that has to succeed, and returns what it printed. */
export async function run(argv: readonly string[], options: CommandOptions = {}): Promise<string> {
  const result = await capture(argv, options);
  if (result.code !== 0) {
    const output = (result.stderr.trim() || result.stdout.trim()).slice(-2000);
    const outcome = result.timedOut
      ? `did not end within ${Math.round((options.timeoutMs ?? 0) / 1000)} s, and was killed`
      : `ended with code ${result.code}`;
    throw new Error(`${argv.slice(0, 4).join(" ")} ... ${outcome}: ${output}`);
  }
  return result.stdout;
}

/** Runs a program on this terminal, and passes its exit code on. */
export function passThrough(argv: readonly string[], env: NodeJS.ProcessEnv = process.env): Promise<number> {
  const [program, ...args] = argv;
  return new Promise((resolve, reject) => {
    const child = spawn(program ?? "", args, { stdio: "inherit", env });
    // The terminal sends SIGINT to the child too, which decides whether to exit.
    const ignore = () => undefined;
    const forward = () => child.kill("SIGTERM");
    process.on("SIGINT", ignore);
    process.on("SIGTERM", forward);
    const done = () => {
      process.off("SIGINT", ignore);
      process.off("SIGTERM", forward);
    };
    child.on("error", (error) => {
      done();
      reject(error);
    });
    child.on("close", (code, signal) => {
      done();
      resolve(code ?? (signal === "SIGINT" ? 130 : 143));
    });
  });
}
