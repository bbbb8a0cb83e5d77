import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test, type TestContext } from "node:test";
import { REPO } from "../../harness/places";
import { findInPath } from "../../harness/pulumiCli/command";
import { isLaneLab } from "../../harness/runner/lanes";
import { findTests, FIRST_VISIT, isUnitTest, select, STANDARD_CLUSTER_TESTS } from "../../harness/runner/select";
import { summarize } from "../../harness/runner/summary";
import { isCI } from "../../harness/runner/tally";

suite("the selection of test files", () => {
  const fast = ["tests/pacemaker/pcs/cib.test.ts", "tests/ssh/exec.test.ts"];
  const rare = "tests/cluster/rare.test.ts";
  const files = [...fast, rare, ...STANDARD_CLUSTER_TESTS];

  test("divides all fast tests and the standard cluster tests between the first visit and the rest", () => {
    const existing = findTests(REPO);
    const [first, rest] = [select(existing, [], false), select(existing, ["rest"], false)];
    assert.deepEqual(first.cluster, ["tests/cluster/readme.test.ts"]);
    assert.deepEqual([...first.cluster, ...rest.cluster].sort(), STANDARD_CLUSTER_TESTS.toSorted());
    assert.deepEqual(
      [...first.fast, ...rest.fast].sort(),
      existing.filter((file) => !file.startsWith("tests/cluster/")),
    );
    assert.deepEqual(rest.fast.filter(isUnitTest), []);
    for (const start of FIRST_VISIT)
      assert.ok(
        existing.some((file) => file.startsWith(start) && !isUnitTest(file)),
        start,
      );
  });

  test("is every test for test:all", () => {
    const everything = select(files, [], true);
    assert.deepEqual([...everything.fast, ...everything.cluster].sort(), files.toSorted());
  });

  test("starts the folders with long files first for test:all", () => {
    const long = "tests/cluster/postfix/hot.test.ts";
    assert.deepEqual(select([rare, long], [], true).cluster, [long, rare]);
  });

  test("can be narrowed to a group, or to parts of paths", () => {
    assert.deepEqual(select(files, ["fast"], false), { fast, cluster: [] });
    assert.deepEqual(select(files, ["cluster"], false).fast, []);
    assert.deepEqual(select(files, ["./tests/pacemaker/pcs", "rare"], false), { fast: [fast[0]], cluster: [rare] });
    assert.throws(() => select(files, ["cib", "typo"], false), { message: 'No test file has "typo" in its path.' });
  });

  test("lists only existing files as standard cluster tests", () => {
    const existing = findTests(REPO);
    assert.deepEqual(
      STANDARD_CLUSTER_TESTS.filter((file) => !existing.includes(file)),
      [],
    );
  });
});

test("CI=true means CI; empty, 0 and false do not", () => {
  assert.deepEqual(
    ["true", "1", "", "0", "false", undefined].map((CI) => isCI({ CI })),
    [true, true, false, false, false, false],
  );
});

test("isLaneLab matches only the labs of the run's own lanes", () => {
  const labs = ["bookworm", "tests-trixie", "tests1-trixie", "testsb2-host"];
  const of = (lane: string) => labs.filter((lab) => isLaneLab(lab, lane));
  assert.deepEqual(of(""), ["tests1-trixie"]);
  assert.deepEqual(of("b"), ["testsb2-host"]);
});

test("a lab that stays up fails the run, and so does a file that did not run in CI", () => {
  const results = [{ file: "a", passed: 2, failed: 0, skipped: 0, seconds: 1 }];
  const closing = (files: string[], labsLeft: string[], ci: boolean) => {
    const { lines, code } = summarize({ files, results, labsLeft, ci });
    return [lines.at(-1), code];
  };
  assert.deepEqual(closing(["a"], [], true), ["2 passed, 0 failed", 0]);
  assert.deepEqual(closing(["a"], ["x"], false), ["2 passed, 1 failed", 1]);
  assert.deepEqual(closing(["a", "b"], [], true), ["2 passed, 1 failed", 1]);
});

test("the summary lists every file with its latest time, slowest first", () => {
  const result = (file: string, seconds: number) => ({ file, passed: 1, failed: 0, skipped: 0, seconds });
  const others = Array.from({ length: 30 }, (_, index) => result(`other${index}`, 10 + index));
  const results = [result("rerun", 500), result("fast", 9), result("slow", 100), ...others, result("rerun", 50)];
  const files = [...new Set(results.map(({ file }) => file))];
  const { lines } = summarize({ files, results, labsLeft: [], ci: false });
  assert.deepEqual(lines.slice(0, lines.indexOf("")), [
    "Each file, slowest first:",
    "  slow: 1 passed, 0 failed (100 s)",
    "  rerun: 1 passed, 0 failed (50 s)",
    ...others.reverse().map(({ file, seconds }) => `  ${file}: 1 passed, 0 failed (${seconds} s)`),
    "  fast: 1 passed, 0 failed (9 s)",
  ]);
});

