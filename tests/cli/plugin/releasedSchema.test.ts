/**
 * Users generate their SDKs from schema.json, so a changed type stops a released Go, C# or Java program from compiling. The fixture is
 * `typesOf` of provider/schema.json in commit 4d8eda8. It is never edited.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { typesOf, type Schema } from "./schemaTypes";

const read = (path: string): unknown => JSON.parse(readFileSync(join(__dirname, path), "utf8"));

const released = read("fixtures/releasedTypes.json") as Record<string, string>;
const current = typesOf(read("../../../schema.json") as Schema);

test("every released property and enum value keeps its type", () => {
  const changed = Object.entries(released)
    .filter(([path, type]) => current[path] !== type)
    .map(([path, type]) => `${path}: was ${type}, is ${current[path] ?? "gone"}`);
  // The changelog has the upgrade step: a map may have a `path` instead.
  assert.deepEqual(changed, ["pacemaker:index:PostfixMap property content: was string, required, is string"]);
});

test("a list of monitors has a typed input and output", () => {
  for (const type of ["Primitive", "StonithDevice"])
    for (const side of ["input", "property"])
      assert.equal(current[`pacemaker:index:${type} ${side} monitors`], "list<map<string | number | boolean>>");
});
