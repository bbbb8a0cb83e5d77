/** `--ssh-config`, with the real `ssh -G`, ssh-agent and sshd. */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import { after, before, describe, test, type TestContext } from "node:test";
import { programHeader } from "../../provider/src/cli/adopt/header";
import { defineCommand } from "../../provider/src/cli/command";
import { connectionOptions, findConnection, findConnectionWithOrigin } from "../../provider/src/cli/connection";
import { commandName, run } from "../../provider/src/cli/run";
import { sshConfigFile } from "../../provider/src/cli/sshConfig/option";
import { resolveHost } from "../../provider/src/cli/sshConfig/resolve";
import type { Connection } from "../../provider/src/common/connection";
import { createPool } from "../../provider/src/ssh/pool";
import { trustedHostKeys } from "../../provider/src/ssh/knownKeys";
import { makeKey } from "../ssh/keys";
import { scratch } from "../ssh/scratch";
import { startSshd, type Sshd } from "../ssh/sshd";
import { start } from "./process";
import { createCli } from "../support/cli";

delete process.env.SSH_AUTH_SOCK;

const pool = createPool();
const folder = scratch();
after(() => folder.remove());

function file(name: string, text: string): string {
  const path = join(folder.path, name);
  writeFileSync(path, text, { mode: 0o600 });
  return path;
}

const [key, jumpKey, wrongKey] = [makeKey(), makeKey(), makeKey()];
const lockedKey = makeKey("ed25519", "passphrase");
const keyFile = file("key", key.private);
const jumpKeyFile = file("jump key", jumpKey.private);
const wrongKeyFile = file("wrong", wrongKey.private);
const lockedKeyFile = file("locked", lockedKey.private);

/** Writes an ssh config. Its `Host *` block keeps ssh from using the current user's keys and known hosts. */
const config = (text: string): string =>
  file(
    "config",
    `${text}
    Host *
      IdentityFile ${folder.path}/missing
      UserKnownHostsFile ${folder.path}/known_hosts
      GlobalKnownHostsFile none\n`,
  );

async function cli(...args: string[]) {
  let [stdout, stderr] = ["", ""];
  const code = await run(args, { out: (text) => (stdout += text), err: (text) => (stderr += text) }, pool);
  return { code, stdout, stderr };
}

describe("the optional FILE argument of --ssh-config", () => {
  async function parsed(takesWords: boolean, ...args: string[]) {
    let found: unknown;
    await defineCommand({
      usage: "",
      help: "",
      options: connectionOptions,
      takesWords,
      run: ({ values, words }) => {
        found = [sshConfigFile(values["ssh-config"]!), ...words];
        return Promise.resolve(0);
      },
    }).run("test", args, { out() {}, err() {} }, createCli(pool));
    return found;
  }

  test("is distinguished from a resource name, a command name and another option", async (t) => {
    const path = config("");
    const cwd = process.cwd();
    process.chdir(folder.path);
    t.after(() => process.chdir(cwd));
    for (const [args, expected] of [
      [["--ssh-config"], [undefined]],
      [["--ssh-config", "--host", "a"], [undefined]],
      [
        ["--ssh-config", "mail"],
        [undefined, "mail"],
      ],
      [
        ["--ssh-config", path, "mail"],
        [path, "mail"],
      ],
      [
        ["--ssh-config", "config", "mail"],
        [path, "mail"],
      ],
      [
        ["--ssh-config=config", "mail"],
        [path, "mail"],
      ],
      [
        ["--ssh-config", "--", "config"],
        [undefined, "config"],
      ],
    ] as const)
      assert.deepEqual(await parsed(true, ...args), expected);
    assert.equal(commandName(["--ssh-config", "adopt", "mail"]), "adopt");
    assert.equal(commandName(["--ssh-config", path, "adopt"]), "adopt");
  });

  test("must be an existing file", async () => {
    for (const path of ["./missing", folder.path, ""])
      await assert.rejects(parsed(true, "--ssh-config", path), { message: `--ssh-config: there is no file "${path}"` });
    await assert.rejects(parsed(false, "--ssh-config", "missing"), /no file/);
  });
});

