/** Files as Windows saves them, on the command line and in a connection, with the real sshd, ssh-agent and `ssh -G`. */
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { after, before, test } from "node:test";
import { findConnection } from "../../provider/src/cli/connection";
import { run } from "../../provider/src/cli/run";
import { notText } from "../../provider/src/common/textEncoding";
import { resolveHost } from "../../provider/src/cli/sshConfig/resolve";
import type { Connection } from "../../provider/src/common/connection";
import { connectionSchema } from "../../provider/src/ssh/connectionSchema";
import { loadSshCredentials } from "../../provider/src/ssh/identity";
import { createPool } from "../../provider/src/ssh/pool";
import { makeKey } from "../ssh/keys";
import { scratch } from "../ssh/scratch";
import { startSshd, type Sshd } from "../ssh/sshd";
import { createCli } from "../support/cli";
import { readAsUtf8, savedAs, savedAsUtf8 } from "../support/encodings";

delete process.env.SSH_AUTH_SOCK;

const address = "127.0.0.1";
const key = makeKey();
const folder = scratch();
const pool = createPool();
const cli = createCli(pool);
const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le");
let sshd: Sshd;

before(async () => {
  sshd = await startSshd({ authorized: [key.public] });
});
after(async () => {
  await pool.closeAll();
  await sshd.stop();
  folder.remove();
});

function file(name: string, content: string | Buffer): string {
  const path = join(folder.path, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode: 0o600 });
  return path;
}

const knownHosts = () => `[${address}]:${sshd.port} ${sshd.hostKey.public}\n`;
const route = () => ({ hosts: [address], port: sshd.port, user: sshd.user });

async function assertLogin(connection: Connection) {
  const host = await pool.openHost(connectionSchema.parse(connection), address);
  assert.equal((await host.exec(["/bin/echo", "in"])).stdout, "in\n");
}

for (const [way, save] of Object.entries(savedAs)) {
  test(`--connection, --identity and --known-hosts in ${way}`, async () => {
    const connection = { ...route(), password: "sécret" };
    const found = await findConnection(cli, {
      connection: file("connection", save(JSON.stringify(connection, undefined, 2))),
      identity: file("key", save(key.private)),
      "known-hosts": file("known", save(knownHosts())),
    });
    assert.deepEqual(found, { ...connection, privateKey: key.private, knownHosts: knownHosts() });
  });

  test(`--plan in ${way}`, async () => {
    const plan = { steps: [], diagnostics: [{ severity: "error", message: "für später" }] };
    const args = ["preview", "--host", address, "--plan", file("plan", save(JSON.stringify(plan, undefined, 2)))];
    let stderr = "";
    await run(args, { out() {}, err: (text) => (stderr += text) }, pool);
    assert.equal(stderr, "Pulumi's own preview failed:\nfür später\n");
  });

  test(`the files that --ssh-config names, in ${way}`, async () => {
    const text = `HostName ${address}
      Port ${sshd.port}
      User ${sshd.user}
      IdentityFile ${file("key", save(key.private))}
      UserKnownHostsFile ${file("known", save(knownHosts()))}
      GlobalKnownHostsFile none\n`;
    assert.deepEqual(await findConnection(cli, { host: ["node"], "ssh-config": file("config", text) }), {
      ...route(),
      privateKey: key.private,
      knownHosts: knownHosts().replace(/^(\S+ \S+ \S+).*/, "$1"),
    });
  });
}

for (const [way, save] of Object.entries(savedAsUtf8)) {
  test(`the strings of a connection and of its jump host, from files in ${way}`, async () => {
    for (const index of [0, 1]) {
      const read = (text: string) => readAsUtf8(save(text))[index]!;
      const hop = { ...route(), privateKey: read(key.private) };
      const proxy = { ...hop, hostKeys: { [address]: read(`${sshd.hostKey.public} Jürgen\n`) } };
      await assertLogin({ ...hop, knownHosts: read(`# Jürgen\n${knownHosts()}`), proxy });
      const endpoint = { host: "a", port: 22, user: "root", label: "a" };
      assert.equal(loadSshCredentials({ hosts: ["a"], password: read("secret\n") }, endpoint).password, "secret");
    }
  });
}

