/** The entry point of the `pulumi-pacemaker` CLI. */
import { printFailedProgramOnExit } from "./failedProgram";

/**
 * Returns a function that writes to the stream and ignores errors from a closed pipe or terminal, as with `| head`. The
 * command must still run to its end and undo its changes.
 */
const createWriter = (stream: NodeJS.WriteStream) => {
  stream.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE" && !stream.isTTY) throw error;
  });
  return (text: string) => void stream.write(text);
};

async function main(argv: readonly string[]): Promise<number> {
  const cancelFailedProgram =
    argv.includes("adopt") && !process.stdout.isTTY ? printFailedProgramOnExit() : () => undefined;
  // The commands are loaded only now, because loading them can fail or be interrupted too.
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  const { commandName, run } = require("./run") as typeof import("./run");
  // "adopt" may be an argument of another command, such as the name of a stack.
  if ((commandName(argv) ?? "adopt") !== "adopt") cancelFailedProgram();
  const out = createWriter(process.stdout);
  return run(argv, {
    out: (text) => {
      out(text);
      cancelFailedProgram();
    },
    err: createWriter(process.stderr),
    onFileWritten: cancelFailedProgram,
  });
}

// If the event loop runs empty before `main` has finished, the process must exit with a failure.
process.exitCode = 1;

main(process.argv.slice(2)).then(
  (code) => (process.exitCode = code),
  (error: unknown) => {
    console.error(error);
    process.exitCode = 1;
  },
);
