/** Logs in to a real sshd with keys that have the forced commands of cloud images. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Host } from "../../provider/src/ssh/exec";
import { createPool } from "../../provider/src/ssh/pool";
import { makeKey } from "./keys";
import { startSshd, type Sshd } from "./sshd";
import { connectionTo, refused } from "./support";

const banner = (user: string): string => `echo 'Please login as the user "${user}" rather than the user "root".';echo`;
const unnamed = "the login user of the machine's image";

const cases = [
  { title: "names the user", command: `${banner("ubuntu")};exit 142`, advised: '"ubuntu"' },
  { title: "names the user and exits with 0", command: banner("cloud-user"), advised: '"cloud-user"' },
  {
    title: "has another word order",
    command: "echo Please login as the ec2-user user rather than root user.",
    advised: '"ec2-user"',
  },
  { title: "names no user", command: `${banner("NONE")};exit 142`, advised: unnamed },
  { title: "has an unknown text", command: "echo Go away.;exit 142", advised: unnamed },
].map((one) => ({ ...one, key: makeKey() }));
const plainKey = makeKey();

const pool = createPool();
let server: Sshd;
before(async () => {
  const forced = cases.map(({ command, key }) => `command="${command.replaceAll('"', '\\"')}" ${key.public}`);
  server = await startSshd({ authorized: [...forced, plainKey.public] });
});
after(async () => {
  await pool.closeAll();
  await server.stop();
});

function login(privateKey: string): Promise<Host> {
  const { port, user, hostKey } = server;
  return pool.openHost(
    connectionTo(port, { user, privateKey, hostKeys: { "127.0.0.1": hostKey.fingerprint } }),
    "127.0.0.1",
  );
}

for (const { title, key, advised } of cases)
  test(`advises setting user if the banner ${title}`, async () => {
    const host = await login(key.private);
    const { message } = await refused(host.exec(["true"], { rights: "root" }), "configuration");
    assert.ok(message.endsWith(`Set \`user\` in the connection to ${advised}.`), message);
  });

test("does not return the banner as the output of a command that needs no rights", async () => {
  const host = await login(cases[1]!.key.private);
  assert.match((await refused(host.exec(["true"]), "configuration")).message, /to "cloud-user"\.$/);
});

test("returns the result of a command that quotes the banner and exits with 142", async () => {
  const host = await login(plainKey.private);
  const { code } = await host.exec(["sh", "-c", `echo log:;${banner("ubuntu")};exit 142`]);
  assert.equal(code, 142);
});
