/** Security keys and PuTTY keys, with the real sshd, ssh-agent and `ssh -G`. */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { after, before, describe, type TestContext } from "node:test";
import { findConnection } from "../../provider/src/cli/connection";
import { run } from "../../provider/src/cli/run";
import type { Connection } from "../../provider/src/common/connection";
import { connectionSchema } from "../../provider/src/ssh/connectionSchema";
import { createPool } from "../../provider/src/ssh/pool";
import { makeKey } from "./keys";
import { scratch } from "./scratch";
import { makePuttyKey, makeSecurityKey, securityKeyTypes } from "./otherKeys";
import { startSshd, type Sshd } from "./sshd";
import { connectionTo, refused } from "./support";
import { createCli } from "../support/cli";

const address = "127.0.0.1";
const [good, wrong] = [makeKey(), makeKey()];
const security = makeSecurityKey(securityKeyTypes[0]);
const putty = makePuttyKey("ssh-ed25519", 3);
const oldPutty = makePuttyKey("ssh-rsa", 2);
const folder = scratch();
const pool = createPool();
const cliPool = createPool();
let sshd: Sshd;

before(async () => {
  sshd = await startSshd({ authorized: [good, security, putty, oldPutty].map((key) => key.public) });
});
after(async () => {
  await pool.closeAll();
  // findConnection logs in through the CLI's pool. An open connection would keep sshd's log pipe open, and this process
  // would not exit.
  await cliPool.closeAll();
  await sshd.stop();
  folder.remove();
});

const open = (more: Partial<Connection>) =>
  pool.openHost(
    connectionTo(sshd.port, { user: sshd.user, hostKeys: { [address]: sshd.hostKey.public }, ...more }),
    address,
  );

function file(name: string, text: string) {
  const path = join(folder.path, name);
  writeFileSync(path, text, { mode: 0o600 });
  return path;
}

async function agentWith(t: TestContext, ...keys: { private: string }[]) {
  const own = scratch();
  const socket = join(own.path, "agent");
  const agent = spawn("ssh-agent", ["-D", "-a", socket]);
  t.after(async () => {
    agent.kill();
    await once(agent, "exit");
    own.remove();
  });
  await once(agent.stdout, "data");
  for (const key of keys)
    execFileSync("ssh-add", ["-q", "-"], { input: key.private, env: { ...process.env, SSH_AUTH_SOCK: socket } });
  return socket;
}

describe("privateKey", () => {
  for (const type of securityKeyTypes)
    test(`a key of type ${type} is refused as a FIDO security key, whether plain, escaped, public or encrypted`, async () => {
      const plain = makeSecurityKey(type);
      const locked = makeSecurityKey(type, "passphrase");
      for (const given of [
        { privateKey: plain.private },
        { privateKey: plain.private.replaceAll("\n", "\\n") },
        { privateKey: `${plain.public} me@laptop\n` },
        { privateKey: locked.private },
        { privateKey: locked.private, privateKeyPassword: "passphrase" },
      ])
        assert.equal(
          (await refused(open(given), "configuration")).message,
          `${address}:${sshd.port}: connection.privateKey is a FIDO security key (${type}), which is not supported, ` +
            "not even through an ssh agent. Use an Ed25519, EC or RSA key.",
        );
    });

  test("a PuTTY key is refused with the command that converts it", async () => {
    for (const privateKey of [
      putty.private,
      putty.private.replaceAll("\r\n", " "),
      makePuttyKey("ssh-ed25519", 2).private,
      makePuttyKey("ssh-rsa", 3).private,
    ])
      assert.equal(
        (await refused(open({ privateKey }), "configuration")).message,
        `${address}:${sshd.port}: connection.privateKey is a PuTTY key (.ppk), which is not supported. ` +
          "Convert it to OpenSSH's format: `puttygen <file> -O private-openssh -o <new file>`.",
      );
  });

  test("an RSA key in PuTTY's format 2 logs in", async () => {
    const host = await open({ privateKey: oldPutty.private });
    assert.equal((await host.exec(["/bin/echo", "in"])).stdout, "in\n");
  });

  test("a jump host's security key is refused as a FIDO security key", async () => {
    const proxy = connectionTo(sshd.port, { privateKey: security.private });
    await assert.rejects(open({ privateKey: good.private, proxy }), /is a FIDO security key/);
  });
});

