/**
 * The intake test on Python 3.6, against servers on loopback and a log file. postconf is a stub, and there is no smtpd
 * to start, as for a login without root. tests/cluster/postfix/verdict.test.ts has the real Postfix.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readdirSync } from "node:fs";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { userInfo } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { pythonCommand } from "../../../provider/src/common/python";
import { intakeProgram, type IntakeDefect, type IntakeRequest } from "../../../provider/src/mail/intake/model/intake";
import { needsPython36, rhel8Node } from "../../node/node";

async function serve(t: TestContext, talk: (socket: Socket) => void, path?: string) {
  const server = createServer((socket) => talk(socket.on("error", () => undefined).resume()));
  await once(path ? server.listen(path) : server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  return { server, port: (server.address() as AddressInfo).port };
}

/** An SMTP server that accepts each command for which `replies` has nothing else. */
async function smtpd(t: TestContext, replies: Record<string, string> = {}) {
  const commands: string[] = [];
  const { port } = await serve(t, (socket) => {
    socket.write(`${replies.greeting ?? "220 mail"}\r\n`);
    socket.on("data", (data) => {
      commands.push(data.toString().slice(0, 4));
      socket.write(`${replies[commands.at(-1)!] ?? "250 Ok"}\r\n`);
    });
  });
  return { port, commands, master: service(port) };
}

const service = (name: string | number, command = "smtpd") => `${name} inet n - y - - ${command}`;

/** Nothing listens on this port. */
const dead = "127.0.0.1:1";

/** Each kind of server: its settings for an endpoint, the start of its first question, and a reply. */
const servers: [string, (at: string) => Record<string, string>, string, string][] = [
  ["milter", (at) => ({ smtpd_milters: `inet:${at}` }), "\0\0\0\rO", `\0\0\0\rO${"\0".repeat(12)}`],
  [
    "policy server",
    (at) => ({ smtpd_recipient_restrictions: `permit_mynetworks, check_policy_service inet:${at}` }),
    "request=smtpd_access_policy\n",
    "action=DEFER_IF_PERMIT Greylisted\n\n",
  ],
  [
    "SASL server",
    (at) => ({ smtpd_sasl_auth_enable: "yes", smtpd_sasl_type: "dovecot", smtpd_sasl_path: `inet:${at}` }),
    "VERSION\t1",
    "VERSION\t1\t2\nDONE\n",
  ],
  ["table", (at) => ({ virtual_alias_maps: `tcp:${at}` }), "get ", "500 no\n"],
  ["table", (at) => ({ sender_canonical_maps: `socketmap:inet:${at}:srs` }), "30:srs ", "9:NOTFOUND ,"],
];

