/** Loaded into the process of each test file, before the file itself. */
import { claimLane } from "./lanes";
import { ownerOf } from "./leftovers";

function prepareTestProcess(): void {
  // Node's report does not name the files. This line does, and it tells run.ts whose events follow.
  console.log(`\n# ${process.argv[1]?.replace(`${process.cwd()}/`, "")}`);
  claimLane(process.env);
  process.env.PACEMAKER_TEST_OWNER = ownerOf(process.ppid, process.argv[1]!);

  // Node 20 applies the timeout to the whole file. Node 24 applies it to each test, and would wait for ever for a
  // process that something holds open.
  const timeout = Number(process.env.PACEMAKER_TEST_TIMEOUT);
  setTimeout(() => {
    console.error(`The file timed out after ${timeout}ms.`);
    process.kill(process.pid, "SIGTERM");
  }, timeout).unref();

  // Node's runner takes exit code 0 for success, even if process.exit() has cut the remaining tests off.
  let ranToTheEnd = false;
  process.once("beforeExit", () => (ranToTheEnd = true));
  process.once("exit", (code) => {
    if (code === 0 && !ranToTheEnd) process.exitCode = 1;
  });
}

// A process that a test starts with process.execArgv loads this file too, and must be left alone.
if (process.env.PACEMAKER_TEST_RUNNER === String(process.ppid)) prepareTestProcess();
