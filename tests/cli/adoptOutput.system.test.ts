/** `adopt --out`, and what a failed `adopt` prints. The successful command is tested on the lab. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, test, type TestContext } from "node:test";
import { runInNewContext } from "node:vm";
import { checkOutFile, writeOutFile } from "../../provider/src/cli/outFile";
import { run } from "../../provider/src/cli/run";
import { quoteArgv } from "../../provider/src/common/quote";
import { makeKey } from "../ssh/keys";
import { scratch } from "../ssh/scratch";
import { commandArgv, start } from "./process";

function folderFor(t: TestContext): string {
  const folder = scratch();
  t.after(() => folder.remove());
  return folder.path;
}

/** Starts a TCP server that does not speak SSH, and returns the options that make it the only node. */
async function brokenNode(t: TestContext, banner?: string) {
  const identity = join(folderFor(t), "key");
  fs.writeFileSync(identity, makeKey().private);
  let connections = 0;
  const server = createServer((socket) => {
    connections++;
    socket.on("error", () => undefined).resume();
    if (banner !== undefined) socket.end(banner);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const args = ["--host", "127.0.0.1", "--port", String(port), "--identity", identity, "--known-hosts", "/dev/null"];
  return { server, args, connections: () => connections };
}

const assertThrows = (program: string, cause: string) =>
  assert.throws(() => runInNewContext(program), {
    name: "Error",
    message:
      `pulumi-pacemaker adopt failed (${cause}), so this file does not declare the cluster. ` +
      "Fix the error that adopt printed, and run it again.",
  });

describe("adopt --out", () => {
  test("refuses an unusable output path before it contacts a node", async (t) => {
    const node = await brokenNode(t, "");
    const folder = folderFor(t);
    const [file, link] = [join(folder, "index.ts"), join(folder, "link.ts")];
    fs.writeFileSync(file, "mine");
    fs.symlinkSync("missing", link);
    for (const [args, message] of [
      [["--out", file], /index\.ts already exists: .* add --force/],
      [["--out", link], /link\.ts already exists/],
      [["--out", folder, "--force"], /is a folder: name a file/],
      [["--out", `${folder}/new/`], /is a folder: name a file/],
      [["--out", `${folder}/no/index.ts`], /there is no folder .*\/no$/m],
      [["--out", `${file}/index.ts`], /cannot be written: ENOTDIR/],
      [["--out", "/dev/null", "--force"], /is not a regular file/],
      [["--out", ""], /--out needs the name of a file/],
      [["--force"], /--force needs --out FILE/],
    ] as const) {
      let errorOutput = "";
      const output = { out() {}, err: (text: string) => (errorOutput += text) };
      assert.equal(await run(["adopt", ...node.args, ...args], output), 2);
      assert.match(errorOutput, message);
    }
    assert.equal(node.connections(), 0);
    assert.equal(fs.readFileSync(file, "utf8"), "mine");
  });

  test("leaves the file as it is when adopt fails, even with --force", async (t) => {
    const node = await brokenNode(t, "HTTP/1.1 400\r\n");
    const folder = folderFor(t);
    const file = join(folder, "index.ts");
    fs.writeFileSync(file, "mine");
    for (const out of [file, join(folder, "new.ts")]) {
      const args = ["adopt", ...node.args, "--out", out, "--force"];
      assert.equal(await run(args, { out() {}, err() {} }), 1);
    }
    assert.deepEqual(fs.readdirSync(folder), ["index.ts"]);
    assert.equal(fs.readFileSync(file, "utf8"), "mine");
  });

  test("does not replace a file that has appeared since the check", (t) => {
    const folder = folderFor(t);
    const file = join(folder, "index.ts");
    checkOutFile(file, false);
    writeOutFile(file, "first", false);
    assert.throws(() => writeOutFile(file, "second", false), /already exists/);
    assert.deepEqual(fs.readdirSync(folder), ["index.ts"]);
    assert.equal(fs.readFileSync(file, "utf8"), "first");
  });

  test("--force replaces the file in one step, and keeps its mode and a link to it", (t) => {
    const folder = folderFor(t);
    const [file, link] = [join(folder, "index.ts"), join(folder, "link.ts")];
    fs.writeFileSync(file, "old", { mode: 0o600 });
    fs.symlinkSync("index.ts", link);
    const reader = fs.openSync(file, "r");
    t.after(() => fs.closeSync(reader));
    writeOutFile(link, "new", true);
    assert.equal(fs.readFileSync(reader, "utf8"), "old");
    assert.equal(fs.readFileSync(file, "utf8"), "new");
    assert.equal(fs.statSync(file).mode & 0o777, 0o600);
    assert.deepEqual(fs.readdirSync(folder).sort(), ["index.ts", "link.ts"]);
  });
});

describe("a failed adopt prints a program that throws", () => {
  test("after invalid arguments, without including them in the program", async () => {
    const text = '"); secret(); /* `${1}`\n';
    const { code, stdout, stderr } = await start(["--host", "127.0.0.1", "adopt", "--identity", text]).ended;
    assert.equal(code, 2);
    assert.match(stderr, /secret/);
    assert.doesNotMatch(stdout, /secret/);
    assertThrows(stdout, "exit code 2");
  });

  test("when no node can be reached", async (t) => {
    const node = await brokenNode(t, "HTTP/1.1 400\r\n");
    const { code, stdout } = await start(["adopt", ...node.args]).ended;
    assert.equal(code, 1);
    assertThrows(stdout, "exit code 1");
  });

  test("after an exception, even one that is thrown while its modules load", async (t) => {
    const preload = join(folderFor(t), "broken.cjs");
    fs.writeFileSync(
      preload,
      `const Module = require("node:module"), { require: real } = Module.prototype;
      Module.prototype.require = function (id) {
        if (id === "ssh2") throw new Error("ssh2 is broken");
        return real.call(this, id);
      };`,
    );
    const { code, stdout, stderr } = await start(["adopt"], ["-r", preload]).ended;
    assert.equal(code, 1);
    assert.match(stderr, /ssh2 is broken/);
    assertThrows(stdout, "exit code 1");
  });

  for (const sent of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    test(`after ${sent}, and still ends by that signal`, async (t) => {
      const node = await brokenNode(t);
      const { child, ended } = start(["adopt", ...node.args]);
      await Promise.race([once(node.server, "connection"), ended]);
      child.kill(sent);
      const { signal, stdout } = await ended;
      assert.equal(signal, sent);
      assertThrows(stdout, sent);
    });

  test("after a signal while it waits for its standard input", async () => {
    const { child, ended } = start(["adopt", "--connection", "-"]);
    // This is more than a pipe holds, so the write ends only when the command reads.
    await new Promise((done) => child.stdin.write(" ".repeat(4e6), done));
    child.kill("SIGINT");
    assertThrows((await ended).stdout, "SIGINT");
  });

  test("but not on a terminal", () => {
    const command = quoteArgv([...commandArgv, "adopt", "--force"]);
    const { status, stdout } = spawnSync("script", ["-qec", command, "/dev/null"], { encoding: "utf8" });
    assert.equal(status, 2);
    assert.match(stdout, /--force needs --out/);
    assert.doesNotMatch(stdout, /throw/);
  });

  test("but another command that fails prints nothing to stdout", async () => {
    const { code, stdout } = await start(["status", "adopt"]).ended;
    assert.deepEqual({ code, stdout }, { code: 2, stdout: "" });
  });
});
