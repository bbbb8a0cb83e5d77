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
    for (const name of ["zod", "@pulumi/pulumi"]) write(`node_modules/${name}/index.js`, "");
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

test("a type may be imported from a lower floor, and from a package that a program must not load", () => {
  const result = cruise({
    "pacemaker/a.ts": declaresType,
    "mail/b.ts": importsType("../pacemaker/a"),
    "index.ts": importsType("zod"),
  });
  assert.deepEqual(result, { fails: false, rules: [] });
});

test("the lint refuses a type from a higher floor, and one from a folder without a floor", () => {
  const result = cruise({
    "mail/a.ts": declaresType,
    "pacemaker/b.ts": importsType("../mail/a"),
    "unlisted/c.ts": declaresType,
    "cli/d.ts": importsType("../unlisted/c"),
  });
  assert.deepEqual(result, { fails: true, rules: ["folder-without-floor", "floor-pacemaker"] });
});

test("the lint refuses a program that loads zod, and modules that import each other", () => {
  const result = cruise({
    "index.ts": loads("./resources/a"),
    "resources/a.ts": loads("zod"),
    "common/b.ts": importsType("./c"),
    "common/c.ts": `${loads("./b")}\n${declaresType}`,
  });
  assert.deepEqual(result, { fails: true, rules: ["no-circle", "program-loads-no-provider"] });
});

test("the lint refuses pure code that imports code with effects, and handlers that load Pulumi's SDK", () => {
  const result = cruise({
    "ssh/a.ts": declaresType,
    "mail/queues/model/b.ts": importsType("../../../ssh/a"),
    "provider.ts": loads("./resources/c"),
    "resources/c.ts": loads("@pulumi/pulumi"),
  });
  assert.deepEqual(result, { fails: true, rules: ["pure-has-no-effects", "pulumi-only-at-the-edge"] });
});