/** A git repository with a copy of the runner and the given test files. */
function checkout(t: TestContext, tests: Record<string, string>) {
  const root = mkdtempSync(join(tmpdir(), "pacemaker-runner-"));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const repo = join(root, "repo");
  for (const folder of ["scripts", "harness", "lab"])
    cpSync(join(REPO, folder), join(repo, folder), { recursive: true });
  symlinkSync(join(REPO, "node_modules"), join(repo, "node_modules"));
  mkdirSync(join(repo, "tests"));
  const log = join(root, "log");
  writeFileSync(log, "");
  for (const [name, body] of Object.entries(tests))
    writeFileSync(
      join(repo, `tests/${name}.system.test.ts`),
      `import { after, describe, test } from "node:test";
       import * as fs from "node:fs";
       const log = ${JSON.stringify(log)};
       fs.appendFileSync(log, "${name}\\n");
       ${body}`,
    );
  const git = (...args: string[]) => execFileSync("git", ["-C", repo, ...args]);
  const commit = () => {
    git("add", ".");
    git(
      "-c",
      "user.name=test",
      "-c",
      "user.email=test@example.org",
      "commit",
      "--quiet",
      "--allow-empty",
      "--message",
      "test",
    );
  };
  git("init", "--quiet");
  commit();

  async function run(args: string[], env: NodeJS.ProcessEnv = {}, interruptAt?: string) {
    writeFileSync(log, "");
    const child = spawn(process.execPath, ["--import", "tsx", "scripts/test.ts", ...args], {
      cwd: repo,
      env: { PATH: process.env.PATH, PACEMAKER_CACHE: root, ...env },
    });
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (text) => {
        output += text;
        if (interruptAt && output.includes(interruptAt) && !child.killed) child.kill("SIGINT");
      });
    const [code] = await once(child, "close");
    const started = readFileSync(log, "utf8").split("\n").filter(Boolean);
    const closing = output.trimEnd().split("\n").at(-1);
    return { code, closing, output, started: started.sort() };
  }
  return { repo, root, commit, run };
}

