/** The node script replaces the files of a rollout together, while a command holds their service. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  existsSync,
  linkSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { buildFileScript } from "../../provider/src/files/script";

/** Two files that are staged. The hold and the activation write what they find into a log. */
function staged(t: TestContext) {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "pacemaker-files-")));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  for (const name of ["a", "b"]) {
    writeFileSync(join(folder, name), "old");
    writeFileSync(join(folder, `.${name}.lab.new`), "new");
  }
  const shell = (script: string) => [
    "/bin/sh",
    "-c",
    `cd "$0"; note() { echo "$1 $(cat a) $(cat b)" >>log; }; ${script}`,
    folder,
  ];
  const log = () => (existsSync(join(folder, "log")) ? readFileSync(join(folder, "log"), "utf8") : "");
  const run = (
    verb: string,
    { before = "", ...more }: { before?: string; hold?: string[]; holdSeconds?: number } = {},
  ) =>
    spawnSync("/usr/bin/python3", ["-I", "-"], {
      encoding: "utf8",
      input:
        before +
        buildFileScript({
          do: verb,
          id: "lab",
          files: [],
          paths: [join(folder, "a"), join(folder, "b")],
          seen: {},
          ended: [],
          hold: shell("read -r _; note held; echo; read -r _; note released"),
          holdSeconds: 30,
          activate: [shell("note activated")],
          activateSeconds: 30,
          ...more,
        }),
    });
  const activation = async () => {
    for (let round = 0; round < 600 && !log().includes("activated"); round++) await sleep(50);
    return log();
  };
  return { folder, shell, log, run, activation };
}

const forward = "held old old\nreleased new new\nactivated new new\n";
const backward = "held new new\nreleased old old\nactivated old old\n";

test("a commit and its rollback replace the files during the hold, and activate them after it", (t) => {
  const { folder, log, run } = staged(t);
  assert.deepEqual(JSON.parse(run("commit").stdout), { failed: [] });
  assert.equal(log(), forward);
  assert.deepEqual(JSON.parse(run("revert").stdout), { failed: [], count: 2 });
  assert.equal(log(), forward + backward);
  assert.deepEqual(readdirSync(folder), ["a", "b", "log"]);
});

const dieAfterFirstRename = (signal: string) => `import os, signal
real, script = os.replace, os.getpid()
def replace(*names, **folders):
    real(*names, **folders)
    if os.getpid() == script:
        os.kill(script, signal.${signal})
os.replace = replace
`;

for (const signal of ["SIGKILL", "SIGTERM", "SIGHUP"])
  test(`the files are completed and activated if the script gets ${signal} between two renames`, async (t) => {
    const { folder, run, activation } = staged(t);
    assert.notEqual(run("commit", { before: dieAfterFirstRename(signal) }).status, 0);
    assert.equal(await activation(), forward);
    rmSync(join(folder, "log"));
    assert.notEqual(run("revert", { before: dieAfterFirstRename(signal) }).status, 0);
    assert.equal(await activation(), backward);
  });

for (const [fault, script, holdSeconds] of [
  ["fails", "exit 1", 30],
  ["hangs", "sleep 600", 0.1],
] as const)
  test(`the files are replaced if the hold ${fault}`, (t) => {
    const { shell, log, run } = staged(t);
    assert.deepEqual(JSON.parse(run("commit", { hold: shell(script), holdSeconds }).stdout), { failed: [] });
    assert.equal(log(), "activated new new\n");
  });

test("a service that has not survived the hold fails the commit", (t) => {
  const { shell, log, run } = staged(t);
  const failure = { argv: ["reload"], code: 1, words: "It has exited." };
  const hold = shell(`read -r _; echo; read -r _; echo '${JSON.stringify(failure)}'`);
  assert.deepEqual(JSON.parse(run("commit", { hold }).stdout), { failed: [failure] });
  assert.equal(log(), "");
});

test("no file is replaced if a staged one is missing, and the rollback leaves no backup", (t) => {
  const { folder, log, run } = staged(t);
  rmSync(join(folder, ".b.lab.new"));
  linkSync(join(folder, "b"), join(folder, ".b.lab.old"));
  assert.match(run("commit").stdout, /"kind": "system"/);
  assert.equal(readFileSync(join(folder, "a"), "utf8"), "old");
  assert.equal(log(), "");
  run("revert");
  assert.deepEqual(readdirSync(folder), ["a", "b", "log"]);
});
