/** Measures one command on both sizes, and prints the figures as JSON. */
import { largeSize, sizeFigure, smallSize } from "./measure";
import { runOnGenerated } from "../../harness/generated/run";

async function main(command: string): Promise<void> {
  const figures: Record<string, number> = {};
  // The second run replaces the figure of the first, in which the time to compile the code would lower the ratio.
  for (const [serial, size] of [smallSize, smallSize, largeSize].entries()) {
    const { stdout, stderr, cpuSeconds } = await runOnGenerated([command], size, serial);
    // A command that fails or skips resources would look fast.
    if (stdout === "" || /would (not )?be|not be checked|not simulated/.test(stderr))
      throw new Error(`${command} of ${size} primitives failed: ${stderr.slice(0, 2000)}`);
    figures[sizeFigure(command, size)] = cpuSeconds;
  }
  console.log(JSON.stringify(figures));
}

main(process.argv[2] ?? "").catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
