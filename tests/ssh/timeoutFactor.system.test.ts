/** The connection's `timeoutFactor`, against a real sshd. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Connection } from "../../provider/src/common/connection";
import { connectionSchema } from "../../provider/src/ssh/connectionSchema";
import { scaleLimit, timeoutAdvice } from "../../provider/src/common/timeoutFactor";
import { createPool } from "../../provider/src/ssh/pool";
import { DEFAULT_SSH_TIMEOUTS, scaleSshTimeouts } from "../../provider/src/ssh/timeouts";
import { listen } from "./fake";
import { makeKey } from "./keys";
import { startSshd, type Sshd } from "./sshd";
import { connectionTo, refused, SHORT } from "./support";

const address = "127.0.0.1";
const identity = makeKey();
const pool = createPool({ ...SHORT, exitStatusGrace: 10_000 });
let sshd: Sshd;

before(async () => {
  sshd = await startSshd({ authorized: [identity.public] });
});
after(async () => {
  await pool.closeAll();
  await sshd.stop();
});

const open = (more: Partial<Connection>) =>
  pool.openHost(
    connectionTo(sshd.port, {
      privateKey: identity.private,
      hostKeys: { [address]: sshd.hostKey.fingerprint },
      ...more,
    }),
    address,
  );

test("the node enforces the scaled limit of a command", async () => {
  const timeoutArguments = async (more: Partial<Connection>): Promise<string[]> => {
    const { stdout } = await (await open(more)).exec(["sh", "-c", "cat /proc/$PPID/cmdline"], { timeoutSeconds: 42 });
    return stdout.split("\0").slice(0, 4);
  };
  assert.deepEqual(await timeoutArguments({}), ["timeout", "-k", "1", "42"]);
  assert.deepEqual(await timeoutArguments({ timeoutFactor: 30 }), ["timeout", "-k", "30", "1260"]);
});

test("the error of a command prints the scaled limit and names the factor", async () => {
  const host = await open({ timeoutFactor: 3 });
  assert.equal(host.timeoutFactor, 3);
  const { message } = await refused(host.exec(["sleep", "600"], { timeoutSeconds: 0.1 }), "timeout");
  assert.match(message, /did not finish within 0\.3 s/);
  assert.ok(message.endsWith(timeoutAdvice), message);
});

test("the login limit is scaled for each connection, and a jump host inherits the factor", async (t) => {
  const silent = await listen(() => {});
  const hasty = createPool({ ...SHORT, ready: 100 });
  t.after(async () => {
    await hasty.closeAll();
    await silent.stop();
  });
  const direct = connectionTo(silent.port, { password: "unused" });
  const failure = async (more: Partial<Connection>): Promise<string> =>
    (await refused(hasty.openHost({ ...direct, ...more }, address), "connect")).message;
  assert.match(await failure({}), /no ssh banner within 0\.1 s.*timeoutFactor/);
  assert.match(await failure({ timeoutFactor: 3 }), /no ssh banner within 0\.3 s/);
  assert.match(await failure({ timeoutFactor: 4, proxy: direct }), /jump host.*within 0\.4 s/);
  const proxy = { ...direct, timeoutFactor: 2 };
  assert.match(await failure({ timeoutFactor: 4, proxy }), /jump host.*within 0\.2 s/);
});

test("the default changes no limit, and no factor changes the age of a cached failure", () => {
  assert.deepEqual(scaleSshTimeouts({}, DEFAULT_SSH_TIMEOUTS), DEFAULT_SSH_TIMEOUTS);
  const { keepalive, failure, failureAlone } = scaleSshTimeouts({ timeoutFactor: 30 }, DEFAULT_SSH_TIMEOUTS);
  assert.deepEqual([keepalive, failure, failureAlone], [60_000, 60_000, 10_000]);
});

test("a whole limit stays whole", () => {
  assert.equal(scaleLimit({ timeoutFactor: 1.1 }, 100), 110);
  assert.equal(scaleLimit({ timeoutFactor: 1.5 }, 5), 8);
});

test("the factor is a number from 1 to 100, and is absent unless it is set", () => {
  const hosts = [address];
  assert.deepEqual(connectionSchema.parse({ hosts }), { hosts });
  for (const timeoutFactor of [1, 2.5, 100])
    assert.deepEqual(connectionSchema.parse({ hosts, timeoutFactor }), { hosts, timeoutFactor });
  for (const timeoutFactor of [0, 0.9, 101, NaN, Infinity, "30"])
    assert.equal(
      connectionSchema.safeParse({ hosts, timeoutFactor }).error?.issues[0]?.message,
      "must be a number from 1 to 100",
    );
});
