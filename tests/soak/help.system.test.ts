import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { REPO } from "../../harness/places";
import { parseArguments, parts } from "../../soak/arguments";

test("each soak takes --help", () => {
  for (const part of parts) assert.ok(parseArguments([part, "--help"]).help, part);
  const argv = ["--import", "tsx", "soak/main.ts", "scenarios", "--help"];
  assert.match(execFileSync(process.execPath, argv, { cwd: REPO, encoding: "utf8" }), /^Usage: [^]*healthCheckBusy/);
});
