/** The node script replaces the files of a rollout together, while a command holds their service. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  existsSync,
  linkSync,
  mkdirSync,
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
import { buildFileScript } from "../../../provider/src/engine/files/script";
import { undoUnit } from "../../../provider/src/engine/files/undo";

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
  const units = mkdtempSync(join(tmpdir(), "pacemaker-units-"));
  t.after(() => rmSync(units, { recursive: true, force: true }));
  mkdirSync(join(units, "sysinit.target.wants"));
  const paths = [join(folder, "a"), join(folder, "b")];
  const undo: unknown = JSON.parse(JSON.stringify(undoUnit("lab", paths)).replaceAll("/etc/systemd/system", units));
  const installed = () => readdirSync(units, { recursive: true, encoding: "utf8" }).filter((name) => /undo/.test(name));
  /** Runs the command of each enabled unit. */
  const boot = (): void => {
    for (const link of installed().filter((name) => name.includes(".wants/")))
      spawnSync("/bin/sh", ["-c", /^ExecStart=-(.*)/m.exec(readFileSync(join(units, link), "utf8"))![1]!]);
  };
  const contents = () => readdirSync(folder).map((name) => `${name}=${readFileSync(join(folder, name), "utf8")}`);
  const log = () => (existsSync(join(folder, "log")) ? readFileSync(join(folder, "log"), "utf8") : "");
  const run = (
    verb: string,
    { before = "", ...more }: { before?: string; hold?: string[]; holdSeconds?: number; folders?: [] } = {},
  ) =>
    spawnSync("/usr/bin/python3", ["-I", "-"], {
      encoding: "utf8",
      input:
        before +
        buildFileScript({
          do: verb,
          id: "lab",
          files: [],
          paths,
          undo,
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
  return { folder, shell, log, run, activation, installed, boot, contents };
}

const forward = "held old old\nreleased new new\nactivated new new\n";
const backward = "held new new\nreleased old old\nactivated old old\n";

test("a commit and its rollback replace the files during the hold, and activate them after it", (t) => {
  const { folder, log, run, installed } = staged(t);
  assert.deepEqual(JSON.parse(run("commit").stdout), { failed: [] });
  assert.deepEqual(installed(), []);
  assert.equal(log(), forward);
  assert.deepEqual(JSON.parse(run("revert").stdout), { failed: [], count: 2 });
  assert.equal(log(), forward + backward);
  assert.deepEqual(installed(), []);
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

/** The process that would complete the renames dies too. */
const cutPowerAfterFirstRename = `import os, signal
real_fork, real_replace, children = os.fork, os.replace, []
def fork():
    children.append(real_fork())
    return children[-1]
def replace(*names, **folders):
    real_replace(*names, **folders)
    for pid in children and children + [os.getpid()]:
        os.kill(pid, signal.SIGKILL)
os.fork, os.replace = fork, replace
`;

const powerCut = { before: cutPowerAfterFirstRename, hold: [] };

test("the boot after a power cut between two renames restores the old files, and removes its unit", (t) => {
  const { run, boot, contents, installed } = staged(t);
  run("commit", powerCut);
  assert.deepEqual(contents().slice(-2), ["a=new", "b=old"]);
  boot();
  assert.deepEqual([contents(), installed()], [["a=old", "b=old"], []]);
});

test("that boot removes a file that was not there before", (t) => {
  const { folder, run, boot, contents } = staged(t);
  rmSync(join(folder, "a"));
  run("commit", powerCut);
  assert.deepEqual(contents().slice(-2), ["a=new", "b=old"]);
  boot();
  assert.deepEqual(contents(), ["b=old"]);
});

test("the boot after a power cut in a rollback completes it", (t) => {
  const { folder, run, boot, contents } = staged(t);
  run("commit");
  rmSync(join(folder, "log"));
  run("revert", powerCut);
  assert.deepEqual(contents().slice(-2), ["a=old", "b=new"]);
  boot();
  assert.deepEqual(contents(), ["a=old", "b=old"]);
});

test("a delete removes the unit of an interrupted rollout", (t) => {
  const { run, installed } = staged(t);
  run("commit", powerCut);
  assert.equal(installed().length, 3);
  run("delete", { folders: [] });
  assert.deepEqual(installed(), []);
});

for (const [fault, script, holdSeconds, cause] of [
  ["refuses", "read -r _; echo 'refused: it is busy'", 30, /^it is busy$/],
  ["fails", "exit 1", 30, /failed/],
  ["hangs", "sleep 600", 0.1, /did not answer in time/],
] as const) {
  test(`the old files stay if the hold ${fault}, and the rollback has nothing to activate`, (t) => {
    const { shell, run, contents, installed } = staged(t);
    const { stdout } = run("commit", { hold: shell(script), holdSeconds });
    assert.deepEqual([contents(), installed()], [[".a.lab.new=new", ".b.lab.new=new", "a=old", "b=old"], []]);
    assert.match((JSON.parse(stdout) as { refusal: { words: string } }).refusal.words, cause);
    run("revert");
    assert.deepEqual(contents(), ["a=old", "b=old"]);
  });

  test(`a rollback restores the files although the hold ${fault}`, (t) => {
    const { shell, log, run } = staged(t);
    run("commit");
    run("revert", { hold: shell(script), holdSeconds });
    assert.equal(log(), `${forward}activated old old\n`);
  });
}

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
