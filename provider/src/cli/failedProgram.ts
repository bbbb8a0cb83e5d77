/**
 * Makes a failed `adopt` print a program that throws. The shell empties index.ts before it runs `adopt > index.ts`, and
 * `pulumi up` of an empty program would delete every resource.
 */
import { writeSync } from "node:fs";

const signals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const;

/**
 * Prints a program that throws if the process exits, or is ended by a signal, before the returned function is called.
 * The exit code and the terminating signal are not changed.
 */
export function printFailedProgramOnExit(): () => void {
  const onExit = (code: number): void => printThrowingProgram(`exit code ${code}`);
  const onSignal = (signal: NodeJS.Signals): void => {
    printThrowingProgram(signal);
    cancel();
    process.kill(process.pid, signal);
  };
  const cancel = (): void => {
    process.off("exit", onExit);
    for (const signal of signals) process.off(signal, onSignal);
  };
  process.on("exit", onExit);
  for (const signal of signals) process.on(signal, onSignal);
  return cancel;
}

/**
 * Writes the throwing program to standard output. The error's text is left out, because it can quote an argument or
 * another tool's output, and the file may be committed.
 */
function printThrowingProgram(cause: string): void {
  const message =
    `pulumi-pacemaker adopt failed (${cause}), so this file does not declare the cluster. ` +
    "Fix the error that adopt printed, and run it again.";
  try {
    writeSync(
      1,
      "// This program throws, because an empty one would make Pulumi delete every resource of the stack.\n" +
        `throw new Error(${JSON.stringify(message)});\n`,
    );
  } catch {
    // The pipe is closed, or the disk is full. The exit code still reports the failure.
  }
}