describe("resolving hosts with --ssh-config", () => {
  const nodes = `
    Host a
      HostName 127.0.0.1
    Host b
      HostName 127.0.0.2
    Host a b
      User admin
      Port 2222
      IdentityFile ${keyFile}`;

  test("reads the host names, user, port and key, and lets command-line options override the config", async () => {
    const values = { host: ["a", "b"], "ssh-config": config(nodes) };
    const hosts = ["127.0.0.1", "127.0.0.2"];
    assert.deepEqual(await findConnection(createCli(pool), values), {
      hosts,
      user: "admin",
      port: 2222,
      privateKey: key.private,
      knownHosts: "",
    });
    assert.deepEqual(
      await findConnection(createCli(pool), {
        ...values,
        user: "me",
        port: "23",
        identity: wrongKeyFile,
        "known-hosts": file("mine", "# mine"),
      }),
      { hosts, user: "me", port: 23, privateKey: wrongKey.private, knownHosts: "# mine" },
    );
  });

  test("expands ~, tokens and variables in the paths of keys", async () => {
    const { identityFiles } = await resolveHost("a", {
      file: config(`
        IdentityFile ~/no-such-key
        IdentityFile "%d/my keys/%r@%h:%p-%n-100%%"
        IdentityFile /keys/\${PATH}
        ${nodes}`),
    });
    const { homedir } = userInfo();
    assert.deepEqual(identityFiles.slice(0, 3), [
      `${homedir}/no-such-key`,
      `${homedir}/my keys/admin@127.0.0.1:2222-a-100%`,
      `/keys/${process.env.PATH}`,
    ]);
  });

  test("follows jump hosts: several hops, their own aliases, and the first hop's own jump host", async () => {
    const path = config(`
      Host a
        ProxyJump ssh://outer,u@[::1]:24,%r@inner:25
      Host inner
        HostName 127.0.0.3
        Port 1
        ProxyCommand false
      Host outer
        HostName 127.0.0.4
        User o
        ProxyJump g@127.0.0.5
      ${nodes}`);
    const hops = [];
    let { jump } = await resolveHost("a", { file: path, port: "99" });
    for (; jump; jump = jump.jump) hops.push(`${jump.user} ${jump.host} ${jump.port}`);
    assert.deepEqual(hops, ["admin 127.0.0.3 25", "u ::1 24", "o 127.0.0.4 22", "g 127.0.0.5 22"]);
  });

  for (const [lines, message] of [
    ["Port 23", /one port for all nodes, but a has 2222, b has 23/],
    ["User me", /one user for all nodes, but a has admin, b has me\. Give/],
    ["ProxyJump j@127.0.0.3", /but a has none, b has j@127\.0\.0\.3:22/],
    ["ProxyCommand nc %h %p", /b has ProxyCommand, .* Use ProxyJump instead/],
    ["RevokedHostKeys /dev/null", /b has RevokedHostKeys/],
    ["CertificateFile /dev/null", /b has CertificateFile/],
    ["HostName 127.0.0.1", /b resolves to "127\.0\.0\.1": .* listed twice/],
    ["ProxyJump c\nHost c\nProxyJump b", /jump hosts of b form a loop \(b, c\)/],
    ["NoSuchKeyword 1", /"ssh -G [ab]" failed: .*Bad configuration option/],
  ] as const)
    test(`refuses ${JSON.stringify(lines)} for one of the nodes`, async () => {
      const path = config(`Host b\n${lines}\n${nodes}`);
      const { code, stderr } = await cli("status", "--host", "a", "--host", "b", "--ssh-config", path);
      assert.match(stderr, message);
      assert.equal(code, 2);
    });

  test("reports why no identity file can be used for all nodes", async () => {
    for (const [a, b, message] of [
      [keyFile, wrongKeyFile, /a, b have no IdentityFile in common/],
      [keyFile, lockedKeyFile, /no key for b\. .*locked has a passphrase/],
      [keyFile, "/no/key", /no key for b\. None of its identity files exists/],
    ] as const) {
      const path = config(
        `Host a\nHostName 127.0.0.1\nIdentityFile ${a}\nHost b\nHostName 127.0.0.2\nIdentityFile ${b}`,
      );
      await assert.rejects(findConnection(createCli(pool), { host: ["a", "b"], "ssh-config": path }), message);
    }
  });

  test("refuses a host name that ssh would parse as an option", async () => {
    await assert.rejects(findConnection(createCli(pool), { host: ["-V"], "ssh-config": config("") }), {
      message: '--ssh-config: "-V" is not a host name',
    });
  });

  test("fails if ssh is not on the PATH", async (t) => {
    const { PATH } = process.env;
    t.after(() => (process.env.PATH = PATH));
    process.env.PATH = folder.path;
    await assert.rejects(
      findConnection(createCli(pool), { host: ["a"], "ssh-config": config(nodes) }),
      /needs the OpenSSH client, but there is no "ssh" on the PATH/,
    );
  });

  test("requires --host in each command", async () => {
    for (const name of "status explain graph preview lint adopt queues drill".split(" ")) {
      const { code, stderr } = await cli(name, "--ssh-config");
      assert.match(stderr, /--ssh-config resolves the names of --host/, name);
      assert.equal(code, 2);
    }
  });
});

