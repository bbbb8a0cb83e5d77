import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { askProgram, type AgentAnswer } from "../../../provider/src/inspect/fencing/agents";

function ask(path: string, input: string, seconds = 60, env = process.env) {
  const printed = execFileSync("python3", ["-I", "-"], {
    input: askProgram(path, input, seconds),
    encoding: "utf8",
    env,
  });
  const { code, output } = JSON.parse(printed) as AgentAnswer;
  return [code, output];
}

test("the agent gets the options as they are written", () => {
  const input = `password=it's "a" \\n $(text) ä 😀\n`;
  assert.deepEqual(ask("/bin/cat", input), [0, input]);
});

test("the agent's exit code and its errors are returned", () => {
  assert.deepEqual(ask("/bin/sh", "echo denied >&2; exit 3"), [3, "denied\n"]);
});

test("an agent that hangs has no exit code", () => {
  assert.deepEqual(ask("/bin/sh", "sleep 600", 0.2), [null, ""]);
});

test("the agent is told that the fencer runs it, so that it turns off its own time limits", () => {
  assert.deepEqual(ask("/bin/sh", 'echo "$PCMK_service"'), [0, "pacemaker-fenced\n"]);
});

test("the agent gets the environment of Pacemaker's service, and not that of the login", async (t) => {
  const service = spawn("/bin/cat", { env: { https_proxy: "http://proxy.invalid/?a=b" } });
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-ask-"));
  t.after(() => {
    service.kill();
    rmSync(folder, { recursive: true });
  });
  await once(service, "spawn");
  writeFileSync(join(folder, "systemctl"), `#!/bin/sh\necho ${service.pid}\n`, { mode: 0o755 });
  const login = { ...process.env, PATH: `${folder}:${process.env.PATH}`, no_proxy: "*" };
  assert.deepEqual(ask("/bin/sh", 'echo "$https_proxy,$no_proxy,$PCMK_service"', 60, login), [
    0,
    "http://proxy.invalid/?a=b,,pacemaker-fenced\n",
  ]);
});
