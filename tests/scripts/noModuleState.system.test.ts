import assert from "node:assert/strict";
import { test } from "node:test";
import { ESLint } from "eslint";
import tseslint from "typescript-eslint";

/** Lints a text with the repository's configuration, as if it were the given file. */
async function findings(code: string, filePath = "provider/src/example.ts") {
  const eslint = new ESLint({
    overrideConfig: [tseslint.configs.disableTypeChecked as never, { rules: { "local/tests-assert": "off" } }],
  });
  const [result] = await eslint.lintText(code, { filePath });
  assert.equal(result?.fatalErrorCount, 0);
  return result.messages.filter(({ ruleId }) => ruleId === "local/no-module-state").length;
}

test("mutable state at the top level of a provider module is refused", async () => {
  for (const code of [
    "export let count = 0;",
    "const seen = new WeakMap<object, string>();",
    "const state = { ids: new Set<string>() };",
    "const list: string[] = []; export const add = (id: string) => list.push(id);",
    "const flags = { on: false }; export function start() { flags.on = true; }",
    "export const { openHost } = createPool();",
    "export class Registry { static all = 0; }",
  ])
    assert.equal(await findings(code), 1, code);
});

test("constants, lookup tables and local state are accepted", async () => {
  for (const code of [
    "export const names = new Set(['a', 'b']);",
    "export const limits = { most: 3 }; export const twice = limits.most * 2;",
    "export function collect() { let count = 0; const ids = new Set(); return [++count, ids]; }",
  ])
    assert.equal(await findings(code), 0, code);
});

test("the rule does not apply to tests", async () => {
  assert.equal(await findings("export let count = 0;", "tests/example.ts"), 0);
});
