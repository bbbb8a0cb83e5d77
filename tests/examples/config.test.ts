/** What an example's README says is enough for `pulumi up`: Pulumi refuses a key that has neither a value nor a default. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test, { describe } from "node:test";
import { REPO } from "../../harness/places";

const folder = join(REPO, "examples");
const read = (...path: string[]): string => readFileSync(join(folder, ...path), "utf8");

/** The project file of an example, relative to its folder. */
const projectOf = (example: string): string => (example === "platform" ? "program/Pulumi.yaml" : "Pulumi.yaml");

const pageOf = (example: string): string => read(example, "README.md");

/** The keys that the project declares without a default, or that its program requires if it declares none. */
function neededKeys(example: string): string[] {
  const [, config = ""] = read(example, projectOf(example)).split("\nconfig:\n");
  if (config === "")
    return [...read(example, "index.ts").matchAll(/config\.require.*?\("(\w+)"/g)].map(([, key]) => key!);
  return config
    .split(/^ {2}(?=\w)/m)
    .filter((key) => key !== "" && !/^ {4}default:/m.test(key))
    .map((key) => key.slice(0, key.indexOf(":")));
}

/** The keys that the commands of the README set, without the paths in them. */
const setKeys = (example: string): string[] =>
  [...pageOf(example).matchAll(/^ {4}pulumi config set (?:--\w+ )*'?(\w+)/gm)].map(([, key]) => key!);

test("a command that asks for a secret comes last: a terminal would give it the next line as its answer", () => {
  for (const example of readdirSync(folder)) {
    const commands = pageOf(example).matchAll(/^ {4}.*--secret \S+\n(?= {4}(?!.*--secret \S+$)\S.*)/gm);
    assert.deepEqual([...commands].map(String), [], example);
  }
});

describe("each key that an example needs is set by a command of its README", () => {
  for (const example of readdirSync(folder))
    test(example, () => {
      const needed = neededKeys(example);
      assert.notDeepEqual(needed, []);
      const set = setKeys(example);
      assert.deepEqual(
        needed.filter((key) => !set.includes(key)),
        [],
      );
    });
});
