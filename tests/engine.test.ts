/** What a provider's process learns of its run, started as Pulumi starts it: the processes between have the names that they have there. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import test, { after } from "node:test";
import { readPsField } from "../provider/src/pulumi/processTree";

const folder = mkdtempSync(join(tmpdir(), "pacemaker-engine-"));
after(() => rmSync(folder, { recursive: true }));

function written(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

/** Starts the next one of a chain of processes, each with the name and the words that it is given. */
const starter = written(
  "starter.js",
  `const [[argv0, ...words], ...rest] = JSON.parse(process.env.CHAIN);
require("node:child_process").execFileSync(process.execPath, rest.length > 0 ? [__filename, ...words] : words, {
  argv0, stdio: "inherit", env: { ...process.env, CHAIN: JSON.stringify(rest) },
});`,
);

/**
 * @param between the processes from the CLI on, as their command lines show them
 * @param script what the provider's process runs, and the words that it is given
 */
function learnt(
  between: string[][],
  [script = "", ...words]: string[],
  env: NodeJS.ProcessEnv = {},
): unknown {
  const path = written(
    script,
    `require(${JSON.stringify(require.resolve("tsx/cjs"))});
const engine = require(${JSON.stringify(require.resolve("../provider/src/pulumi/engine"))});
const { PulumiHost } = require(${JSON.stringify(require.resolve("../provider/src/pulumi/host"))});
const host = new PulumiHost(engine.connectEngine());
console.log(JSON.stringify({ address: engine.engineAddress(), isPreview: host.isPreviewCommand(), asksAboutAll: host.checksAllResources() }));`,
  );
  const CHAIN = JSON.stringify([...between, ["node", path, ...words]]);
  return JSON.parse(
    execFileSync(process.execPath, [starter], {
      encoding: "utf8",
      env: { ...process.env, ...env, CHAIN },
    }),
  );
}

const address = "127.0.0.1:4711";
const preview = ["/usr/bin/pulumi", "preview"];
const dynamic = ["cmd/dynamic-provider/index.js", address];

const ways: Record<string, [between: string[][], script: string[]]> = {
  "dynamic providers": [[["pulumi-resource-pulumi-nodejs"]], dynamic],
  "dynamic providers, with --logflow and --tracing": [
    [["pulumi-resource-pulumi-nodejs"]],
    [
      dynamic[0]!,
      "--logtostderr",
      "-v=3",
      "--tracing",
      "127.0.0.1:9411",
      address,
    ],
  ],
  "dynamic providers, behind a shim for node": [
    [["pulumi-resource-pulumi-nodejs"], ["volta-shim", ...dynamic]],
    dynamic,
  ],
  "the plugin as a program": [
    [],
    ["pulumi-resource-pacemaker", "--logtostderr", address],
  ],
  "the plugin by its PulumiPlugin.yaml": [
    [["pulumi-language-nodejs"]],
    ["cmd/run-plugin/index.js", "plugin", address],
  ],
};

for (const [way, [between, script]] of Object.entries(ways))
  test(`the engine and the command of the run are found: ${way}`, () => {
    assert.deepEqual(
      learnt([[...preview, "-t", "**::db"], ...between], script),
      {
        address,
        isPreview: true,
        asksAboutAll: false,
      },
    );
  });

test("the CLI is found under another name", () => {
  assert.deepEqual(learnt([["/opt/pulumi-3.259", "preview"]], dynamic), {
    address,
    isPreview: true,
    asksAboutAll: true,
  });
});

test("a run whose command line is not found may leave resources out", () => {
  assert.deepEqual(learnt([preview, ["sandbox"]], dynamic), {
    address,
    isPreview: false,
    asksAboutAll: false,
  });
});

test("any other process learns nothing", () => {
  assert.deepEqual(learnt([preview], ["index.js", address]), {
    isPreview: false,
    asksAboutAll: true,
  });
});

test("with its legacy diff, Pulumi does not ask about all resources", () => {
  for (const value of ["true", ""])
    assert.deepEqual(
      learnt([preview], dynamic, { PULUMI_ENABLE_LEGACY_DIFF: value }),
      { address, isPreview: true, asksAboutAll: value === "" },
    );
});

const hasPs = spawnSync("ps", ["-p", String(process.pid)]).status === 0;

test(
  "ps says of a process what /proc does, where there is none",
  { skip: !hasPs && "there is no such ps" },
  () => {
    const pid = String(process.pid);
    assert.equal(readPsField("ppid", pid), String(process.ppid));
    assert.match(readPsField("command", pid), /node/);
  },
);
