import assert from "node:assert/strict";
import { test } from "node:test";
import { printable } from "../../provider/src/common/toolOutput";
import { secretsOf } from "../../provider/src/engine/lifecycle/stateSecrets";
import { summarizeCommand, withSecrets } from "../../provider/src/pacemaker/pcs/commands";

const knowing = (...secrets: string[]) => ({ secrets: { list: () => secrets } });

test("a malformed dump of the CIB is removed, and the diagnosis around it stays", () => {
  const output = [
    "Entity: line 9: parser error : Unescaped '<' not allowed in attributes values",
    "the end of a long password <ops@example.org>",
    "                           ^",
    'error: Could not parse 812 chars: <cib epoch="5">',
    "  2   <configuration>",
    '  3     <nvpair id="a" name="fake" value="hunter2"/>',
    'ter2"/><alert id="al" description="Büro <ops@example.org>"/>',
    "</cib>",
    "550 <ops@example.org>: Recipient address rejected",
  ];
  assert.deepEqual(printable({}, output.join("\n")).split("\n"), [
    output[0],
    "(XML omitted)",
    "error: Could not parse 812 chars: (XML omitted)",
    output.at(-1),
  ]);
});

test("a secret is masked in each spelling, also where two overlap", () => {
  const spellings = [`a&b'c"ü`, "a&amp;b'c&quot;&#xFC;", `a&b\\'c"ü`, `a&b'c\\"\\u00fc`, "a%26b'c%22%C3%BC"];
  for (const text of spellings) assert.equal(printable(knowing(spellings[0]!), `bad: ${text}.`), "bad: [secret].");
  assert.equal(printable(knowing("abcdefgh", "efghijkl"), "abcdefghijkl"), "[secret]");
  assert.equal(printable(knowing("min"), "cibadmin: min"), "cibadmin: [secret]");
});

test("long output keeps its start and its end, and no cut reveals a part of a secret", () => {
  const lines = printable({}, Array.from({ length: 1000 }, (_, index) => `line ${index}`).join("\n")).split("\n");
  assert.deepEqual([lines.length, lines[0], lines[20], lines[40]], [41, "line 0", "(960 lines omitted)", "line 999"]);
  assert.equal(printable(knowing("correct horse"), `${"-".repeat(495)}correct horse`), `${"-".repeat(495)}[secr...`);
});

test("the secrets of a resource are those that are marked, and those that look like one", () => {
  const options = { marked: "m", device: "/dev/sdb", password_script: "/bin/ask", mount: "user=u,password=p" };
  const state = { connection: { hosts: ["a"], password: "c" }, options, __secrets: [["options", "marked"]] };
  assert.deepEqual(secretsOf(state), ["m", "c", options.mount, "p"]);
});

test("an error names a command without its XML, its secrets and its long tail", () => {
  assert.equal(summarizeCommand(["cibadmin", "--xml-text", '<op id="a"/>']), "cibadmin --xml-text ...");
  const command = withSecrets(["resource", "update", "a", "key=value", `note=${"x".repeat(200)}`], ["value"]);
  assert.equal(summarizeCommand(command), "pcs resource update a key=... ...");
});

test("output has no control characters but tabs and line ends", () => {
  assert.equal(printable({}, "a\x1b[2J\tb\rc\r\nd\u202e\u00e4\x9b"), "a\\x1b[2J\tb\\x0dc\nd\\u202e\u00e4\\x9b");
});
