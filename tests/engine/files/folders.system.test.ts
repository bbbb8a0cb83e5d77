/** Tests how the node script implements the `folders` and `removeOnDelete` inputs of SynchronizedFiles. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, realpathSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { buildFileScript } from "../../../provider/src/engine/files/script";

function setUp(t: TestContext) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), "pacemaker-folders-")));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const path = join(root, "a/b/file");
  const [owner, group] = [userInfo().uid, userInfo().gid].map(String);
  const run = (request: object) => {
    const { stdout, stderr, status } = spawnSync("python3", ["-I", "-"], {
      encoding: "utf8",
      input: buildFileScript({
        id: "lab",
        checks: [],
        reports: [],
        builds: [],
        owners: [],
        activate: [],
        activateSeconds: 10,
        seen: {},
        ended: [],
        isTrial: false,
        paths: [path],
        files: [{ path, content: "text", mode: "0644", owner, group }],
        folders: [join(root, "a/b"), join(root, "a")],
        ...request,
      }),
    });
    assert.equal(status, 0, stderr);
    return JSON.parse(stdout) as { problems?: { kind: string }[] };
  };
  const listing = () => readdirSync(root, { recursive: true }).sort();
  return { root, run, listing };
}

test("declared folders are created by the change, and not by the preview", (t) => {
  const { root, run, listing } = setUp(t);
  assert.deepEqual(run({ do: "look" }).problems, []);
  assert.equal(run({ do: "stage", isTrial: true }).problems, undefined);
  assert.deepEqual(listing(), []);
  for (const step of ["stage", "commit", "finish"]) run({ do: step });
  assert.deepEqual(listing(), ["a", "a/b", "a/b/file"]);
  assert.equal(statSync(join(root, "a/b")).mode & 0o777, 0o755);
});

test("a missing folder that is not declared is still refused", (t) => {
  const { root, run } = setUp(t);
  for (const folder of ["a", "a/b"]) {
    const { problems } = run({ do: "look", folders: [join(root, folder)] });
    assert.equal(problems?.[0]?.kind, "no-folder", folder);
  }
});

test("a delete keeps unmanaged files and their folder, and runs the activate commands only if it deleted a file", (t) => {
  const { root, run, listing } = setUp(t);
  for (const step of ["stage", "commit", "finish"]) run({ do: step });
  writeFileSync(join(root, "a/other"), "");
  for (const mark of ["first", "second"]) run({ do: "delete", activate: [["touch", join(root, mark)]] });
  assert.deepEqual(listing(), ["a", "a/other", "first"]);
});
