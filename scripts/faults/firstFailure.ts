/** Runs one unit test file until a test fails. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { REPO } from "../../harness/places";
import { UNIT_SUITE } from "../../harness/runner/select";

const TIMEOUT = 15 * 60_000;

/** A failed test in Node's TAP report. The `#` of a title is escaped, so a bare one starts a TODO or SKIP directive. */
const failedTest = /^ *not ok \d+ - ((?:[^#\\\n]|\\.)*)\n/m;

export interface RunOptions {
  readonly signal?: AbortSignal;
  /** A regular expression. Only the tests whose title matches it run. */
  readonly titlePattern?: string | undefined;
}

/**
 * Returns the title of the first test that fails, or undefined if the file passes.
 *
 * @param file the path of the test file from the root of `checkout`
 * @throws Error if the file is missing, does not load, or ends in any other way without a result.
 */
export async function findFirstFailure(
  checkout: string,
  file: string,
  { signal, titlePattern }: RunOptions = {},
): Promise<string | undefined> {
  // A killed test does not remove its temporary files, so they go where they are removed with the checkout.
  const TMPDIR = join(checkout, "tmp");
  mkdirSync(TMPDIR, { recursive: true });
  const filter = titlePattern === undefined ? [] : [`--test-name-pattern=${titlePattern}`];
  // NODE_TEST_CONTEXT would replace the reporter.
  const child = spawn(
    process.execPath,
    ["--require", "tsx/cjs", "--test-reporter=tap", ...filter, join(REPO, UNIT_SUITE)],
    {
      cwd: checkout,
      env: { ...process.env, TMPDIR, PACEMAKER_UNIT_FILES: file, NODE_TEST_CONTEXT: undefined },
      stdio: ["ignore", "pipe", "pipe"],
      timeout: TIMEOUT,
      killSignal: "SIGKILL",
      signal,
    },
  );
  let [report, errors] = ["", ""];
  child.stderr.setEncoding("utf8").on("data", (text: string) => (errors += text));
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    report += text;
    if (failedTest.test(report)) child.kill("SIGKILL");
  });
  await once(child, "close");
  signal?.throwIfAborted();
  const title = failedTest.exec(report)?.[1];
  // The suite with the name of the file is the first to fail only if the file cannot run.
  if (title !== undefined && title !== file) return title;
  if (child.exitCode === 0 && /^# pass [1-9]/m.test(report)) return undefined;
  throw new Error(`${file} ended without a result:\n${report}${errors}`);
}
