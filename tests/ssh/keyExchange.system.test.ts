/** The key exchange algorithm that a real sshd and our client agree on. */
import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { endpointOf } from "../../provider/src/ssh/endpoint";
import { createPool } from "../../provider/src/ssh/pool";
import { fetchHostKey } from "../../provider/src/ssh/presentedKeys";
import { writeFileSync } from "node:fs";
import { getDiffieHellman } from "node:crypto";
import { join } from "node:path";
import { makeKey } from "./keys";
import { scratch } from "./scratch";
import { startSshd, type Sshd } from "./sshd";
import { connectionTo, until } from "./support";

const address = "127.0.0.1";
const key = makeKey();
const groupExchange = "diffie-hellman-group-exchange-sha256";

async function serverOffering(t: TestContext, ...algorithms: string[]) {
  // A moduli file with a single small prime keeps group exchange fast.
  const folder = scratch();
  t.after(() => folder.remove());
  const moduli = join(folder.path, "moduli");
  const prime = getDiffieHellman("modp14").getPrime("hex");
  writeFileSync(moduli, `20240101000000 2 6 100 2047 2 ${prime}\n`);
  const sshd = await startSshd({
    authorized: [key.public],
    config: [`KexAlgorithms ${algorithms.join(",")}`, `ModuliFile ${moduli}`, "LogLevel DEBUG1"],
  });
  t.after(() => sshd.stop());
  return sshd;
}

const connectionOf = (sshd: Sshd) =>
  connectionTo(sshd.port, { user: sshd.user, privateKey: key.private, hostKeys: { [address]: sshd.hostKey.public } });

async function logIn(t: TestContext, sshd: Sshd, jump?: Sshd) {
  const pool = createPool();
  t.after(() => pool.closeAll());
  const proxy = jump && { proxy: connectionOf(jump) };
  await pool.openHost({ ...connectionOf(sshd), ...proxy }, address);
}

async function negotiated(sshd: Sshd) {
  const found = () => /kex: algorithm: (\S+)/.exec(sshd.log())?.[1];
  await until("sshd logs the algorithm", () => found() !== undefined);
  return found();
}

const group16 = "diffie-hellman-group16-sha512";

for (const fixed of ["diffie-hellman-group14-sha256", group16, "diffie-hellman-group18-sha512"])
  test(`a login prefers ${fixed} to group exchange`, async (t) => {
    const sshd = await serverOffering(t, groupExchange, fixed);
    await logIn(t, sshd);
    assert.equal(await negotiated(sshd), fixed);
  });

test("a jump host and the node behind it both get the fixed group", async (t) => {
  const jump = await serverOffering(t, groupExchange, group16);
  const node = await serverOffering(t, groupExchange, group16);
  await logIn(t, node, jump);
  assert.equal(await negotiated(jump), group16);
  assert.equal(await negotiated(node), group16);
});

test("fetching a host key uses the fixed group", async (t) => {
  const sshd = await serverOffering(t, groupExchange, group16);
  await fetchHostKey(endpointOf(connectionOf(sshd), address));
  assert.equal(await negotiated(sshd), group16);
});

test("an elliptic curve is preferred to a fixed group", async (t) => {
  const sshd = await serverOffering(t, group16, "curve25519-sha256");
  await logIn(t, sshd);
  assert.equal(await negotiated(sshd), "curve25519-sha256");
});

test("group exchange is used if the server offers nothing else", async (t) => {
  const sshd = await serverOffering(t, groupExchange);
  await logIn(t, sshd);
  assert.equal(await negotiated(sshd), groupExchange);
});
