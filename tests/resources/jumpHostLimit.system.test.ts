/** The limit on the length of a `proxy` chain, in each place that accepts a connection. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { after, describe } from "node:test";
import { findConnection } from "../../provider/src/cli/connection";
import { resolveHost } from "../../provider/src/cli/sshConfig/resolve";
import { chainJson, chainOf, tooDeep } from "../ssh/jumpChain";
import { makeKey } from "../ssh/keys";
import { scratch } from "../ssh/scratch";
import { startSshd } from "../ssh/sshd";
import { connectionTo } from "../ssh/support";
import { pool, startRun } from "../support/deployment";

const tooMany = [17, 5000];

test("a command runs through 16 jump hosts", async (t) => {
  const key = makeKey();
  const sshd = await startSshd({ authorized: [key.public] });
  t.after(async () => {
    await pool.closeAll();
    await sshd.stop();
  });
  const hop = connectionTo(sshd.port, {
    user: sshd.user,
    privateKey: key.private,
    hostKeys: { "127.0.0.1": sshd.hostKey.public },
  });
  const host = await pool.openHost(chainOf(16, hop), "127.0.0.1");
  assert.equal((await host.exec(["/bin/echo", "in"])).stdout, "in\n");
});

describe("the command line", () => {
  const cli = { pool, deployment: startRun() };
  const folder = scratch();
  after(() => folder.remove());

  function file(text: string) {
    const path = join(folder.path, "file");
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  }

  const proxyJump = (count: number) =>
    file(`Host node\nProxyJump ${Array.from({ length: count }, (_, at) => `j${at}`).join(",")}\n`);

  test("accepts 16 jump hosts", async () => {
    assert.deepEqual(await findConnection(cli, { connection: file(chainJson(16)) }), chainOf(16));
    let host = await resolveHost("node", { file: proxyJump(16) });
    for (let count = 0; count < 16; count++) host = host.jump!;
    assert.deepEqual([host.alias, host.jump], ["j0", undefined]);
  });

  for (const count of tooMany) {
    test(`refuses ${count} jump hosts in --connection`, async () => {
      await assert.rejects(findConnection(cli, { connection: file(chainJson(count)) }), {
        message: `connection proxy: ${tooDeep}`,
      });
    });

    test(`refuses ${count} jump hosts in ProxyJump`, async () => {
      await assert.rejects(resolveHost("node", { file: proxyJump(count) }), {
        message:
          "--ssh-config: ProxyJump leads to node through more than 16 jump hosts in a row, which is the limit of a " +
          "connection. Use a shorter route",
      });
    });
  }
});