suite("npm test", () => {
  test("says first what it skips, and then prints a line for each file and the details of a failure", async (t) => {
    const { repo, root, run } = checkout(t, {
      engine: `test("quiet", () => console.log("chatter")); test("later", { skip: "no luck" }, () => {});`,
      slow: `test("a", () => {});`,
    });
    const write = (name: string, body: string) =>
      writeFileSync(join(repo, `tests/${name}.test.ts`), `import { test } from "node:test";\n${body}`);
    write("good", `test("quiet", () => {});`);
    write("bad", `test("loud", () => { console.log("a clue"); throw new Error("wrong value"); });`);
    // With this PATH, the machine has neither the lab's tools nor apt-get.
    symlinkSync(join(findInPath("python3")!, "python3"), join(root, "python3"));
    const { code, closing, output, started } = await run([], { PATH: root });
    assert.deepEqual([code, closing, started], [1, "2 passed, 1 failed, 2 skipped", ["engine"]], output);
    assert.match(output, /^This run tests:\n {2}2 files of unit tests\n {2}1 file of system tests\n/);
    assert.match(output, /^It skips:\n {2}1 file, because the lab cannot run: /m);
    assert.match(output, /^✖ tests\/bad.test.ts .*\n {4}✖ loud\n {4}Error: wrong value$/m);
    assert.match(output, /^✔ tests\/good.test.ts /m);
    assert.match(output, /^✔ tests\/engine.system.test.ts: 1 passed, 0 failed, 1 skipped .*\n {4}skipped: no luck$/m);
    assert.match(output, /a clue/);
    assert.doesNotMatch(output, /quiet|chatter/);
  });

  test("fails for a unit test file that does not load, and runs the next one on the fake clock", async (t) => {
    const { repo, run } = checkout(t, {});
    writeFileSync(join(repo, "tests/a.test.ts"), 'throw new Error("broken");');
    writeFileSync(
      join(repo, "tests/b.test.ts"),
      'require("node:test")("waits", () => new Promise((resolve) => setTimeout(resolve, 3_600_000)));',
    );
    const { code, closing } = await run(["fast"]);
    assert.deepEqual([code, closing], [1, "1 passed, 1 failed"]);
  });

  test("counts tests and not suites, and fails for a skipped test in CI only", async (t) => {
    const { run } = checkout(t, {
      one: `describe("s", () => { test("a", () => {}); test("b", () => {}); });
            test("c", { skip: "no lab" }, () => {});
            describe("d", { skip: true }, () => { test("e", () => {}); });`,
    });
    const local = await run(["fast"]);
    assert.equal(local.closing, "2 passed, 0 failed, 2 skipped", local.output);
    assert.equal(local.code, 0);
    const ci = await run(["fast"], { CI: "true" });
    assert.equal(ci.closing, "2 passed, 2 failed", ci.output);
    assert.equal(ci.code, 1);
  });

  test("counts every kind of failure against the file in which it happened", async (t) => {
    const later = `await new Promise((done) => setTimeout(done, 200));`;
    const { run } = checkout(t, {
      assertion: `describe("s", () => { test("a", () => { throw new Error("wrong value"); }); });`,
      crash: `throw new Error("at load");`,
      empty: "",
      exits: `test("a", () => {}); test("b", async () => { ${later} process.exit(0); });`,
      good: `test("a", () => {});`,
      hook: `describe("s", () => { after(() => { throw new Error("left over"); }); test("a", () => {}); });`,
      killed: `test("a", () => {}); test("b", async () => { ${later} process.kill(process.pid, "SIGKILL"); });`,
    });
    const { code, output } = await run(["fast"]);
    assert.equal(code, 1);
    const failed = /failed or skipped tests:\n([^]*?)\n\n/.exec(output)?.[1];
    assert.deepEqual(
      [...(failed ?? "").matchAll(/(\w+)\.system\.test\.ts: \d passed, 1 failed/g)].map(([, name]) => name),
      ["assertion", "crash", "empty", "exits", "hook", "killed"],
      output,
    );
    for (const text of ["wrong value", "at load", "left over"]) assert.ok(output.includes(text), output);
  });

  test("fails a file that leaves a process behind, and ends that process", async (t) => {
    const { root, run } = checkout(t, {
      good: `test("a", () => {});`,
      leaves: `test("a", () => {
        const child = require("node:child_process").spawn("sleep", ["600"], { stdio: "ignore" });
        child.unref();
        fs.writeFileSync(log + ".pid", String(child.pid));
      });`,
    });
    const { closing, output } = await run(["fast"]);
    assert.equal(closing, "2 passed, 1 failed", output);
    assert.match(output, /^tests\/leaves.system.test.ts has left a process behind: sleep 600$/m);
    // A process that has ended has no command line, even if nobody has collected its exit code yet.
    const cmdline = `/proc/${readFileSync(join(root, "log.pid"), "utf8")}/cmdline`;
    assert.equal(spawnSync("cat", [cmdline], { encoding: "utf8" }).stdout, "");
  });

  test("ends a file that hangs, and counts it as failed", (t) => {
    const { repo } = checkout(t, { hangs: "setInterval(() => {}, 1000);" });
    writeFileSync(
      join(repo, "short.ts"),
      `import { runFiles } from "./harness/runner/run";
       void runFiles(["tests/hangs.system.test.ts"], {
         concurrency: 1, timeout: 500, signal: new AbortController().signal,
         onResult: ({ passed, failed }) => console.log({ passed, failed }),
       });`,
    );
    const output = execFileSync(process.execPath, ["--import", "tsx", "short.ts"], {
      cwd: repo,
      env: { PATH: process.env.PATH },
      encoding: "utf8",
      timeout: 60_000,
    });
    assert.match(output, /timed out after 500ms/);
    assert.ok(output.includes("{ passed: 0, failed: 1 }"), output);
  });

  test("prints no listener warning for a file that runs a dozen ssh servers at once", async (t) => {
    const { run } = checkout(t, {
      servers: `import { startSshd } from ${JSON.stringify(join(REPO, "tests/ssh/sshd"))};
        test("a", async () => {
          const servers = [];
          while (servers.length < 12) servers.push(await startSshd({ authorized: [] }));
          for (const server of servers) await server.stop();
        });`,
    });
    const { closing, output } = await run(["fast"]);
    assert.equal(closing, "1 passed, 0 failed", output);
    assert.doesNotMatch(output, /MaxListenersExceededWarning/);
  });

  test("gives concurrent files different lanes, and reuses a free lane", async (t) => {
    // The first two files wait for each other, so they overlap.
    const body = `test("a", async () => {
      fs.appendFileSync(log, "lane-" + process.env.PACEMAKER_TEST_LANE + "\\n");
      while (fs.readFileSync(log, "utf8").split("lane-").length < 3)
        await new Promise((done) => setTimeout(done, 10));
    });`;
    const { root, run } = checkout(t, { a: body, b: body, c: body });
    const { started } = await run(["fast"], { PACEMAKER_TEST_CLAIMS: root, PACEMAKER_TEST_LANE: "x" });
    assert.deepEqual([...new Set(started)], ["a", "b", "c", "lane-x1", "lane-x2"]);
  });
});

