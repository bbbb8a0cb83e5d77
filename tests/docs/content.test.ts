import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { run } from "../../provider/src/commands/run";
import { pages, read } from "./pages";

const pagesWith = (pattern: RegExp): string[] => pages.filter((page) => pattern.test(read(page)));

describe("README.md", () => {
  const lines = read("README.md").trimEnd().split("\n");

  test("has at most 150 lines", () => {
    assert.ok(lines.length <= 150, `it has ${lines.length} lines`);
  });

  test("has the example and the commands to install, try and test on its first screen", () => {
    const screen = lines.slice(0, 40).join("\n");
    const missing = ["new pacemaker.SmtpStack(", "npm install git+", "npm run pack", "npm run demo", "npm test"].filter(
      (text) => !screen.includes(text),
    );
    assert.deepEqual(missing, []);
  });
});

describe("the documentation", () => {
  test("has the commands that install the package only in README.md", () => {
    assert.deepEqual(pagesWith(/^ {4,}npm install .*(\.tgz|git\+)/m), ["README.md"]);
  });

  test("has the lines for sudoers only in docs/security.md", () => {
    assert.deepEqual(pagesWith(/^```sudoers$/m), ["docs/security.md"]);
  });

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
