/** What only reads goes through one session, and must look as if each command had one of its own. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import test from "node:test";
import { createPool } from "../../provider/src/ssh/pool";
import { openReadSession } from "../../provider/src/ssh/session";
import { contract } from "./contract";
import { makeKey, scratch } from "./keys";
import { startSshd } from "./sshd";
import { connectionTo, refused, SHORT } from "./support";

contract("one session", (authorized) => startSshd({ authorized }), true);

const reads = { reads: true };

async function hostWith(
  t: test.TestContext,
  config: string[],
  inSessions = true,
) {
  const key = makeKey();
  const sshd = await startSshd({ authorized: [key.public], config });
  const pool = createPool({
    ...SHORT,
    tcp: 5_000,
    ready: 10_000,
    exitStatusGrace: 5_000,
  });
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

test("however many commands read, the node is given one", async (t) => {
  const { host, commands } = await hostWith(t, []);
  for (let count = 0; count < 20; count += 1)
    assert.equal(
      (await host.exec(["echo", "x"], { ...reads, rights: "cluster" })).stdout,
      "x\n",
    );
  assert.equal(commands(), 1);
  await host.exec(["true"]);
  assert.equal(commands(), 2);
});

test("readInSessions applies to its own pool only, including open connections", async (t) => {
  const enabled = await hostWith(t, [], false);
  const other = await hostWith(t, [], false);
  enabled.pool.readInSessions();
  for (const { host } of [enabled, other])
    for (let count = 0; count < 3; count += 1) await host.exec(["true"], reads);
  assert.equal(enabled.commands(), 1);
  assert.equal(other.commands(), 3);
});

test("where the node has a single session, it is free for what changes something", async (t) => {
  const { host } = await hostWith(t, ["MaxSessions 1"]);
  for (const options of [reads, {}, reads, {}])
    assert.equal((await host.exec(["echo", "x"], options)).stdout, "x\n");
});

/** Ends the Python above a command, which is what runs the session. */
const endSession = `one=$PPID
while [ "$(cat /proc/$one/comm)" != python3 ]; do
  one=$(sed 's/.*) . //; s/ .*//' /proc/$one/stat)
  [ "$one" -gt 1 ] || exit 3
done
kill -KILL "$one"; sleep 1`;

test("where the session has ended, each command is given by itself", async (t) => {
  const { host } = await hostWith(t, []);
  assert.equal((await host.exec(["sh", "-c", endSession], reads)).code, 3);
  assert.equal((await host.exec(["echo", "x"], reads)).stdout, "x\n");
});

test("and so it is on a node without Python", async (t) => {
  const { host } = await hostWith(t, [
    `ForceCommand case "$SSH_ORIGINAL_COMMAND" in *python3*) exit 127 ;; *) eval "$SSH_ORIGINAL_COMMAND" ;; esac`,
  ]);
  for (let count = 0; count < 3; count += 1)
    assert.equal((await host.exec(["echo", "x"], reads)).stdout, "x\n");
});

test("a flood is stopped at once", async (t) => {
  const { host } = await hostWith(t, []);
  const error = await refused(host.exec(["yes"], reads), "configuration");
  assert.match(error.message, /printed more than 16 MiB and was stopped/);
});

test("input is UTF-8 in every locale of the node", async (t) => {
  const folder = scratch();
  t.after(() => folder.remove());
  // In the place of a node's Python that takes its locale's word: -I would hide that from the variable.
  const python = join(folder.path, "python3");
  const text = `#!/bin/sh\nshift\nPYTHONIOENCODING=latin1 exec /usr/bin/python3 "$@"\n`;
  writeFileSync(python, text, { mode: 0o755 });
  const path = `${folder.path}:/usr/bin:/bin`;
  const { host } = await hostWith(t, [
    `ForceCommand PATH=${path} sh -c "$SSH_ORIGINAL_COMMAND"`,
  ]);
  const { stdout } = await host.exec(["cat"], { ...reads, stdin: "grüße" });
  assert.equal(stdout, "grüße");
});

test("a session that comes too late is closed", async () => {
  let closed = 0;
  const channel = Object.assign(new PassThrough(), {
    stderr: new PassThrough(),
    close: () => (closed += 1),
  });
  const ssh = {
    exec: (_: string, done: (error: undefined, opened: unknown) => void) =>
      setTimeout(done, 50, undefined, channel),
  };
  assert.equal(await openReadSession({ ssh } as never, 10), undefined);
  await new Promise((resolve) => setTimeout(resolve, 100));
  assert.equal(closed, 1);
});
