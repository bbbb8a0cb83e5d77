import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { run } from "../../provider/src/cli/run";
import { pages, read } from "./pages";

const pagesWith = (pattern: RegExp): string[] => pages.filter((page) => pattern.test(read(page)));

describe("the documentation", () => {
  test("has no command that redirects the output of adopt", () => {
    assert.deepEqual(pagesWith(/^ {4,}npx pulumi-pacemaker adopt .*>/m), []);
  });

  test("shows exactly the commands that --help lists", async () => {
    let help = "";
    await run(["--help"], { out: (text) => (help += text), err: assert.fail });
    const commands = [...help.matchAll(/^(?:Usage:| {6}) pulumi-pacemaker (\S+)/gm)].map(([, name]) => name);
    const shown = pages
      .flatMap((page) => [...read(page).matchAll(/npx pulumi-pacemaker ([a-z][\w-]+)/g)])
      .map(([, name]) => name);
    assert.deepEqual([...new Set(shown)].sort(), commands.sort());
  });
});
