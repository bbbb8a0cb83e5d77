import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";

const repo = join(__dirname, "../..");
const { scripts } = JSON.parse(readFileSync(join(repo, "package.json"), "utf8")) as { scripts: { lint: string } };

/** The arguments of each call of depcruise for provider/src in `npm run lint`. */
const lintCalls = scripts.lint
  .split(" && ")
  .map((command) => command.split(" "))
  .flatMap(([program, ...args]) => (program === "depcruise" && args.includes("provider/src") ? [args] : []));

/** Makes these calls, with the repository's rules, on a provider/src that has only the given files. */
function cruise(sources: Record<string, string>): { fails: boolean; rules: string[] } {
  const root = mkdtempSync(join(tmpdir(), "pacemaker-layers-"));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  try {
    for (const name of [".dependency-cruiser.mjs", ".dependency-cruiser.runtime.mjs"])
      write(name, readFileSync(join(repo, name), "utf8"));
    write("node_modules/zod/index.js", "");
    for (const [path, text] of Object.entries(sources)) write(`provider/src/${path}`, text);
    const depcruise = join(repo, "node_modules/.bin/depcruise");
    const runs = lintCalls.map((args) => spawnSync(depcruise, args, { cwd: root, encoding: "utf8" }));
    for (const { stderr } of runs) assert.equal(stderr, "");
    return {
      fails: runs.some(({ status }) => status !== 0),
      rules: runs.flatMap(({ stdout }) => [...stdout.matchAll(/error\S* (\S+):/g)].map(([, rule]) => rule!)),
    };
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

const declaresType = "export interface Used { id: string }";
const importsType = (path: string): string => `import type { Used } from "${path}"; export type User = Used;`;
const loads = (path: string): string => `import * as used from "${path}"; export const user = used;`;

test("a type may be imported from a lower layer, and from a package that a program must not load", () => {
  const result = cruise({
    "cluster/a.ts": declaresType,
    "session/b.ts": importsType("../cluster/a"),
    "index.ts": importsType("zod"),
  });
  assert.deepEqual(result, { fails: false, rules: [] });
});

test("the lint refuses a type from a higher layer, and one from a folder without a layer", () => {
  const result = cruise({
    "session/a.ts": declaresType,
    "cluster/b.ts": importsType("../session/a"),
    "unlisted/c.ts": declaresType,
    "commands/d.ts": importsType("../unlisted/c"),
  });
  assert.deepEqual(result, { fails: true, rules: ["layer-cluster", "folder-without-layer"] });
});

test("the lint refuses a program that loads zod, and modules that import each other", () => {
  const result = cruise({
    "index.ts": loads("./sdk/a"),
    "sdk/a.ts": loads("zod"),
    "model/b.ts": importsType("./c"),
    "model/c.ts": `${loads("./b")}\n${declaresType}`,
  });
  assert.deepEqual(result, { fails: true, rules: ["no-circle", "program-loads-no-provider"] });
});
