import { printFailedProgramOnExit } from "./preview/failedProgram";

/**
 * Who reads may have enough, as "head" and a terminal that is closed: what is under way comes to its end all the same, and puts
 * back what it has changed.
 */
const print = (stream: NodeJS.WriteStream) => {
  stream.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE" && !stream.isTTY) throw error;
  });
  return (text: string) => void stream.write(text);
};

async function main(argv: readonly string[]): Promise<number> {
  const cancelFailedProgram =
    argv.includes("adopt") && !process.stdout.isTTY
      ? printFailedProgramOnExit()
      : () => undefined;
  // The commands are loaded only now, because loading them can fail or be interrupted too.
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  const { commandName, run } = require("./run") as typeof import("./run");
  // "adopt" may be an argument of another command, such as the name of a stack.
  if ((commandName(argv) ?? "adopt") !== "adopt") cancelFailedProgram();
  const out = print(process.stdout);
  return run(argv, {
    out: (text) => {
      out(text);
      cancelFailedProgram();
    },
    err: print(process.stderr),
    onFileWritten: cancelFailedProgram,
  });
}

// Should nothing be left to wait for before it has answered, that is no success.
process.exitCode = 1;

main(process.argv.slice(2)).then(
  (code) => (process.exitCode = code),
  (error: unknown) => {
    console.error(error);
    process.exitCode = 1;
  },
);
