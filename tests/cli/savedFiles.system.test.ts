/** Files as Windows saves them, on the command line and in a connection, with the real sshd, ssh-agent and `ssh -G`. */
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { after, before, test } from "node:test";
import { findConnection } from "../../provider/src/cli/connection";
import { run } from "../../provider/src/cli/run";
import { withReadableConfig } from "../../provider/src/cli/sshConfig/readableConfig";
import { resolveHost } from "../../provider/src/cli/sshConfig/resolve";
import type { Connection } from "../../provider/src/common/connection";
import { connectionSchema } from "../../provider/src/ssh/connectionSchema";
import { loadSshCredentials } from "../../provider/src/ssh/identity";
import { createPool } from "../../provider/src/ssh/pool";
import { makeKey } from "../ssh/keys";
import { scratch } from "../ssh/scratch";
import { startSshd, type Sshd } from "../ssh/sshd";
import { createCli } from "../support/cli";
import { readAsUtf8, savedAs } from "../support/encodings";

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

  test(`--ssh-config, and the files that it includes and names, in ${way}`, async () => {
    file("conf d/1.conf", save(`HostName ${address}\nPort ${sshd.port}\n`));
    file("conf d/2.conf", `Port 1\nUser ${sshd.user}\n`);
    file("conf d/.0.conf", "Port 2\n");
    const text = `Host other
      Include ${file("other", save("Port 3\n"))}
    Host node
      ProxyJump jump
    Host *
      Include "${folder.path}/conf d/*.conf" ${folder.path}/missing # a comment
      IdentityFile ${file("key", save(key.private))}
      UserKnownHostsFile ${file("known", save(knownHosts()))}
      GlobalKnownHostsFile none\n`;
    for (const content of [text, save(text)]) {
      const hop = { ...route(), privateKey: key.private, knownHosts: knownHosts().replace(/^(\S+ \S+ \S+).*/, "$1") };
      const found = await findConnection(cli, { host: ["node"], "ssh-config": file("config", content) });
      assert.deepEqual(found, { ...hop, proxy: hop });
    }
  });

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

test("known_hosts to which PowerShell has appended is read, also for a revoked key", async () => {
  const values = { host: [address], port: String(sshd.port), user: sshd.user, identity: file("key", key.private) };
  const appended = (first: string, second: string) =>
    findConnection(cli, {
      ...values,
      "known-hosts": file("known", Buffer.concat([Buffer.from(first), utf16(second)])),
    });
  await assertLogin(await appended("# hosts\n", knownHosts()));
  await assert.rejects(assertLogin(await appended(knownHosts(), `@revoked ${knownHosts()}`)), /revoked/);
});

test("what cannot be decoded is refused with the cause, and is not quoted", async () => {
  const connection = file("connection", Buffer.from('{\n"password": "sécret" }', "latin1"));
  await assert.rejects(findConnection(cli, { connection }), {
    message: `${connection} has a character in line 2 that is neither UTF-8 nor UTF-16. Save it as UTF-8`,
  });
  const cause = "is neither UTF-8 nor complete UTF-16: it is cut off, mixes both, or is not text. Save it as UTF-8";
  const binary = file("binary", Buffer.from([0x50, 0x4b, 3, 4, 0, 0]));
  await assert.rejects(findConnection(cli, { host: [address], "known-hosts": binary }), {
    message: `${binary} ${cause}`,
  });
  const cut = file("cut", utf16("Port 1\n").subarray(0, -1));
  await assert.rejects(resolveHost("node", { file: file("config", `Include ${cut}\n`) }), {
    message: `--ssh-config: ${cut} ${cause}`,
  });
  await assert.rejects(assertLogin({ ...route(), knownHosts: knownHosts(), password: utf16("sécret").toString() }), {
    message:
      `${address}:${sshd.port}: connection.password is UTF-16 that was read as UTF-8, which has destroyed a character ` +
      "in line 1. Save it as UTF-8.",
  });
});

test("an error of ssh names the user's file and line", async () => {
  const config = file("config", utf16("Host node\r\nNonsense yes\r\n"));
  await assert.rejects(resolveHost("node", { file: config }), new RegExp(`${config}: line 2: Bad configuration`));
});

test("ssh still refuses to include a file that others may write", async () => {
  const open = file("open", "Port 1\n");
  chmodSync(open, 0o666);
  const config = file("config", utf16(`Include ${open}\n`));
  await assert.rejects(resolveHost("node", { file: config }), /Bad owner or permissions on \S+\/open/);
});

test("ssh gets copies of its default files only if it needs them, and they are removed", async () => {
  const defaults = { user: file("home/config", "Include more\n"), system: file("etc/config", "Include more\n") };
  file("etc/more", "Port 1\nUser system\n");
  file("home/more", Buffer.from("# für mich\r\nPort 2\r\n", "latin1"));
  assert.equal(await withReadableConfig(undefined, ({ file }) => Promise.resolve(file), defaults), undefined);
  file("home/more", utf16("Port 2\n"));
  const { copy, host } = await withReadableConfig(
    undefined,
    async ({ file }) => ({ copy: file!, host: await resolveHost("node", { file }) }),
    defaults,
  );
  assert.deepEqual([host.port, host.user, existsSync(dirname(copy))], [2, "system", false]);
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
