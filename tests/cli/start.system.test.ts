/** What `status` and `explain` do before they reach a node. A fake Pulumi CLI records its calls. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { test, type TestContext } from "node:test";
import { commandArgv } from "./process";

/** Nothing listens on this port, so the command ends when it connects. */
const connection = { hosts: ["127.0.0.1"], port: 1, password: "unused", knownHosts: "# none" };

function runInProject(t: TestContext, args: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-cli-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const type = "pacemaker:index:Tag";
  const resources = [{ urn: `urn:pulumi:test::project::${type}::a`, type, inputs: { connection, resourceId: "a" } }];
  writeFileSync(join(folder, "state"), JSON.stringify({ deployment: { resources } }));
  writeFileSync(join(folder, "calls"), "");
  // Each call waits for the other, so both must run at the same time.
  const script = `#!/bin/sh
cd "${folder}"; echo "$*" >>calls
timeout 20 sh -c 'until grep -q ^config calls && grep -q ^stack calls; do sleep 0.05; done' || echo alone >>calls
[ "$1" = stack ] && cat state`;
  writeFileSync(join(folder, "pulumi"), script, { mode: 0o755 });
  const listModules = `process.on("exit", () => require("fs").writeFileSync(__dirname + "/modules", Object.keys(require.cache).join("\\n")))`;
  writeFileSync(join(folder, "list.cjs"), listModules);
  const [node = "", ...rest] = commandArgv;
  const { stdout, stderr } = spawnSync(node, ["--require", join(folder, "list.cjs"), ...rest, ...args], {
    env: { ...process.env, PATH: [folder, process.env.PATH].join(delimiter) },
    encoding: "utf8",
  });
  const linesOf = (name: string): string[] => readFileSync(join(folder, name), "utf8").split("\n").filter(Boolean);
  return { printed: stdout + stderr, calls: linesOf("calls").sort(), modules: linesOf("modules") };
}

for (const command of ["status", "explain --check"])
  test(`${command} asks Pulumi two questions at once, and loads neither Pulumi's SDK nor other commands`, (t) => {
    const { printed, calls, modules } = runInProject(t, [...command.split(" "), "--stack", "prod"]);
    assert.match(printed, /127\.0\.0\.1:1/);
    assert.deepEqual(calls, [
      "config get pacemaker:connection --json --non-interactive --stack prod",
      "stack export --show-secrets --non-interactive --stack prod",
    ]);
    assert.ok(modules.some((path) => path.endsWith("cli/run.ts")));
    assert.deepEqual(
      modules.filter((path) => /node_modules\/@pulumi\/|commands\/(adopt|drill)/.test(path)).slice(0, 3),
      [],
    );
  });

test("Pulumi is not asked if the command line names the nodes", (t) => {
  const { printed, calls } = runInProject(t, ["status", "--connection", "/no/such/file"]);
  assert.match(printed, /\/no\/such\/file/);
  assert.deepEqual(calls, []);
});
