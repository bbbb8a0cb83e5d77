/** Tests how the content of secret files is redacted from the output of a failed command. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { buildFileScript } from "../../../provider/src/engine/files/script";
import { ownWords } from "../../../provider/src/pacemaker/model/files";

const folder = realpathSync(mkdtempSync(join(tmpdir(), "pacemaker-secret-")));
test.after(() => rmSync(folder, { recursive: true }));

function shown(content: string, check: string[]): string {
  const { uid, gid } = userInfo();
  const file = { path: join(folder, "map"), content, mode: "0600", owner: `${uid}`, group: `${gid}` };
  const { stdout } = spawnSync("/usr/bin/python3", ["-I", "-"], {
    encoding: "utf8",
    input: buildFileScript({
      do: "stage",
      id: "p",
      isTrial: true,
      paths: [],
      builds: [],
      files: [file],
      checks: [check],
      reports: [],
    }),
  });
  return JSON.parse(stdout).failed[0].words;
}

const printing = (text: string) => ["/bin/sh", "-c", 'printf %s "$0"; exit 1', text];

test("the provider's own message is not redacted, but the same text from a tool is", () => {
  const line = "write root admin@example.org\n";
  assert.equal(
    shown("root admin@example.org\n", printing(line + ownWords + line + line)),
    `write root [secret]\n${line}write root [secret]\n`,
  );
  assert.equal(shown("found\n", ["/no/tool"]), "/no/tool: not found");
});

test("a secret is redacted even if its letter case differs or it is truncated", () => {
  assert.equal(
    shown("Canary-Key secret\n", printing('"canary-key" "Canary-K..." wait...')),
    '"[secret]" "[secret]..." wait...',
  );
});

test("the BEGIN and END lines of a PEM file are not secret, but the lines between them are", () => {
  const pem = "-----BEGIN PRIVATE KEY-----\nQ2FuYXJ5\n-----END PRIVATE KEY-----\n";
  assert.equal(shown(pem, printing("private/auth Q2FuYXJ5")), "private/auth [secret]");
});
