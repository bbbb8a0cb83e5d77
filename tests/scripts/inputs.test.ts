import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test, type TestContext } from "node:test";
import { REPO } from "../../harness/places";
import { ENTRY_POINTS, INSTALLER, TestInputs, type Tree } from "../../harness/runner/inputs";
import { Progress } from "../../harness/runner/progress";

const file = "tests/cluster/mail/relay.test.ts";

const checkout: Record<string, string> = {
  [file]: `import { lab } from "../../../harness/cluster";`,
  "tests/cluster/mail/other.test.ts": "",
  "tests/cluster/mail/client.py": "",
  "tests/unit/plan.test.ts": "",
  "tests/unit/cases.json": "",
  "harness/cluster/index.ts": `export * from "./labs";`,
  "harness/cluster/labs.ts": 'spawn(join(__dirname, "worker.ts"), `tests${lane}`, "docs");',
  "harness/cluster/worker.ts": "",
  "harness/cluster/unused.ts": "",
  "harness/install.ts": "",
  "provider/src/provider.ts": `import "./engine/create";`,
  "provider/src/engine/create.ts": `const later = () => require("./lazy");`,
  "provider/src/engine/lazy.ts": "",
  "provider/src/cli/main.ts": `import { status } from "./status";`,
  "provider/src/cli/status.ts": "",
  "provider/src/plugin/main.ts": "",
  "provider/src/node/agent.py": "",
  "pulumi-resource-pacemaker": `require("./dist/plugin/main.js");`,
  "bin/command.js": `require("../dist/cli/main.js");`,
  "lab/recipe/bare.sh": "",
  "package-lock.json": "",
  "docs/reference/cli.md": "",
  "README.md": "",
};

const treeOf = (files: Record<string, string>): Tree =>
  new Map(Object.entries(files).map(([path, text]) => [path, Buffer.from(text)]));

/** Whether an edit of a path changes the digest of a test file that has this further code. */
function dependsOn(path: string, code = "", testFile = file): boolean {
  const before = { ...checkout, [testFile]: `${checkout[testFile]}\n${code}` };
  const digest = (files: Record<string, string>) => new TestInputs(treeOf(files)).digestOf(testFile);
  return digest(before) !== digest({ ...before, [path]: `${before[path]}\n// edited` });
}

suite("the result of a cluster test", () => {
  test("does not depend on docs, other tests, or code that it cannot reach", () => {
    assert.deepEqual(
      Object.keys(checkout).filter((path) => !dependsOn(path)),
      [
        "tests/cluster/mail/other.test.ts",
        "tests/unit/plan.test.ts",
        "tests/unit/cases.json",
        "harness/cluster/unused.ts",
        "harness/install.ts",
        "provider/src/cli/main.ts",
        "provider/src/cli/status.ts",
        "docs/reference/cli.md",
        "README.md",
      ],
    );
  });

  const references: [string, string][] = [
    [`read("docs/reference/cli.md")`, "docs/reference/cli.md"],
    [`read("README.md")`, "README.md"],
    ["read(`docs/${page}.md`)", "docs/reference/cli.md"],
    [`join(REPO, "docs", page)`, "docs/reference/cli.md"],
    [`join(__dirname, "../../unit/cases.json")`, "tests/unit/cases.json"],
    [`const folder = "../../unit"`, "tests/unit/cases.json"],
    [`join(REPO, "bin/command.js")`, "provider/src/cli/status.ts"],
    [`import { tarball } from "../../../harness/install"`, "provider/src/cli/status.ts"],
    [`import { tarball } from "../../../harness/install"`, "docs/reference/cli.md"],
  ];
  for (const [code, path] of references)
    test(`depends on ${path} through ${code}`, () => assert.ok(dependsOn(path, code)));

  test("depends on a new file of an unknown kind", () => assert.ok(dependsOn("new/settings.toml")));
});

test("the result of a fast test depends on every file", () => {
  assert.deepEqual(
    Object.keys(checkout).filter((path) => !dependsOn(path, "", "tests/unit/plan.test.ts")),
    [],
  );
});

test("the files from which the search for inputs starts exist", () => {
  for (const path of [...ENTRY_POINTS, INSTALLER]) assert.ok(existsSync(join(REPO, path)), path);
});

suite("a kept result", () => {
  const pass = { file, passed: 1, failed: 0, skipped: 0, seconds: 1 };

  function workingTree(t: TestContext) {
    const folder = mkdtempSync(join(tmpdir(), "pacemaker-results-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const files = { ...checkout };
    return { files, startRun: () => new Progress(folder, () => treeOf(files)) };
  }

  test("counts until an input changes", (t) => {
    const { files, startRun } = workingTree(t);
    startRun().record(pass);
    files["docs/reference/cli.md"] = "edited";
    assert.deepEqual(startRun().history(file), [pass]);
    files["provider/src/node/agent.py"] = "edited";
    assert.deepEqual(startRun().history(file), []);
  });

  test("counts for neither version of an input that has changed during the run", (t) => {
    const { files, startRun } = workingTree(t);
    const run = startRun();
    files["provider/src/node/agent.py"] = "edited";
    assert.equal(run.record(pass), false);
    assert.deepEqual([run.history(file), startRun().history(file)], [[], []]);
  });
});
