/** The pcs runner and its supervisor, when the name of a folder that they used has become free. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { eventually } from "../../../harness/cluster/wait";
import { buildWarmUpScript } from "../../../provider/src/pacemaker/transaction/stage";
import { runScript } from "../../pacemaker/transaction/stubShell";

const python = execFileSync("python3", ["-c", "import sys; print(sys.executable)"], { encoding: "utf8" }).trim();

/** A temporary folder stands for /tmp. The runner has served one client, and waits for the next. */
async function startRunner(t: TestContext) {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "pacemaker-runner-")));
  const home = join(root, "pacemaker-id");
  fs.writeFileSync(join(root, "pcs"), `#! ${python} -B\n`, { mode: 0o755 });
  // The runner imports this module, which records where Python looks for further ones.
  fs.mkdirSync(join(root, "lib/pcs"), { recursive: true });
  fs.writeFileSync(
    join(root, "lib/pcs/__init__.py"),
    `import sys\nopen("${root}/path", "w").write(":".join(sys.path))\n`,
  );
  const script = buildWarmUpScript("boundary", "id").replace(/exit 0\n}\n$/, 'echo "$work $code"\n$&');
  const { stdout } = await runScript(script, root, { TMPDIR: root, PYTHONPATH: join(root, "lib") });
  const [work, code] = stdout.trim().split(" ") as [string, string];
  assert.equal(code, "3");
  const supervisor = fs.readFileSync(join(home, "pid"), "utf8").trim();
  const runner = Number(fs.readFileSync(`/proc/${supervisor}/task/${supervisor}/children`, "utf8"));
  const hasEnded = () => !fs.existsSync(`/proc/${supervisor}/cwd/.`);
  const end = async () => {
    if (!hasEnded()) process.kill(runner, "SIGKILL");
    await eventually("the end of the supervisor", () => hasEnded() || undefined);
  };
  t.after(async () => {
    await end();
    fs.rmSync(root, { recursive: true });
  });
  return { root, home, work, end };
}

/** Makes a folder with a FIFO for an answer, and returns a function that reads what has been written to it. */
function folderWithFifo(t: TestContext, folder: string): () => string {
  fs.mkdirSync(folder);
  execFileSync("mkfifo", [join(folder, "answer")]);
  const fifo = fs.openSync(join(folder, "answer"), fs.constants.O_RDONLY | fs.constants.O_NONBLOCK);
  t.after(() => fs.closeSync(fifo));
  return () => fs.readFileSync(fifo, "utf8");
}

test("the supervisor reads no path from a new folder that has the name of its own", async (t) => {
  const { root, home, end } = await startRunner(t);
  const written = folderWithFifo(t, join(root, "marker"));
  fs.renameSync(home, join(root, "moved"));
  fs.mkdirSync(home);
  fs.writeFileSync(join(home, "asker"), `${root}/marker\n`);
  await end();
  assert.deepEqual([written(), fs.readdirSync(home)], ["", ["asker"]]);
});

test("the supervisor writes nothing into a new folder that has the name of a client's, and removes its own", async (t) => {
  const { home, work, end } = await startRunner(t);
  const written = folderWithFifo(t, work);
  await end();
  assert.deepEqual([written(), fs.existsSync(home)], ["", false]);
});

test("the runner follows no link that has the name of a client's folder", async (t) => {
  const { root, home, work } = await startRunner(t);
  const [written, next] = [folderWithFifo(t, join(root, "marker")), folderWithFifo(t, join(root, "next"))];
  fs.symlinkSync(join(root, "marker"), work);
  fs.writeFileSync(join(home, "requests"), `${work}\n${root}/next\n`);
  await eventually("the answer to the next request", () => next() || undefined);
  assert.equal(written(), "");
});

test("the runner looks for no module in a temporary folder", async (t) => {
  const { root } = await startRunner(t);
  const folders = fs.readFileSync(join(root, "path"), "utf8").split(":");
  assert.deepEqual(
    folders.filter((folder) => folder.startsWith(root) || folder.startsWith("/proc")),
    [join(root, "lib")],
  );
});