test("the standard input is decoded like a file", () => {
  const script = `require("./provider/src/cli/connection").findConnection(undefined, { connection: "-" })
    .then(({ hosts }) => console.log(hosts[0]))`;
  const input = utf16('{ "hosts": ["node"] }\r\n');
  const options = { input, encoding: "utf8", cwd: join(__dirname, "../..") } as const;
  assert.equal(spawnSync(process.execPath, ["--import", "tsx", "-e", script], options).stdout, "node\n");
});

test("a file that cannot be decoded is refused with the cause, and is not quoted", async () => {
  const connection = file("connection", Buffer.from('{\n"password": "sécret" }', "latin1"));
  await assert.rejects(findConnection(cli, { connection }), { message: `${connection} ${notText}` });
  const mixed = file("mixed", Buffer.concat([Buffer.from(knownHosts()), utf16(`@revoked ${knownHosts()}`)]));
  await assert.rejects(findConnection(cli, { host: [address], "known-hosts": mixed }), {
    message: `${mixed} ${notText}`,
  });
  const config = file("config", `UserKnownHostsFile ${mixed}\n`);
  await assert.rejects(findConnection(cli, { host: [address], "ssh-config": config }), /mixed, which cannot.*UTF-16/);
});

test("a string of a connection that was read from UTF-16 is refused with the cause", async () => {
  const given = { privateKey: key.private, knownHosts: knownHosts(), password: "a", privateKeyPassword: "b" };
  for (const [name, text] of Object.entries(given))
    await assert.rejects(
      assertLogin({ ...route(), ...given, [name]: utf16(text).toString() }),
      new RegExp(`connection.${name} .*UTF-16`),
    );
  const hostKeys = { [address]: utf16(sshd.hostKey.public).toString() };
  await assert.rejects(assertLogin({ ...route(), ...given, hostKeys }), /UTF-16/);
});

test("a configuration that ssh cannot read is refused with its path and the cause", async () => {
  const refusal = /\/saved\b[^]*Save it as UTF-8 without a byte order mark/;
  for (const save of Object.values(savedAs))
    await assert.rejects(resolveHost("node", { file: file("saved", save("# a comment\nPort 2\n")) }), refusal);
  for (const content of ["\uFEFFPort 2\n", utf16("Port 2\n"), utf16("Port 2\n").swap16()])
    await assert.rejects(resolveHost("node", { file: file("config", `Include ${file("saved", content)}\n`) }), refusal);
  const readable = file("config", Buffer.from("# für mich\r\nPort 2\r\n", "latin1"));
  assert.equal((await resolveHost("node", { file: readable })).port, 2);
});

test("an encrypted IdentityFile in UTF-16 selects its key in the agent", async (t) => {
  const socket = join(folder.path, "agent");
  const agent = spawn("ssh-agent", ["-D", "-a", socket]);
  t.after(() => agent.kill());
  await once(agent.stdout, "data");
  execFileSync("ssh-add", ["-q", "-"], { input: key.private, env: { ...process.env, SSH_AUTH_SOCK: socket } });
  const plain = file("to lock", key.private);
  execFileSync("ssh-keygen", ["-q", "-p", "-a", "1", "-N", "passphrase", "-f", plain]);
  const locked = file("locked", utf16(readFileSync(plain, "utf8")));
  const config = file("config", `IdentityFile ${locked}\nIdentitiesOnly yes\nIdentityAgent ${socket}\n`);
  const { privateKey } = await findConnection(cli, { host: [address], "ssh-config": config });
  assert.equal(privateKey, key.public.split(" ", 2).join(" "));
});