suite("npm run test:all", () => {
  const passes = `test("a", () => {});`;

  test("resumes after an interruption, and adds the results up", async (t) => {
    const { run } = checkout(t, {
      a: passes,
      b: `test("b", () => new Promise((done) => {
            if (!process.env.HANG) return done();
            setInterval(() => console.log("hanging"), 50);
          }));`,
    });
    const first = await run(["--all"], { HANG: "1" }, "hanging");
    assert.equal(first.closing, "1 passed, 0 failed, 1 skipped", first.output);
    assert.equal(first.code, 130);
    const second = await run(["--all"]);
    assert.deepEqual(second.started, ["b"]);
    assert.deepEqual([second.closing, second.code], ["2 passed, 0 failed", 0]);
    assert.deepEqual((await run(["--all", "--restart"])).started, ["a", "b"]);
  });

  test("reruns a failed file, and still reports the earlier failure", async (t) => {
    const { run } = checkout(t, { a: passes, b: `test("b", () => { if (process.env.FAIL) throw new Error("no"); });` });
    assert.equal((await run(["--all"], { FAIL: "1" })).code, 1);
    const { started, closing, output } = await run(["--all"]);
    assert.deepEqual([started, closing], [["b"], "2 passed, 0 failed"]);
    assert.match(output, /replaced:\n {2}tests\/b.system.test.ts: 0 passed, 1 failed/);
  });

  test("keeps a pass over a commit that changes no input, and not over an uncommitted change", async (t) => {
    const { repo, commit, run } = checkout(t, { a: passes });
    await run(["--all"]);
    commit();
    assert.deepEqual((await run(["--all"])).started, []);
    writeFileSync(join(repo, "edited"), "");
    assert.deepEqual((await run(["--all"])).started, ["a"]);
  });
});

suite("--suite", () => {
  /** A test file that logs the releases that a cluster test would choose if it preferred bookworm. */
  const choices = `import { bothSuites, oneSuite, onlyOn } from ${JSON.stringify(join(REPO, "harness/cluster/suites"))};
    test("a", () => fs.appendFileSync(log, [
      "one=" + oneSuite("bookworm"), "both=" + bothSuites("bookworm"), "only=" + onlyOn("bookworm"),
    ].join(" ") + "\\n"));`;

  test("overrides the release that each test chooses, and an inherited variable does not", async (t) => {
    const { run } = checkout(t, { choices });
    const chosen = async (args: string[], env = {}) => (await run(["fast", ...args], env)).started.at(-1);
    assert.equal(await chosen([], { PACEMAKER_TEST_SUITE: "trixie" }), "one=bookworm both=bookworm only=bookworm");
    assert.equal(await chosen(["--all"]), "one=bookworm both=bookworm,trixie only=bookworm");
    assert.equal(await chosen(["--all", "--suite", "trixie"]), "one=trixie both=trixie only=");
    assert.equal(await chosen(["--all", "--suite", "bookworm"]), "one=bookworm both=bookworm only=bookworm");
  });

  test("keeps the results of each release apart when test:all resumes", async (t) => {
    const { run } = checkout(t, { a: `test("a", () => {});` });
    const started = async (...args: string[]) => (await run(["--all", ...args])).started;
    assert.deepEqual(await started("--suite", "trixie"), ["a"]);
    assert.deepEqual(await started(), ["a"]);
    assert.deepEqual(await started("--suite", "trixie"), []);
  });

  test("refuses an unknown release before any test runs", async (t) => {
    const { run } = checkout(t, { a: `test("a", () => {});` });
    const { code, closing, started } = await run(["fast", "--suite", "sid"]);
    assert.deepEqual([code, closing, started], [1, "--suite needs one of bookworm, trixie, testing.", []]);
  });
});

test("unit tests share a process and a result, run on a fake clock, and fail if a file does not load", async (t) => {
  const { repo, run } = checkout(t, {});
  const write = (name: string, body: string) =>
    writeFileSync(join(repo, `tests/${name}.test.ts`), `import { test } from "node:test";\n${body}`);
  write("day", `test("sleeps for a day", () => require("node:timers/promises").setTimeout(86_400_000));`);
  write("fails", `test("fails", () => { throw new Error("no"); });`);
  write("broken", `require("./missing");`);
  const { code, output } = await run(["fast"]);
  assert.equal(code, 1);
  assert.match(output, /unitSuite\.ts: 1 passed, 2 failed/);
  assert.equal((await run(["day"])).closing, "1 passed, 0 failed");
});
