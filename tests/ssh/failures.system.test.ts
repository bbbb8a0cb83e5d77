import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import dns from "node:dns";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { join } from "node:path";
import type { Connection } from "../../provider/src/common/connection";
import { timeoutAdvice } from "../../provider/src/common/timeoutFactor";
import { createAgentClient } from "../../provider/src/ssh/identity";
import type { SshTimeouts } from "../../provider/src/ssh/timeouts";
import { createPool } from "../../provider/src/ssh/pool";
import { answer, listen, relay, startFake, type Fake, type FakeOptions } from "./fake";
import { listenWithFullQueue } from "./fullQueue";
import { makeKey, run } from "./keys";
import { scratch } from "./scratch";
import { connectionTo, refused, SHORT, until } from "./support";

const PASSWORD = "correct horse";
const address = "127.0.0.1";

/** Runs a test against a fake server and a pool of its own. */
async function withFake(
  options: FakeOptions,
  body: (world: {
    fake: Fake;
    open: (more?: Partial<Connection>, host?: string) => ReturnType<ReturnType<typeof createPool>["openHost"]>;
  }) => Promise<void>,
  bounds: Partial<SshTimeouts> = {},
): Promise<void> {
  const fake = await startFake({ password: PASSWORD, ...options });
  const pool = createPool({ ...SHORT, ...bounds });
  const open = (more: Partial<Connection> = {}, host = address) =>
    pool.openHost(
      connectionTo(fake.port, { password: PASSWORD, hostKeys: { [address]: fake.hostKey.fingerprint }, ...more }),
      host,
    );
  try {
    await body({ fake, open });
  } finally {
    await pool.closeAll();
    await fake.stop();
  }
}

/** The refusal of a server that is not an ssh server at all. */
async function refusalFrom(
  onSocket: Parameters<typeof listen>[0],
  bounds: Partial<SshTimeouts> = {},
): Promise<{ message: string; connections: number }> {
  const listener = await listen(onSocket);
  const pool = createPool({ ...SHORT, ready: 300, ...bounds });
  const connection = connectionTo(listener.port, { password: PASSWORD });
  try {
    const { message } = await refused(pool.openHost(connection, address), "connect");
    return { message: message.replaceAll(String(listener.port), "PORT"), connections: listener.count() };
  } finally {
    await pool.closeAll();
    await listener.stop();
  }
}

const JOURNAL = "Look into sshd's journal on the node: `journalctl -u ssh -u sshd`.";

