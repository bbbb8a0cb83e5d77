/** Read-only commands share one SSH session, and must behave as if each had a session of its own. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import test from "node:test";
import { createPool } from "../../provider/src/ssh/pool";
import { openReadSession } from "../../provider/src/ssh/session";
import { contract } from "./contract";
import { makeKey } from "./keys";
import { scratch } from "./scratch";
import { startSshd } from "./sshd";
import { connectionTo, refused, SHORT } from "./support";

contract("one session", (authorized) => startSshd({ authorized }), true);

const reads = { reads: true };

async function hostWith(t: test.TestContext, config: string[], inSessions = true) {
  const key = makeKey();
  const sshd = await startSshd({ authorized: [key.public], config });
  const pool = createPool({ ...SHORT, tcp: 5_000, ready: 10_000, exitStatusGrace: 5_000 });
  if (inSessions) pool.readInSessions();
  t.after(async () => {
    await pool.closeAll();
    await sshd.stop();
  });
  const connection = connectionTo(sshd.port, {
    user: sshd.user,
    privateKey: key.private,
    hostKeys: { "127.0.0.1": sshd.hostKey.fingerprint },
  });
  const host = await pool.openHost(connection, "127.0.0.1");
  const commands = () => sshd.log().match(/Starting session: command/g)?.length;
  return { host, commands, pool };
}

test("read-only commands share one SSH session, and another command opens its own", async (t) => {
  const { host, commands } = await hostWith(t, []);
  for (let count = 0; count < 20; count += 1)
    assert.equal((await host.exec(["echo", "x"], { ...reads, rights: "cluster" })).stdout, "x\n");
  assert.equal(commands(), 1);
  await host.exec(["true"]);
  assert.equal(commands(), 2);
});

test("readInSessions applies to its own pool only, including open connections", async (t) => {
  const enabled = await hostWith(t, [], false);
  const other = await hostWith(t, [], false);
  enabled.pool.readInSessions();
  for (const { host } of [enabled, other]) for (let count = 0; count < 3; count += 1) await host.exec(["true"], reads);
  assert.equal(enabled.commands(), 1);
  assert.equal(other.commands(), 3);
});

test("with MaxSessions 1, read-only and other commands can alternate", async (t) => {
  const { host } = await hostWith(t, ["MaxSessions 1"]);
  for (const options of [reads, {}, reads, {}]) assert.equal((await host.exec(["echo", "x"], options)).stdout, "x\n");
});

/** Kills the command's ancestor Python process, which runs the read session. Exits with 3 if there is none. */
const endSession = `one=$PPID
while [ "$(cat /proc/$one/comm)" != python3 ]; do
  one=$(sed 's/.*) . //; s/ .*//' /proc/$one/stat)
  [ "$one" -gt 1 ] || exit 3
done
kill -KILL "$one"; sleep 1`;

test("if the read session dies, the current and later commands run without it", async (t) => {
  const { host } = await hostWith(t, []);
  assert.equal((await host.exec(["sh", "-c", endSession], reads)).code, 3);
  assert.equal((await host.exec(["echo", "x"], reads)).stdout, "x\n");
});

test("read-only commands work on a node without Python", async (t) => {
  const { host } = await hostWith(t, [
    `ForceCommand case "$SSH_ORIGINAL_COMMAND" in *python3*) exit 127 ;; *) eval "$SSH_ORIGINAL_COMMAND" ;; esac`,
  ]);
  for (let count = 0; count < 3; count += 1) assert.equal((await host.exec(["echo", "x"], reads)).stdout, "x\n");
});

test("a command that prints more than 16 MiB is stopped with an error", async (t) => {
  const { host } = await hostWith(t, []);
  const error = await refused(host.exec(["yes"], reads), "configuration");
  assert.match(error.message, /printed more than 16 MiB and was stopped/);
});

test("stdin stays UTF-8 if Python on the node defaults to Latin-1", async (t) => {
  const folder = scratch();
  t.after(() => folder.remove());
  // Simulates a Python in a Latin-1 locale. The wrapper drops -I, which would make Python ignore PYTHONIOENCODING.
  const python = join(folder.path, "python3");
  const text = `#!/bin/sh\nshift\nPYTHONIOENCODING=latin1 exec /usr/bin/python3 "$@"\n`;
  writeFileSync(python, text, { mode: 0o755 });
  const path = `${folder.path}:/usr/bin:/bin`;
  const { host } = await hostWith(t, [`ForceCommand PATH=${path} sh -c "$SSH_ORIGINAL_COMMAND"`]);
  const { stdout } = await host.exec(["cat"], { ...reads, stdin: "grüße" });
  assert.equal(stdout, "grüße");
});

test("a read session's channel is closed if it opens after the start timeout", async () => {
  let closed = 0;
  const channel = Object.assign(new PassThrough(), { stderr: new PassThrough(), close: () => (closed += 1) });
  const ssh = {
    exec: (_: string, done: (error: undefined, opened: unknown) => void) => setTimeout(done, 50, undefined, channel),
  };
  assert.equal(await openReadSession({ ssh } as never, 10), undefined);
  await new Promise((resolve) => setTimeout(resolve, 100));
  assert.equal(closed, 1);
});
