import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { askProgram, type AgentAnswer } from "../../provider/src/fencing/agents";

function ask(path: string, input: string, seconds = 60) {
  const printed = execFileSync("python3", ["-I", "-"], { input: askProgram(path, input, seconds), encoding: "utf8" });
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