describe("connecting with --ssh-config", () => {
  let node: Sshd;
  let bastion: Sshd;
  before(async () => {
    node = await startSshd({ authorized: [key.public, lockedKey.public] });
    bastion = await startSshd({ authorized: [jumpKey.public] });
    file("known_hosts", `mail-node ${node.hostKey.public}\n[127.0.0.1]:${bastion.port} ${bastion.hostKey.public}\n`);
  });
  after(async () => {
    await pool.closeAll();
    await Promise.all([node.stop(), bastion.stop()]);
  });

  const valuesFor = (lines: string) => ({
    host: ["mail"],
    "ssh-config": config(`
      Host mail
        ${lines}
        Port ${node.port}
        HostKeyAlias mail-node
      Host bastion
        Port ${bastion.port}
        IdentityFile "${jumpKeyFile}"
      Host *
        HostName 127.0.0.1`),
  });

  async function assertLogsIn(connection: Connection) {
    const host = await pool.openHost(connection, "127.0.0.1");
    const { stdout } = await host.exec(["printenv", "SSH_CONNECTION"]);
    assert.equal(stdout.trim().split(" ").at(-1), String(node.port));
  }

  async function agentWith(t: TestContext, ...keys: string[]) {
    const socket = join(folder.path, "agent");
    const agent = spawn("ssh-agent", ["-D", "-a", socket]);
    t.after(async () => {
      agent.kill();
      await once(agent, "exit");
    });
    await once(agent.stdout, "data");
    for (const input of keys)
      execFileSync("ssh-add", ["-q", "-"], { input, env: { ...process.env, SSH_AUTH_SOCK: socket } });
    return socket;
  }

  test("uses the identity file that the node accepts", async () => {
    const connection = await findConnection(
      createCli(pool),
      valuesFor(`IdentityFile ${wrongKeyFile}\nIdentityFile ${keyFile}\nIdentityFile "${jumpKeyFile}"`),
    );
    assert.equal(connection.privateKey, key.private);
    await assertLogsIn(connection);
  });

  test("uses the ssh agent's copy of an identity file that has a passphrase", async (t) => {
    const opened = file("opened", lockedKey.private);
    execFileSync("ssh-keygen", ["-p", "-P", "passphrase", "-N", "", "-f", opened]);
    const socket = await agentWith(t, wrongKey.private, readFileSync(opened, "utf8"));
    const { connection, sshConfig } = await findConnectionWithOrigin(
      createCli(pool),
      valuesFor(`IdentityFile ${lockedKeyFile}\nIdentitiesOnly yes\nIdentityAgent ${socket}`),
    );
    await assertLogsIn(connection);
    const head = programHeader(connection, [], trustedHostKeys, { sshConfig });
    assert.ok(head.includes(`.privateKey '${lockedKey.public}'\n`), head);
    assert.match(head, /ssh agent at ".*agent", set SSH_AUTH_SOCK/);
  });

  test("sets no privateKey if the node accepts only a key from the ssh agent", async (t) => {
    const socket = await agentWith(t, key.private);
    const connection = await findConnection(
      createCli(pool),
      valuesFor(`IdentityFile ${wrongKeyFile}\nIdentityAgent ${socket}`),
    );
    assert.equal(connection.privateKey, undefined);
    await assertLogsIn(connection);
  });

  test("refuses an unknown or revoked host key, even with StrictHostKeyChecking=no", async () => {
    const line = `mail-node ${node.hostKey.public}\n`;
    for (const [text, message] of [
      ["", /the host key is unknown/],
      [`${line}@revoked ${line}`, /the host key is revoked/],
    ] as const) {
      const connection = await findConnection(
        createCli(pool),
        valuesFor(
          `IdentityFile ${keyFile}\nStrictHostKeyChecking no\nUserKnownHostsFile /no/file "${file("other hosts", text)}"`,
        ),
      );
      await assert.rejects(pool.openHost(connection, "127.0.0.1"), message);
    }
  });

  test("goes through a jump host with its own key, and adopt stores the resolved values", async () => {
    const values = valuesFor(`IdentityFile ${keyFile}\nProxyJump bastion`);
    const { connection, sshConfig } = await findConnectionWithOrigin(createCli(pool), values);
    await assertLogsIn(connection);
    assert.match(bastion.log(), /Accepted publickey/);
    const secret = { key: "key", id: "power", name: "passwd", isOption: true };
    const head = programHeader(connection, [secret], trustedHostKeys, { sshConfig });
    const stored = [...head.matchAll(/pacemaker:connection\.(.*)/g)];
    assert.deepEqual(
      stored.map(([, rest]) => rest!.replaceAll("'", "")),
      [
        "hosts[0] 127.0.0.1",
        `port ${node.port}`,
        `user ${node.user}`,
        `hostKeys["127.0.0.1"] ${node.hostKey.public}`,
        `privateKey <${keyFile}`,
        "proxy.hosts[0] 127.0.0.1",
        `proxy.port ${bastion.port}`,
        `proxy.user ${bastion.user}`,
        `proxy.hostKeys["127.0.0.1"] ${bastion.hostKey.public}`,
        `proxy.privateKey <${jumpKeyFile}`,
      ],
    );
    assert.ok(head.includes(`ssh -n -T -F ${values["ssh-config"]} mail `));
  });

  test("host-keys connects through the jump host, and needs no private key for the node", async () => {
    const logins = () => bastion.log().split("Accepted publickey").length;
    const before = logins();
    const path = valuesFor("ProxyJump bastion")["ssh-config"];
    const { code, stdout } = await start(["host-keys", "--ssh-config", path, "mail"]).ended;
    assert.equal(code, 0);
    assert.ok(stdout.includes(`"127.0.0.1": "${node.hostKey.public}"`));
    assert.equal(logins(), before + 1);
  });
});
