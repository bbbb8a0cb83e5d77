/** How the Python interpreter on a node is chosen. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { pythonCommand } from "../../provider/src/common/python";

const all = ["platform-python", "python3", "python3.11"];

const cases = [
  ["the interpreter of pcs comes first", "#!@/python3.11", all, "python3.11"],
  ["pcs's options are left out", "#!@/platform-python -Es", all, "platform-python"],
  ["a blank may follow #!", "#! @/python3.11", all, "python3.11"],
  ["pcs may start by env", "#!/usr/bin/env python3.11", all, "python3.11"],
  ["python3 serves where pcs is a shell script", "#!/bin/sh", all, "python3"],
  ["python3 serves where pcs's interpreter is gone", "#!@/python3.9", all, "python3"],
  ["python3 serves where pcs is missing", undefined, all, "python3"],
  ["platform-python comes last", undefined, ["platform-python"], "platform-python"],
  ["without any Python, the exit code is 127", undefined, [], undefined],
] as const;

// /bin/sh is dash on Debian and bash on RHEL.
for (const shell of ["/bin/sh", "/bin/bash"])
  for (const [title, firstLine, installed, expected] of cases)
    test(`${shell}: ${title}`, (t) => {
      const bin = mkdtempSync(join(tmpdir(), "pacemaker-interpreter-"));
      t.after(() => rmSync(bin, { recursive: true, force: true }));
      const write = (name: string, text: string) => writeFileSync(join(bin, name), `${text}\n`, { mode: 0o755 });
      for (const name of ["sed", "env"]) symlinkSync(`/usr/bin/${name}`, join(bin, name));
      for (const name of installed) write(name, `#!/bin/sh\nread -r line; printf '%s|' ${name} "$@" "$line"`);
      if (firstLine) write("pcs", firstLine.replace("@", bin));

      const words = pythonCommand("-", "a $b")
        .slice(1)
        .map((word) => word.replace(/\/usr\/libexec|\/usr\/sbin:\/sbin/g, bin));
      const { status, stdout, stderr } = spawnSync(shell, words, {
        argv0: "sh",
        env: { PATH: bin },
        input: "script\n",
        encoding: "utf8",
      });
      if (expected) {
        assert.equal(stdout, `${expected}|-I|-|a $b|script|`);
        assert.equal(stderr, "");
      } else {
        assert.equal(status, 127);
        assert.match(stderr, /python3.*No such file/);
      }
    });

test("no TypeScript or shell file of the provider starts python3 directly", () => {
  const sources = join(__dirname, "../../provider/src");
  const starting = readdirSync(sources, { recursive: true, encoding: "utf8" })
    .filter((name) => /\.(ts|sh)$/.test(name))
    .filter((name) => /python3(", "-| -[Ic-])/.test(readFileSync(join(sources, name), "utf8")));
  assert.deepEqual(starting, []);
});
