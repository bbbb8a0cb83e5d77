import assert from "node:assert/strict";
import { test } from "node:test";
import { start } from "./process";

for (const closed of ["stdout", "stderr"] as const)
  test(`a command finishes normally after its ${closed} has been closed`, async () => {
    const other = closed === "stdout" ? "stderr" : "stdout";
    const words = closed === "stdout" ? ["--help"] : ["nothing"];
    const { child, ended } = start(words);
    child[closed].destroy();
    const { code, [other]: otherOutput } = await ended;
    assert.deepEqual([code, otherOutput], [closed === "stdout" ? 0 : 2, ""]);
  });