test("the intake test", needsPython36, async (t) => {
  const node = await rhel8Node(t);
  const queue = join(node.root, "queue");
  mkdirSync(join(queue, "incoming"), { recursive: true });
  const log = node.write("mail.log", "");
  node.stub("postmap", `for table; do :; done; echo "postmap: fatal: open \${table#*:}: No such file" >&2; exit 1`);
  async function probe(master: string, main: object = {}, request: Partial<IntakeRequest> = {}, timeoutFactor = 1) {
    const values = {
      inet_interfaces: "all",
      inet_protocols: "all",
      default_process_limit: "100",
      mail_owner: userInfo().username,
      message_size_limit: "1000",
      myhostname: "mail.example.org",
      queue_directory: queue,
      queue_minfree: "0",
      maillog_file: log,
      syslog_name: "postfix",
      ...main,
    };
    const lines = Object.entries(values).map((pair) => pair.join(" = "));
    const outputs = {
      "-h": "/etc/postfix",
      "-M": master,
      "-nx": lines.join("\n"),
      "-dH": Object.keys(values).join("\n"),
    };
    const cases = Object.entries(outputs).map(([option, text]) => `${option}) echo '${text}' ;;`);
    node.stub("postconf", `for word; do case $word in ${cases.join(" ")} esac; done`);
    const defaults = { address: "127.0.0.1", instance: "-", role: "running", port: 25, mounts: [] } as const;
    const stdin = intakeProgram({ ...defaults, ...request }, { timeoutFactor });
    const { stdout, stderr } = await node.exec(pythonCommand("-"), { stdin });
    assert.equal(stderr, "");
    return JSON.parse(stdout);
  }
  async function verdict(...args: Parameters<typeof probe>) {
    const { outcome, defects = [] } = await probe(...args);
    return [
      outcome,
      ...defects.map(({ part, problem, warns }: IntakeDefect) => `${part} ${problem}${warns ? " (warns)" : ""}`),
    ].join(", ");
  }

  await t.test("goes as far as RCPT, and leaves nothing in the queue", async (t) => {
    const { port, master, commands } = await smtpd(t);
    assert.deepEqual(await probe(master), { port, outcome: "answered", reply: "220 mail" });
    assert.deepEqual(commands, ["EHLO", "MAIL", "RCPT", "QUIT"]);
    assert.deepEqual(readdirSync(join(queue, "incoming")), []);
  });

  await t.test("tells a refusal by policy from a problem of the server", async (t) => {
    for (const [replies, expected] of [
      [{ greeting: "554 not for you" }, "answered"],
      [{ greeting: "421 4.7.0 too many connections" }, "declined"],
      [{ MAIL: "553 5.7.1 Sender address rejected" }, "answered"],
      [{ RCPT: "450 4.2.0 Greylisted" }, "answered"],
      [{ RCPT: "451 4.7.1 Service unavailable - try again later" }, "answered"],
      [{ MAIL: "452 4.3.1 Insufficient system storage" }, "refusing, Postfix dialogue"],
      [{ RCPT: "451 4.3.0 Temporary lookup failure" }, "refusing, Postfix dialogue"],
    ] as const)
      assert.equal(await verdict((await smtpd(t, replies)).master), expected, JSON.stringify(replies));
  });

  for (const [part, settings, question, reply] of servers)
    await t.test(`names the ${part} of ${Object.keys(settings(""))[0]} if it is dead or hangs`, async (t) => {
      const { master, commands } = await smtpd(t);
      assert.equal(await verdict(master, settings(dead)), `refusing, ${part} down`);
      const hung = await serve(t, () => undefined);
      assert.equal(await verdict(master, settings(`127.0.0.1:${hung.port}`), {}, 0.2), `refusing, ${part} hung`);
      assert.deepEqual(commands, []);
      const { port } = await serve(t, (socket) =>
        socket.once("data", (data) => socket.end(data.toString().startsWith(question) ? reply : "")),
      );
      assert.equal(await verdict(master, settings(`127.0.0.1:${port}`)), "answered");
    });

  await t.test("finds a socket inside the chroot", async (t) => {
    await serve(t, (socket) => socket.once("data", () => socket.end("action=DUNNO\n\n")), join(queue, "policy"));
    const { master } = await smtpd(t);
    assert.equal(await verdict(master, { smtpd_data_restrictions: "check_policy_service unix:/policy" }), "answered");
  });

  await t.test("raises no alarm for a server without which mail is accepted", async (t) => {
    const { master } = await smtpd(t);
    const optional = { smtpd_milters: `inet:${dead}`, milter_default_action: "accept" };
    assert.equal(await verdict(master, optional), "answered, milter down");
    const later = { smtp_tls_policy_maps: `tcp:${dead}`, content_filter: "smtp:[127.0.0.1]:1" };
    assert.equal(await verdict(`${master}\nsmtp unix - - y - - smtp`, later), "answered");
  });

  await t.test("names a table without a file, and a queue with less room than smtpd demands", async (t) => {
    const { master } = await smtpd(t);
    const table = { smtpd_sender_restrictions: `permit_mynetworks, check_sender_access hash:${queue}/none` };
    assert.equal(await verdict(master, table), "refusing, table missing");
    for (const name of ["queue_minfree", "message_size_limit"])
      assert.equal(await verdict(master, { [name]: 1e18 }), "refusing, queue full");
  });

  await t.test("tests of a cold standby only what does not come with Postfix", async () => {
    const full = { queue_minfree: 1e18 };
    assert.equal(await verdict(service(1), full, { role: "stopped" }), "refusing, queue full");
    assert.equal(await verdict(service(1), full, { role: "stopped", mounts: [queue] }), "ready");
    assert.equal(await verdict(service(1), { smtpd_milters: "unix:/milter" }, { role: "stopped" }), "ready");
  });

  await t.test("reports a port that is closed or closes", async (t) => {
    const { server, port } = await serve(t, (socket) => socket.end());
    assert.deepEqual(await probe(service(port)), { port, outcome: "closed" });
    await once(server.close(), "close");
    assert.deepEqual(await probe(service(port)), { port, outcome: "unreachable", error: "Connection refused" });
  });

  await t.test("sends nothing while postscreen holds the greeting back, and fails if no smtpd follows", async (t) => {
    const { port, commands } = await smtpd(t, { greeting: "220-mail" });
    const result = await probe(service(port, "postscreen"), { postscreen_greet_wait: "1s" }, {}, 0.1);
    assert.deepEqual([result, commands], [{ port, outcome: "silent", seconds: 3 }, []]);
  });

  await t.test("asks for a recipient in each class of domain, and for no relaying", async (t) => {
    const recipients: string[] = [];
    const { port } = await serve(t, (socket) => {
      socket.write("220 mail\r\n");
      socket.on("data", (data) => {
        recipients.push(...(/^RCPT TO:<(.*)>/.exec(data.toString())?.slice(1) ?? []));
        socket.write("250 Ok\r\n");
      });
    });
    const domains = {
      mydestination: "localhost, local.example",
      relay_domains: `!no.example, ${node.write("relay_domains", "# ours\nrelay.example\n")}`,
      virtual_alias_domains: "inline:{ alias.example=OK }",
      virtual_mailbox_domains: "mailbox.example",
    };
    await probe(service(port), domains);
    assert.deepEqual(
      recipients,
      ["local", "relay", "alias", "mailbox"].map((name) => `postmaster@${name}.example`),
    );
  });

  /** Writes these lines as the log, once for each age in seconds. Each is the program, and what it has logged. */
  const logged = (t: TestContext, lines: string[], ages = [0]) => {
    const stamps = ages.map((age) => new Date(Date.now() - age * 1000).toISOString());
    node.write("mail.log", stamps.flatMap((stamp) => lines.map((line) => `${stamp} mail postfix/${line}\n`)).join(""));
    t.after(() => node.write("mail.log", ""));
  };
  const session = (client: number, ...lines: string[]) => [
    `smtpd[${client}]: connect from unknown[192.0.2.${client}]`,
    ...lines.map((line) => `smtpd[${client}]: ${line.replace("CLIENT", `unknown[192.0.2.${client}]`)}`),
  ];
  const accepted = session(9, "disconnect from CLIENT ehlo=1 mail=1 rcpt=1 data=1 quit=1 commands=5");
  const refused = (client: number, domain: string, reply = "451 4.3.0 <a@b>: Temporary lookup failure") =>
    session(client, `NOQUEUE: reject: RCPT from CLIENT: ${reply}; from=<a@${domain}> to=<a@b> proto=ESMTP helo=<c>`);
  const byMilter = (client: number, ...before: string[]) =>
    session(
      client,
      ...before,
      `NOQUEUE: milter-reject: MAIL from CLIENT: 451 4.7.1 Service unavailable - try again later; from=<a@d${client}> proto=ESMTP`,
    );
  const lostMilter = "warning: milter inet:scanner:1: can't read SMFIC_MAIL reply packet header";
  const unwritten = (client: number) => [
    ...session(client, `Q${client}: client=CLIENT`),
    `cleanup[7]: warning: Q${client}: write queue file: Input/output error`,
  ];
  const logins = (reason: string) =>
    [1, 2].flatMap((one) => session(one, `warning: CLIENT: SASL PLAIN authentication failed: ${reason}`));
  const both = [...refused(1, "one"), ...refused(2, "two")];
  const [failed, remarked] = ["refusing, Postfix clients", "answered, Postfix clients"];

  for (const [title, lines, expected] of [
    ["a minute of faults for several clients fails a node whose dialogue passes", both, failed],
    ["so do faults after DATA", [...unwritten(1), ...unwritten(2)], failed],
    ["so does a milter that fails", [...byMilter(1, lostMilter), ...byMilter(2, lostMilter)], failed],
    ["a milter that greylists does not", [...byMilter(1), ...byMilter(2)], "answered"],
    ["one client causes a warning", refused(1, "one"), `${remarked} (warns)`],
    ["one sender domain is enough", [...refused(1, "one"), ...refused(2, "one")], failed],
    ["logins count that fail for want of their server", logins("generic failure"), failed],
    ["wrong passwords do not", logins("authentication failure"), "answered"],
    [
      "senders whose domains do not resolve fail no node",
      [1, 2].flatMap((one) => refused(one, `d${one}`, "450 4.1.8 <a@d>: Sender address rejected: Domain not found")),
      "answered",
    ],
    [
      "a client cannot write a fault into the log",
      [1, 2].flatMap((one) => refused(one, `d${one}`, "550 5.1.1 <x from a[192.0.2.7]: 451 4.3.0 >: User unknown")),
      "answered",
    ],
    ["an accepted message ends the faults", [...both, ...accepted], "answered"],
    ["so does a reload", [...both, "master[1]: reload -- version 3.7"], "answered"],
    ["the faults of another service do not count", both.map((line) => `submission/${line}`), "answered"],
  ] as const)
    await t.test(`in the log, ${title}`, async (t) => {
      logged(t, [...lines], [70, 35, 0]);
      assert.equal(await verdict(`${(await smtpd(t)).master}\ncleanup unix n - y - 0 cleanup`), expected);
    });

  await t.test("faults are no failure if they are new, have ended soon, or lie in the future", async (t) => {
    const { master } = await smtpd(t);
    for (const [ages, expected] of [
      [[10, 5, 0], remarked],
      [[310, 305, 300], "answered"],
      [[-3400, -3500, -3600], "answered"],
    ] as const) {
      logged(t, both, [...ages]);
      assert.equal(await verdict(master), expected);
    }
  });

  await t.test("a message that is accepted during the test makes a failed dialogue a warning", async (t) => {
    const { port } = await serve(t, (socket) => {
      logged(t, accepted);
      socket.end("421 4.3.0 Error\r\n");
    });
    assert.equal(await verdict(service(port)), "answered, Postfix dialogue (warns)");
  });

  await t.test("one from before the test does not", async (t) => {
    logged(t, accepted);
    const { master } = await smtpd(t, { greeting: "421 4.3.0 Error" });
    assert.equal(await verdict(master, {}, {}, 0.1), "refusing, Postfix dialogue");
  });

  await t.test("stays away from the port while its sessions come near one of Postfix's limits", async (t) => {
    const { master, commands } = await smtpd(t);
    logged(t, ["smtpd[1]: connect from localhost[127.0.0.1]"]);
    assert.equal(await verdict(master, { smtpd_client_connection_rate_limit: 5 }), "answered");
    assert.deepEqual(commands, []);
    assert.equal(await verdict(master, { smtpd_client_connection_rate_limit: 50 }), "answered");
    assert.notDeepEqual(commands, []);
  });

  await t.test("prefers the port that is asked for, and finds a service that is bound to the address", async (t) => {
    const ports = [(await smtpd(t)).port, (await smtpd(t)).port];
    const both = ports.map((port) => service(port)).join("\n");
    for (const port of ports) assert.equal((await probe(both, {}, { port })).port, port);
    assert.equal(await verdict(service(`127.0.0.1:${ports[0]}`), { inet_interfaces: "loopback-only" }), "answered");
  });

  await t.test("does not connect where the configuration has no service", async () => {
    for (const [master, main] of [
      ["pickup unix n - y 60 1 pickup", {}],
      [service("127.0.0.2:smtp"), {}],
      [service("smtp"), { inet_interfaces: "127.0.0.2" }],
      [service("smtp"), { inet_protocols: "ipv6" }],
      [service("smtp"), { master_service_disable: "inet" }],
    ] as const)
      assert.deepEqual(await probe(master, main), { outcome: "not configured" });
  });
});