test("a security key in hostKeys is refused as a FIDO security key", () => {
  const { error } = connectionSchema.safeParse({ hosts: [address], hostKeys: { [address]: security.public } });
  assert.deepEqual(
    error?.issues.map(({ message }) => message),
    ["is a FIDO security key (sk-), which is not supported; give the host's Ed25519, EC or RSA key"],
  );
});

describe("the ssh agent", () => {
  const note =
    /Note: the ssh agent's FIDO security keys \(sk-ssh-ed25519@openssh\.com\) are not supported, and were not offered/;

  test("a refused login reports that the agent's security keys were not offered", async (t) => {
    for (const keys of [[security], [wrong, security]]) {
      const agentSocketPath = await agentWith(t, ...keys);
      assert.match((await refused(open({ agentSocketPath }), "auth")).message, note);
    }
  });

  test("a refused login does not mention security keys if the agent has none", async (t) => {
    const agentSocketPath = await agentWith(t, wrong);
    assert.doesNotMatch((await refused(open({ agentSocketPath }), "auth")).message, /FIDO/);
  });

  test("a login succeeds with a supported key when the agent also has a security key", async (t) => {
    const host = await open({ agentSocketPath: await agentWith(t, security, good) });
    assert.equal((await host.exec(["/bin/echo", "in"])).stdout, "in\n");
  });
});

describe("the command line", () => {
  const securityFile = file("id_ed25519_sk", security.private);
  const puttyFile = file("key.ppk", putty.private);
  const securityReason = `${securityFile} is a FIDO security key (sk-ssh-ed25519@openssh.com), which is not supported.`;
  const knownHosts = () => file("known_hosts", `[${address}]:${sshd.port} ${sshd.hostKey.public}\n`);

  const config = (...lines: string[]) =>
    file(
      "config",
      [
        "Host a",
        `HostName ${address}`,
        `Port ${sshd.port}`,
        ...lines,
        `IdentityFile ${folder.path}/missing`,
        `UserKnownHostsFile ${knownHosts()}`,
        "GlobalKnownHostsFile none",
      ].join("\n"),
    );

  async function lint(...args: string[]) {
    let text = "";
    const write = (more: string) => (text += more);
    const code = await run(["lint", ...args], { out: write, err: write }, cliPool);
    return { code, text };
  }

  const withConfig = (...lines: string[]) => lint("--host", "a", "--ssh-config", config(...lines));

  test("--identity with a security key is refused as a FIDO security key", async () => {
    const { code, text } = await lint(
      "--host",
      address,
      "--port",
      String(sshd.port),
      "--known-hosts",
      knownHosts(),
      "--identity",
      securityFile,
    );
    assert.match(text, /is a FIDO security key/);
    assert.equal(code, 1);
  });

  test("if all identity files are unsupported, the error names each file and its key type", async () => {
    const { code, text } = await withConfig(`IdentityFile ${securityFile}`, `IdentityFile ${puttyFile}`);
    assert.equal(
      text.split("\n")[0],
      `pulumi-pacemaker: --ssh-config: there is no key for a. ${securityReason} ${puttyFile} is a PuTTY key (.ppk), ` +
        `which is not supported: convert it with "puttygen FILE -O private-openssh -o NEW_FILE". ` +
        "Set IdentityFile to an Ed25519, EC or RSA key in OpenSSH's format",
    );
    assert.equal(code, 2);
  });

  test("if the agent has only security keys, the error says that they are not supported", async (t) => {
    const { text } = await withConfig(`IdentityAgent ${await agentWith(t, security)}`);
    assert.match(text, /there is no key for a\. The ssh agent's FIDO security keys \(sk-\) are not supported\./);
  });

  test("a skipped identity file is named if the other key is refused", async () => {
    const { code, text } = await withConfig(
      `IdentityFile ${securityFile}`,
      `IdentityFile ${file("wrong", wrong.private)}`,
    );
    assert.match(text, /^auth: .* refused\./);
    assert.ok(text.endsWith(` ${securityReason}\n`), text);
    assert.equal(code, 1);
  });

  test("an unsupported identity file is skipped if another key works", async () => {
    const path = config(`IdentityFile ${securityFile}`, `IdentityFile ${file("good", good.private)}`);
    const connection = await findConnection(createCli(cliPool), { host: ["a"], "ssh-config": path });
    assert.equal(connection.privateKey, good.private);
  });
});
