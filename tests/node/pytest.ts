/** Runs pytest on Python 3.6, or on the machine's own where that cannot be had, and reports each of its tests. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { REPO } from "../../harness/places";
import { ensurePython36, python36Obstacle } from "../../harness/tools/python36";
import { children, parseXml } from "../../provider/src/pacemaker/model/xml";

/** Returns the path of the machine's python3, if that has pytest. */
function ownPython(): string | undefined {
  const { status, stdout } = spawnSync("python3", ["-c", "import pytest, sys; print(sys.executable)"]);
  return status === 0 ? stdout.toString().trim() : undefined;
}

export const needsPytest = () => ({
  skip: python36Obstacle() !== undefined && !ownPython() && `python3 lacks pytest. ${python36Obstacle()}`,
});

/** @param selection an expression for the option -k */
export async function runPytest(t: TestContext, selection: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-pytest-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const report = join(folder, "report.xml");
  const argv = ["-B", "-m", "pytest", "--quiet", "-k", selection, `--junitxml=${report}`, `--basetemp=${folder}/files`];
  const options = { cwd: REPO, env: { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" }, encoding: "utf8" } as const;
  const python = python36Obstacle() === undefined ? await ensurePython36(console.log) : ownPython()!;
  const { status, stdout, stderr } = spawnSync(python, argv, options);
  // With any other exit code, pytest has not run the tests.
  assert.ok(status === 0 || status === 1, stdout + stderr);
  for (const { attributes, children: problems } of children(
    parseXml(readFileSync(report, "utf8")).children[0],
    "testcase",
  ))
    await t.test(`${attributes.classname}: ${attributes.name}`, () =>
      assert.equal(problems.length, 0, problems[0]?.text),
    );
  assert.equal(status, 0);
}
