import test from "node:test";
import { formatArgvForMessage } from "../../provider/src/ssh/command";
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import fc from "fast-check";
import { quoteArgv } from "../../provider/src/common/quote";

test("plain words stay readable, all others are quoted", () => {
  assert.equal(
    quoteArgv(["/usr/sbin/pcs", "resource", "config", "--full", "a=b", ""]),
    "/usr/sbin/pcs resource config --full a=b ''",
  );
  assert.equal(quoteArgv(["echo", "it's $HOME"]), `echo 'it'\\''s $HOME'`);
  assert.equal(quoteArgv(["a=b", "~", "!", "*"]), "'a=b' '~' '!' '*'");
});

test("fish, which reads some backslashes in single quotes otherwise, finds none of these", () => {
  const line = (word: string) => quoteArgv(["echo", word]);
  assert.equal(line(String.raw`%P\n`), String.raw`echo '%P\n'`);
  assert.equal(line(String.raw`a\\n`), String.raw`echo 'a'\\'\n'`);
  assert.equal(line("a\\"), String.raw`echo 'a'\\''`);
  assert.equal(line(String.raw`a\'b`), String.raw`echo 'a'\\''\''b'`);
});

test("NUL and an empty command are refused", () => {
  assert.throws(() => quoteArgv(["echo", "a\0b"]), {
    name: "TypeError",
    message: "a command's argument cannot hold a NUL character",
  });
  assert.throws(() => quoteArgv([]), TypeError);
});

test("a shell reads back every argv unchanged", () => {
  // Every byte but NUL that is valid UTF-8; node gives the shell nothing else.
  const word = fc.oneof(
    fc.string({ unit: "binary" }),
    fc.string({ unit: fc.constantFrom(..."'\"\\$`!*?[]{}()<>|&;#~=% \t\n-ü") }),
  );
  const words = fc.array(
    word.map((text) => Buffer.from(text.replaceAll("\0", "")).toString()),
    { minLength: 1, maxLength: 30 },
  );
  const samples = fc.sample(words, 100);
  const input = samples.map((argv) => quoteArgv(["printf", "%s\\0", ...argv])).join("\n");
  for (const shell of ["sh", "bash"]) {
    const { stdout } = spawnSync(shell, ["-s"], { input, encoding: "utf8" });
    assert.deepEqual(stdout.split("\0").slice(0, -1), samples.flat());
  }
});

test("the first argument is never taken as an assignment or an option of the shell", () => {
  fc.assert(
    fc.property(fc.string({ minLength: 1 }), (name) => {
      fc.pre(!name.includes("\0"));
      assert.match(quoteArgv([name]), /^('|[A-Za-z0-9_/:@%+,.-]+$)/);
    }),
  );
});

test("a message names the arguments of a script, and not its text", () =>
  assert.equal(
    formatArgvForMessage(["/bin/sh", "-c", "set -e\nstart", "sh", "start", "corosync"]),
    "/bin/sh -c SCRIPT sh start corosync",
  ));