describe("before the login", () => {
  test("connection refused", async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, address, resolve));
    const { port } = server.address() as AddressInfo;
    await new Promise((resolve) => server.close(resolve));
    const open = createPool(SHORT).openHost(connectionTo(port, { password: PASSWORD }), address);
    assert.equal(
      (await refused(open, "connect")).message,
      `127.0.0.1:${port}: connection refused (ECONNREFUSED). Is sshd running there, and is this its port?`,
    );
  });

  test("no such host", async (t) => {
    const notFound = Object.assign(new Error("getaddrinfo ENOTFOUND"), { code: "ENOTFOUND" });
    t.mock.method(dns, "lookup", (...all: unknown[]) => process.nextTick(all.at(-1) as () => void, notFound));
    const connection = connectionTo(22, { hosts: ["no-such-host.invalid"], password: PASSWORD });
    const { message, host } = await refused(createPool(SHORT).openHost(connection, "no-such-host.invalid"), "connect");
    assert.match(message, /^no-such-host\.invalid:22: no such host \(ENOTFOUND/);
    assert.equal(host, "no-such-host.invalid");
  });

  test("an address that does not answer", async (t) => {
    const port = await listenWithFullQueue(t, Infinity);
    const open = createPool({ ...SHORT, tcp: 200 }).openHost(connectionTo(port, { password: PASSWORD }), address);
    const { message } = await refused(open, "connect");
    assert.match(message, /^127\.0\.0\.1:\d+: no answer to the TCP connection within 0\.2 s/);
  });

  test("a silent server", async () => {
    const { message } = await refusalFrom(() => {});
    assert.equal(
      message,
      `127.0.0.1:PORT: connected, but no ssh banner within 0.3 s. Is sshd listening on that port, and is the node alive? ${timeoutAdvice}`,
    );
  });

  test("a server that repeatedly closes the connection at once", async () => {
    const { message, connections } = await refusalFrom((socket) => socket.end(), { reconnectDelays: [10, 10] });
    assert.equal(
      message,
      "127.0.0.1:PORT: the node closed the connection during banner. sshd does so when too many logins are under way " +
        `(MaxStartups). ${JOURNAL}`,
    );
    assert.equal(connections, 3);
  });

  test("a server that closes the connection after a message", async () => {
    const { message } = await refusalFrom((socket) => socket.end("Not allowed at this time\r\n"));
    assert.match(
      message,
      /closed the connection during banner, saying "Not allowed at this time"\. .*\(MaxStartups\), or .*\(PerSourcePenalties\); in that case, wait a minute\. /,
    );
  });

  test("a server that resets", async () => {
    const { message, connections } = await refusalFrom((socket) => socket.resetAndDestroy(), { reconnectDelays: [10] });
    assert.match(message, /the connection was reset( during banner)? \(ECONNRESET\)\. /);
    assert.equal(connections, 2);
  });

  test("a server that closes the connection after its banner without an error", async () => {
    const { message, connections } = await refusalFrom((socket) => socket.end("SSH-2.0-Fake\r\n"), {
      reconnectDelays: [10],
    });
    assert.equal(message, `127.0.0.1:PORT: the node closed the connection during key exchange. ${JOURNAL}`);
    assert.equal(connections, 1);
  });

  test("a server that stops responding after its banner", async () => {
    const { message } = await refusalFrom((socket) => socket.write("SSH-2.0-Fake\r\n"));
    assert.equal(
      message,
      `127.0.0.1:PORT: the ssh key exchange did not finish within 0.3 s. ${JOURNAL} ${timeoutAdvice}`,
    );
  });

  test("a server that is not sshd", async () => {
    const { message } = await refusalFrom((socket) => socket.write("HTTP/1.1 400 Bad Request\r\n\r\nSSH-9.9-x\r\n"));
    assert.match(message, /^127\.0\.0\.1:PORT: .*(Is sshd listening on that port|sshd's journal)/);
  });

  test("recovers from a temporary connection drop", async () => {
    await withFake({}, async ({ fake }) => {
      let drops = 1;
      const onward = await relay(fake.port);
      const front = await listen((socket) => {
        if (drops-- > 0) return void socket.end();
        const through = new (socket.constructor as typeof import("node:net").Socket)();
        through.connect(onward.port, address);
        socket.pipe(through).pipe(socket);
        through.on("error", () => {});
      });
      const pool = createPool({ ...SHORT, reconnectDelays: [10] });
      const hostKeys = { [address]: fake.hostKey.fingerprint };
      try {
        const host = await pool.openHost(connectionTo(front.port, { password: PASSWORD, hostKeys }), address);
        assert.equal((await host.exec(["echo", "back"])).stdout, "back\n");
        assert.deepEqual([front.count(), fake.count()], [2, 1]);
      } finally {
        await pool.closeAll();
        await front.stop();
        await onward.stop();
      }
    });
  });

  test("no common algorithm", async () => {
    await withFake({ config: { algorithms: { kex: ["diffie-hellman-group14-sha1"] } } }, async ({ open, fake }) => {
      const { message } = await refused(open(), "configuration");
      assert.equal(
        message,
        `127.0.0.1:${fake.port}: the ssh key exchange failed: Handshake failed: no matching key exchange algorithm. The ` +
          "node's sshd and this program share no algorithm, or the server on that port is not a working ssh server; compare with " +
          "`ssh -vv`.",
      );
    });
  });
});

describe("login", () => {
  test("no login credentials", async () => {
    await withFake({}, async ({ open, fake }) => {
      // An empty password is an unset variable.
      await refused(open({ password: "" }), "configuration");
      const { message } = await refused(open({ password: undefined }), "configuration");
      assert.equal(
        message,
        `127.0.0.1:${fake.port}: no login credentials. Set \`privateKey\`, \`agentSocketPath\` (or SSH_AUTH_SOCK) or ` +
          "`password` in the connection.",
      );
      assert.equal(fake.count(), 0);
    });
  });

  test("a wrong password is sent once, is never tried again, and is in no message", async () => {
    await withFake(
      { methods: ["password", "keyboard-interactive"] },
      async ({ open, fake }) => {
        const { message } = await refused(open({ password: "hunter2" }), "auth");
        assert.equal(
          message,
          `127.0.0.1:${fake.port}: login as "root" refused. Tried: password. The server allows: password, keyboard-interactive. ` +
            'Check `user`, and that the key is in ~/.ssh/authorized_keys of "root" on the node. The login is not retried in ' +
            "this run, to avoid locking the account.",
        );
        await refused(open({ password: "hunter2" }), "auth");
        assert.deepEqual(fake.attempts, ["none root", "password root"]);
        // Another password is another identity.
        await open();
      },
      { failureAlone: 0 },
    );
  });

  test("keyboard-interactive gets the password where password is not allowed", async () => {
    const onAuth: FakeOptions["onAuth"] = (context) => {
      if (context.method !== "keyboard-interactive") return context.reject(["keyboard-interactive"]);
      context.prompt([{ prompt: "Password: ", echo: false }], (answers) =>
        answers[0] === PASSWORD ? context.accept() : context.reject(),
      );
    };
    await withFake({ onAuth }, async ({ open, fake }) => {
      await open();
      const before = fake.attempts.length;
      const wrong = { password: "hunter2" };
      const { message } = await refused(open(wrong), "auth");
      assert.match(message, /Tried: keyboard-interactive\./);
      assert.doesNotMatch(message, /hunter2/);
      await refused(open(wrong), "auth");
      assert.deepEqual(fake.attempts.slice(before), ["none root", "keyboard-interactive root"]);
    });
  });

  test("a password that one host has refused is not sent to another", async () => {
    const working = { password: "other", hostKeys: [makeKey()] };
    await withFake({ methods: ["password"] }, async ({ open, fake }) => {
      const second = await startFake({
        ...working,
        methods: ["password"],
        host: "127.0.0.2",
        port: fake.port,
      });
      const hosts = [address, "127.0.0.2"];
      const hostKeys = { [address]: fake.hostKey.public, "127.0.0.2": second.hostKey.public };
      const how = { hosts, hostKeys, password: "hunter2" };
      // At the same time, as all hosts of a cluster are asked.
      const [first, other] = await Promise.all([refused(open(how), "auth"), refused(open(how, "127.0.0.2"), "auth")]);
      assert.deepEqual(
        [...fake.attempts, ...second.attempts].filter((one) => one.startsWith("password")),
        ["password root"],
      );
      const [withheld, by] = fake.attempts.includes("password root") ? [other, address] : [first, "127.0.0.2"];
      assert.match(
        withheld.message,
        new RegExp(
          `Note: the password was not sent, since ${by.replaceAll(".", "\\.")}:${fake.port} has refused it\\.`,
        ),
      );
      // Where one host has taken it, the refusal of another is its own.
      const third = { ...how, password: PASSWORD };
      await open(third);
      await refused(open(third, "127.0.0.2"), "auth");
      assert.equal(second.attempts.at(-1), "password root");
      await second.stop();
    });
  });

  test("the order of the attempts: private key, agent, password", async () => {
    const folder = scratch();
    const socket = join(folder.path, "agent");
    const agent = spawn("ssh-agent", ["-D", "-a", socket]);
    try {
      await once(agent.stdout, "data");
      run("env", [`SSH_AUTH_SOCK=${socket}`, "ssh-add", "-q", "-"], makeKey().private);
      const all = ["publickey", "password", "keyboard-interactive"];
      await withFake({ authorized: [], methods: all }, async ({ open }) => {
        const { message } = await refused(
          open({ privateKey: makeKey().private, agentSocketPath: socket, password: "hunter2" }),
          "auth",
        );
        // The password goes to the server once, whatever the method.
        assert.match(
          message,
          /Tried: publickey \(privateKey, ssh-ed25519\), publickey \(agent\), password\. The server allows/,
        );
      });
    } finally {
      agent.kill();
      folder.remove();
    }
  });

  test("a private key in PEM, encrypted or not", async () => {
    for (const passphrase of ["", "open sesame"]) {
      const key = makeKey("rsa", passphrase, ["-m", "PEM"]);
      assert.match(key.private, /^-----BEGIN RSA PRIVATE KEY-----/);
      await withFake({ authorized: [key.public] }, async ({ open }) => {
        await open({
          password: undefined,
          privateKey: key.private,
          ...(passphrase && { privateKeyPassword: passphrase }),
        });
      });
    }
  });

  test("sends the key first, then the password that the node also requires", async () => {
    const key = makeKey();
    const onAuth: FakeOptions["onAuth"] = (context) => {
      if (context.method === "publickey") {
        if (!context.signature) return context.accept();
        return context.reject(["password"], true);
      }
      if (context.method === "password" && context.password === PASSWORD) return context.accept();
      context.reject(["publickey"]);
    };
    await withFake({ onAuth }, async ({ open, fake }) => {
      await open({ privateKey: key.private });
      assert.deepEqual(fake.attempts, ["none root", "publickey root", "password root"]);
    });
  });

  test("an expired password", async () => {
    const onAuth: FakeOptions["onAuth"] = (context) => {
      if (context.method !== "password") return context.reject(["password"]);
      context.requestChange("Change it", () => {});
    };
    await withFake({ onAuth }, async ({ open }) => {
      const { message } = await refused(open(), "auth");
      assert.match(message, /Note: the password has expired\./);
    });
  });

  test("a server that stops responding during the login", async () => {
    await withFake(
      { onAuth: () => {} },
      async ({ open, fake }) => {
        const { message } = await refused(open(), "connect");
        assert.equal(
          message,
          `127.0.0.1:${fake.port}: the login did not finish within 0.3 s. ${JOURNAL} ${timeoutAdvice}`,
        );
      },
      { ready: 300 },
    );
  });

  test("an ssh agent that waits for user input", async () => {
    const folder = scratch();
    const agentSocketPath = join(folder.path, "agent");
    const asked: Socket[] = [];
    const agent = createServer((socket) => asked.push(socket));
    agent.listen(agentSocketPath);
    try {
      await once(agent, "listening");
      await withFake(
        { authorized: [], methods: ["publickey"] },
        async ({ open }) => {
          const { message } = await refused(open({ agentSocketPath, password: undefined }), "connect");
          assert.match(message, /The ssh agent may be waiting for a PIN or a touch/);
        },
        { ready: 1500 },
      );
    } finally {
      for (const socket of asked) socket.destroy();
      agent.close();
      folder.remove();
    }
  });

  test("an ssh agent that does not answer keeps no process alive", async () => {
    const folder = scratch();
    const path = join(folder.path, "agent");
    const asked: Socket[] = [];
    const server = createServer((socket) => asked.push(socket));
    server.listen(path);
    try {
      await once(server, "listening");
      const stream = await new Promise<unknown>((resolve, reject) =>
        createAgentClient(path, undefined, () => undefined).getStream!((error, found) =>
          error ? reject(error) : resolve(found),
        ),
      );
      const { _handle } = stream as { _handle: { hasRef(): boolean } };
      assert.equal(_handle.hasRef(), false);
      (stream as Socket).destroy();
    } finally {
      for (const socket of asked) socket.destroy();
      server.close();
      folder.remove();
    }
  });

  test("a server that disconnects after too many keys", async () => {
    const onAuth: FakeOptions["onAuth"] = (context, connection) => {
      if (context.method === "none") return context.reject(["publickey"]);
      const protocol = (connection as unknown as { _protocol: { disconnect(reason: number): void } })._protocol;
      protocol.disconnect(2);
    };
    await withFake({ onAuth }, async ({ open }) => {
      const { message } = await refused(open({ privateKey: makeKey().private }), "auth");
      assert.match(message, /The server disconnected: /);
    });
  });

  test("a key of the agent, and then the password", async () => {
    const folder = scratch();
    const agentSocketPath = join(folder.path, "agent");
    const agent = spawn("ssh-agent", ["-D", "-a", agentSocketPath]);
    let isHalf = false;
    const onAuth: FakeOptions["onAuth"] = (context) => {
      if (context.method === "publickey" && !isHalf) {
        if (!context.signature) return context.accept();
        isHalf = true;
        return context.reject(["password"], true);
      }
      if (isHalf && context.method === "password") return context.accept();
      context.reject([isHalf ? "password" : "publickey"]);
    };
    try {
      await once(agent.stdout, "data");
      run("env", [`SSH_AUTH_SOCK=${agentSocketPath}`, "ssh-add", "-q", "-"], makeKey().private);
      await withFake({ onAuth }, async ({ fake, open }) => {
        await open({ agentSocketPath, password: PASSWORD });
        const methods = fake.attempts.map((attempt) => attempt.split(" ")[0]).filter((method) => method !== "none");
        assert.deepEqual(methods, ["publickey", "password"]);
      });
    } finally {
      agent.kill();
      folder.remove();
    }
  });

  test("reports that the agent does not have the right key", async () => {
    const folder = scratch();
    const agentSocketPath = join(folder.path, "agent");
    const agent = spawn("ssh-agent", ["-D", "-a", agentSocketPath]);
    try {
      await once(agent.stdout, "data");
      const { public: chosen, fingerprint } = makeKey();
      await withFake({ authorized: [chosen] }, async ({ open }) => {
        const refusal = async (privateKey?: string) => {
          const how = { agentSocketPath, privateKey, password: undefined };
          return (await refused(open(how), "auth")).message;
        };
        assert.match(
          await refusal(),
          /Note: the ssh agent does not contain any usable key; `ssh-add -l` lists its keys\./,
        );
        assert.ok(
          (await refusal(chosen)).includes(
            `the ssh agent does not contain the chosen key (${fingerprint}); \`ssh-add -l\` lists its keys.`,
          ),
        );
      });
    } finally {
      agent.kill();
      folder.remove();
    }
  });

  test("keys that cannot be read", async () => {
    await withFake({}, async ({ open }) => {
      const cases: [string, RegExp][] = [
        ["~/.ssh/id_ed25519", /privateKey contains a path\. Give the file's contents/],
        [
          "-----BEGIN PRIVATE KEY-----\nMC4=\n-----END PRIVATE KEY-----\n",
          /privateKey \(PKCS#8\) does not contain a readable RSA, EC or Ed25519 key\./,
        ],
        [
          generateKeyPairSync("x25519", {
            privateKeyEncoding: { type: "pkcs8", format: "pem" },
            publicKeyEncoding: { type: "spki", format: "pem" },
          }).privateKey,
          /`ssh-keygen -p -f <file>`/,
        ],
        ["nonsense", /privateKey cannot be read \(Unsupported key format\)/],
        [makeKey().public, /contains a public key, .* but there is no agent/],
      ];
      for (const [privateKey, message] of cases) {
        const error = await refused(open({ privateKey }), "configuration");
        assert.match(error.message, message);
        assert.ok(!error.message.includes(privateKey));
      }
    });
  });
});

describe("commands", () => {
  test("waits and retries if no session is free", async () => {
    let refusals = 2;
    await withFake({ onSession: () => refusals-- <= 0 }, async ({ open }) => {
      assert.equal((await (await open()).exec(["echo", "in"])).stdout, "in\n");
    });
  });

  test("queues commands if the node has too few sessions, however long one takes", async () => {
    let open = 0;
    const onExec: FakeOptions["onExec"] = (command, accept) => {
      const channel = accept();
      setTimeout(
        () => {
          open--;
          answer(channel, 0, command.at(-1));
        },
        command.endsWith("0") ? 600 : 10,
      );
    };
    await withFake({ onExec, onSession: () => open < 1 && ++open > 0 }, async ({ open: openHost, fake }) => {
      const host = await openHost();
      const words = ["0", "1", "2", "3", "4", "5"];
      const results = await Promise.all(words.map((word) => host.exec(["echo", word])));
      assert.deepEqual(
        results.map(({ stdout }) => stdout),
        words,
      );
      assert.equal(fake.commands.length, words.length);
    });
  });

  test("reports that nothing ran if no session becomes free", async () => {
    await withFake({ onSession: () => false }, async ({ open, fake }) => {
      const { message } = await refused((await open()).exec(["true"]), "connect");
      assert.match(message, /no free session for true within 0\.1 s \(.*\)\. Nothing ran\. Raise MaxSessions/);
      assert.deepEqual(fake.commands, []);
    });
  });

  test("a server that refuses to run commands", async () => {
    await withFake({ onExec: (_command, _accept, reject) => reject() }, async ({ open }) => {
      const { message } = await refused((await open()).exec(["true"]), "configuration");
      assert.match(message, /sshd refuses to run commands for "root"/);
    });
  });

  test("a command that ends by a signal", async () => {
    const onExec: FakeOptions["onExec"] = (_command, accept) => {
      const channel = accept();
      channel.exit("KILL", false, "");
      channel.end();
    };
    await withFake({ onExec }, async ({ open }) => {
      assert.equal((await (await open()).exec(["true"])).code, 137);
    });
  });

  test("a channel that closes without an exit status leaves the outcome unknown", async () => {
    await withFake({ onExec: (_command, accept) => accept().close() }, async ({ open }) => {
      const { message } = await refused((await open()).exec(["pcs", "resource", "disable", "x"]), "unknown-outcome");
      assert.match(
        message,
        /pcs resource disable x was sent; whether it took effect is unknown\. Run this again: it checks the current state and applies the remaining changes\.$/,
      );
    });
  });

  test("reports that a command may have run if the connection is lost before its start is confirmed", async () => {
    const world: { fake?: Fake } = {};
    await withFake({ onExec: () => world.fake?.cut() }, async ({ open, fake }) => {
      world.fake = fake;
      const host = await open();
      await refused(host.exec(["true"]), "unknown-outcome");
      assert.equal(fake.commands.length, 1);
    });
  });

  test("a command without an exit status has an unknown outcome, and the next one uses a new connection", async () => {
    const onExec: FakeOptions["onExec"] = (command, accept) => {
      const channel = accept();
      if (!command.includes("hang")) answer(channel, 0, "fine");
    };
    await withFake({ onExec }, async ({ open, fake }) => {
      const host = await open();
      const { message } = await refused(host.exec(["hang"], { timeoutSeconds: 0.1 }), "unknown-outcome");
      assert.equal(
        message,
        `127.0.0.1:${fake.port}: hang was sent, but did not return an exit status within 1.4 s; it may still be running, and whether ` +
          `it took effect is unknown. Run this again: it checks the current state and applies the remaining changes. ${timeoutAdvice}`,
      );
      assert.equal((await host.exec(["other"])).stdout, "fine");
      assert.equal(fake.count(), 2);
    });
  });

  test("reopens a connection that was lost while this machine was suspended", async (t) => {
    await withFake(
      {},
      async ({ open, fake }) => {
        const way = await relay(fake.port);
        const host = await open({ port: way.port });
        assert.equal((await host.exec(["echo", "in"])).stdout, "in\n");
        way.freeze();
        const now = Date.now.bind(Date);
        t.mock.method(Date, "now", () => now() + 3_600_000);
        const { stdout } = await host.exec(["echo", "in"], { reads: true });
        assert.equal(stdout, "in\n");
        assert.equal(way.count(), 2);
        await way.stop();
      },
      { keepalive: 200 },
    );
  });

  test("detects an unresponsive node in time, even during a command, and does not wait for it again", async () => {
    const onExec: FakeOptions["onExec"] = (_command, accept) => void accept();
    await withFake(
      { onExec },
      async ({ open, fake }) => {
        const host = await open();
        const command = refused(host.exec(["true"]), "unknown-outcome");
        const read = refused(host.exec(["cat", "x"], { reads: true }), "connect");
        await until("the commands have arrived", () => fake.commands.length === 2);
        fake.freeze();
        const { message } = await command;
        assert.match(message, /the connection was lost \(three keepalives were not answered\) after/);
        assert.equal(
          (await read).message,
          `127.0.0.1:${fake.port}: the connection was lost (three keepalives were not answered) during the read-only command cat x. ` +
            `Is the node up? ${timeoutAdvice}`,
        );
        // The node is not waited for again, either for a retry or for the next command.
        for (const again of [host.exec(["true"]), open()])
          assert.equal(
            (await refused(again, "connect")).message,
            `127.0.0.1:${fake.port}: the connection stopped responding: three keepalives were not answered. Is the node ` +
              `up and reachable? ${timeoutAdvice}`,
          );
        assert.equal(fake.count(), 1);
      },
      { keepalive: 200 },
    );
  });

  test("keeps the connection to a node that responds slowly or sends other data", async () => {
    await withFake(
      {},
      async ({ open, fake }) => {
        const way = await relay(fake.port);
        const host = await open({ port: way.port });
        // Longer than two keepalives without an answer, again and again.
        for (let round = 0; round < 3; round++) {
          way.freeze();
          await new Promise((resolve) => setTimeout(resolve, 500));
          way.thaw();
          assert.equal((await host.exec(["echo", "in"])).stdout, "in\n");
        }
        assert.equal(way.count(), 1);
        await way.stop();
      },
      { keepalive: 200 },
    );
  });

  test("retries a read-only command once if its connection breaks", async () => {
    const world: { fake?: Fake; cuts: number } = { cuts: 0 };
    const onExec: FakeOptions["onExec"] = (_command, accept) =>
      world.cuts-- > 0 ? world.fake?.cut() : answer(accept(), 0, "read");
    await withFake({ onExec }, async ({ open, fake }) => {
      world.fake = fake;
      const host = await open();
      world.cuts = 1;
      const { stdout } = await host.exec(["cat", "x"], { reads: true });
      assert.equal(stdout, "read");
      assert.equal(fake.commands.length, 2);
      world.cuts = 2;
      const error = await refused(host.exec(["cat", "x"], { reads: true }), "connect");
      assert.match(error.message, /the connection was lost.* during the read-only command cat x\./);
      assert.equal(fake.commands.length, 4);
    });
  });

  test("a read-only command without an exit status times out", async () => {
    await withFake({ onExec: (_command, accept) => void accept() }, async ({ open, fake }) => {
      const { message } = await refused(
        (await open()).exec(["cat", "x"], { reads: true, timeoutSeconds: 0.1 }),
        "timeout",
      );
      assert.equal(
        message,
        `127.0.0.1:${fake.port}: the read-only command cat x did not return an exit status within 1.4 s. Is the node ` +
          `overloaded? ${timeoutAdvice}`,
      );
    });
  });

  test("keeps the connection to a node that answers keepalives", async () => {
    await withFake(
      {},
      async ({ open, fake }) => {
        const host = await open();
        await host.exec(["sleep", "0.5"]);
        await host.exec(["true"]);
        assert.equal(fake.count(), 1);
      },
      { keepalive: 60 },
    );
  });

  test("returns all output that arrives slowly after the command exits", async () => {
    // Like sshd on a slow network, the server sends the exit status at once, while the output is still buffered.
    const onExec: FakeOptions["onExec"] = (_command, accept) => {
      const channel = accept();
      channel.exit(0);
      let left = 8;
      const timer = setInterval(() => {
        channel.write("part ");
        if (--left > 0) return;
        clearInterval(timer);
        channel.end();
      }, 60);
    };
    await withFake(
      { onExec },
      async ({ open }) => {
        const { code, stdout } = await (await open()).exec(["cat", "x"]);
        assert.deepEqual({ code, stdout }, { code: 0, stdout: "part ".repeat(8) });
      },
      { outputDrain: 200 },
    );
  });

  test("returns all output that the network delays after the command exits", async () => {
    const world: { back?: Socket } = {};
    const onExec: FakeOptions["onExec"] = (_command, accept) => {
      const channel = accept();
      channel.write("first ");
      channel.exit(0);
      setTimeout(() => {
        world.back?.pause();
        channel.end("last");
      }, 50);
      setTimeout(() => world.back?.resume(), 700);
    };
    await withFake(
      { onExec },
      async ({ open, fake }) => {
        const way = await listen((socket) => {
          const back = (world.back = connect(fake.port, address));
          back.on("error", () => {}).on("data", (data) => socket.write(data));
          socket.pipe(back);
        });
        const host = await open({ port: way.port });
        assert.equal((await host.exec(["cat", "x"])).stdout, "first last");
        await way.stop();
      },
      { outputDrain: 200 },
    );
  });

  test("does not return output that a lost connection truncated, even if the exit status is known", async () => {
    const world: { fake?: Fake; cuts: number } = { cuts: 2 };
    const onExec: FakeOptions["onExec"] = (_command, accept) => {
      if (world.cuts-- <= 0) return answer(accept(), 0, "all of it");
      const channel = accept();
      channel.write("a part");
      channel.exit(0);
      setTimeout(() => world.fake?.cut(), 50);
    };
    await withFake({ onExec }, async ({ open, fake }) => {
      world.fake = fake;
      const host = await open();
      await refused(host.exec(["change"]), "unknown-outcome");
      const { stdout } = await host.exec(["cat", "x"], { reads: true });
      assert.equal(stdout, "all of it");
    });
  });

  test("stops a command with endless output", async () => {
    await withFake({}, async ({ open }) => {
      const { message } = await refused((await open()).exec(["yes"]), "unknown-outcome");
      assert.match(message, /yes printed more than 16 MiB and was stopped/);
      const read = await refused((await open()).exec(["yes"], { reads: true }), "configuration");
      assert.match(read.message, /the read-only command yes printed more than 16 MiB and was stopped\./);
    });
  });

  test("the command line sets an English locale and a timeout", async () => {
    const onExec: FakeOptions["onExec"] = (_command, accept) => answer(accept(), 0);
    await withFake({ onExec }, async ({ open, fake }) => {
      const host = await open();
      await host.exec(["/usr/sbin/pcs", "status", "xml"]);
      await host.exec(["echo", "a b"], { timeoutSeconds: 5 });
      await host.exec(["cibadmin", "-p"], { stdin: "secret" });
      assert.deepEqual(fake.commands, [
        "env LC_ALL=C timeout -k 1 30 /usr/sbin/pcs status xml",
        "env LC_ALL=C timeout -k 1 5 echo 'a b'",
        "env LC_ALL=C timeout -k 1 30 cibadmin -p",
      ]);
      await assert.rejects(host.exec(["true"], { timeoutSeconds: 0 }), TypeError);
    });
  });
});
