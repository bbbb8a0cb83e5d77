/** PULUMI_ENABLE_STREAMING_JSON_PREVIEW makes `pulumi preview --json` print engine events instead of steps. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { parsePulumiPreview } from "../../provider/src/cli/preview/steps";
import { ensurePulumi, offlineEnv, pathWith } from "../../harness/pulumiCli";
import { commandArgv } from "./process";

test("preview parses Pulumi's output when streaming JSON is enabled, and rejects a saved event stream with a specific error", async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), "pacemaker-streaming-"));
  t.after(() => rmSync(cwd, { recursive: true }));
  const { bin } = await ensurePulumi(() => undefined);
  const env = {
    ...offlineEnv(cwd),
    HOME: cwd,
    PATH: pathWith(bin, process.env.PATH ?? ""),
    PULUMI_ENABLE_STREAMING_JSON_PREVIEW: "true",
  };
  const run = ([program = "", ...args]: readonly string[]) => spawnSync(program, args, { cwd, env, encoding: "utf8" });
  // The project has no program, so its preview fails, and the command ends before it contacts a node.
  writeFileSync(join(cwd, "Pulumi.yaml"), "name: empty\nruntime: nodejs\n");
  assert.equal(run(["pulumi", "stack", "init", "test"]).status, 0);

  const { stderr } = run([...commandArgv, "preview", "--host", "127.0.0.1"]);
  assert.match(stderr, /^Pulumi's own preview failed:/);

  const { stdout } = run(["pulumi", "preview", "--json"]);
  assert.throws(() => parsePulumiPreview(stdout), /it is a stream of engine events/);
});
