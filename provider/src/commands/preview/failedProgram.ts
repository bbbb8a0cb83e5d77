/**
 * A shell empties index.ts before it runs `adopt > index.ts`, and `pulumi up` of an empty program deletes every
 * resource. So a failed `adopt` prints a program that throws.
 */
import { writeSync } from "node:fs";

const signals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const;

/**
 * Prints a program that throws if the process exits, or is ended by a signal, before the returned function is called.
 * The exit code and the signal stay what they would have been.
 */
export function printFailedProgramOnExit(): () => void {
  const onExit = (code: number): void => print(`exit code ${code}`);
  const onSignal = (signal: NodeJS.Signals): void => {
    print(signal);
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

/** The error's text is left out: it can quote an argument or another tool's output, and the file may be committed. */
function print(cause: string): void {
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
    // The reader has gone, or the disk is full. The exit code still reports the failure.
  }
}
