/**
 * Tests how a provider process detects the engine address and the Pulumi command. Each test starts a chain of processes
 * with the same names as in a real Pulumi run.
 */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import test, { after } from "node:test";
import { readPsField } from "../provider/src/engine/pulumi/engine";

const folder = mkdtempSync(join(tmpdir(), "pacemaker-engine-"));
after(() => rmSync(folder, { recursive: true }));

function written(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

/** A script that starts the next process in CHAIN, with the name and arguments given there. */
const starter = written(
  "starter.js",
  `const [[argv0, ...words], ...rest] = JSON.parse(process.env.CHAIN);
require("node:child_process").execFileSync(process.execPath, rest.length > 0 ? [__filename, ...words] : words, {
  argv0, stdio: "inherit", env: { ...process.env, CHAIN: JSON.stringify(rest) },
});`,
);

/**
 * Starts a provider process and returns what it detects about the Pulumi run.
 *
 * @param between the command lines of its ancestor processes, starting with the Pulumi CLI
 * @param script the script that the provider process runs, and its arguments
 */
function detectedRun(between: string[][], [script = "", ...words]: string[], env: NodeJS.ProcessEnv = {}): unknown {
  const path = written(
    script,
    `require(${JSON.stringify(require.resolve("tsx/cjs"))});
const engine = require(${JSON.stringify(require.resolve("../provider/src/engine/pulumi/engine"))});
const { PulumiHost } = require(${JSON.stringify(require.resolve("../provider/src/engine/pulumi/host"))});
const host = new PulumiHost(engine.connectEngine());
console.log(JSON.stringify({ address: engine.engineAddress(), isPreview: host.isPreviewCommand(), asksAboutAll: host.checksAllResources() }));`,
  );
  const CHAIN = JSON.stringify([...between, ["node", path, ...words]]);
  return JSON.parse(
    execFileSync(process.execPath, [starter], { encoding: "utf8", env: { ...process.env, ...env, CHAIN } }),
  );
}

const address = "127.0.0.1:4711";
const preview = ["/usr/bin/pulumi", "preview"];
const dynamic = ["cmd/dynamic-provider/index.js", address];

const ways: Record<string, [between: string[][], script: string[]]> = {
  "dynamic providers": [[["pulumi-resource-pulumi-nodejs"]], dynamic],
  "dynamic providers, with --logflow and --tracing": [
    [["pulumi-resource-pulumi-nodejs"]],
    [dynamic[0]!, "--logtostderr", "-v=3", "--tracing", "127.0.0.1:9411", address],
  ],
  "dynamic providers, behind a shim for node": [
    [["pulumi-resource-pulumi-nodejs"], ["volta-shim", ...dynamic]],
    dynamic,
  ],
  "the plugin as a program": [[], ["pulumi-resource-pacemaker", "--logtostderr", address]],
  "the plugin by its PulumiPlugin.yaml": [[["pulumi-language-nodejs"]], ["cmd/run-plugin/index.js", "plugin", address]],
};

for (const [way, [between, script]] of Object.entries(ways))
  test(`detects the engine address and a targeted preview: ${way}`, () => {
    assert.deepEqual(detectedRun([[...preview, "-t", "**::db"], ...between], script), {
      address,
      isPreview: true,
      asksAboutAll: false,
    });
  });

test("detects a Pulumi CLI whose executable has a version suffix", () => {
  assert.deepEqual(detectedRun([["/opt/pulumi-3.259", "preview"]], dynamic), {
    address,
    isPreview: true,
    asksAboutAll: true,
  });
});

test("does not assume that all resources are checked if the CLI's command line is not found", () => {
  assert.deepEqual(detectedRun([preview, ["sandbox"]], dynamic), { address, isPreview: false, asksAboutAll: false });
});

test("a process that is not a provider detects neither an engine address nor a preview", () => {
  assert.deepEqual(detectedRun([preview], ["index.js", address]), { isPreview: false, asksAboutAll: true });
});

test("does not assume that all resources are checked if PULUMI_ENABLE_LEGACY_DIFF is true", () => {
  for (const value of ["true", ""])
    assert.deepEqual(detectedRun([preview], dynamic, { PULUMI_ENABLE_LEGACY_DIFF: value }), {
      address,
      isPreview: true,
      asksAboutAll: value === "",
    });
});

const hasPs = spawnSync("ps", ["-p", String(process.pid)]).status === 0;

test(
  "ps, the fallback for /proc, returns the parent pid and the command of a process",
  { skip: !hasPs && "there is no such ps" },
  () => {
    const pid = String(process.pid);
    assert.equal(readPsField("ppid", pid), String(process.ppid));
    assert.match(readPsField("command", pid), /node/);
  },
);
