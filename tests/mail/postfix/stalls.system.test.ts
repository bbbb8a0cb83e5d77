/** The node's report on its deliveries, and the check of transports, on Python 3.6. postconf and the log are stubs. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { pythonCommand } from "../../../provider/src/common/python";
import { deliveryProgram, type DeliveryReport } from "../../../provider/src/mail/intake/model/delivery";
import { ensurePython36 } from "../../../harness/tools/python36";
import { agentPath, needsPython36, rhel8Node } from "../../node/node";

interface Deferred {
  readonly reason: string;
  readonly status?: string;
  readonly domain?: string;
  readonly minutes?: number;
  readonly queue?: string;
}

interface Situation {
  readonly main?: Record<string, string>;
  readonly mail?: readonly Deferred[];
  /** The deliveries in the log: how many minutes ago, through which relay, to which domain, and the status code. */
  readonly sent?: readonly (readonly [number, string, string?, string?])[];
  /** A shell script that changes the queue directory. */
  readonly change?: string;
}

const many = (count: number, make: (index: number) => Deferred) =>
  Array.from({ length: count }, (_, index) => make(index));
const refusedBy = (host: string) => `connect to ${host}: Connection refused`;

const relay = "relay.test[198.51.100.1]:25";
const relayed = { relayhost: "[relay.test]", transport_maps: "hash:/etc/postfix/transport" };
const filter = "127.0.0.1[127.0.0.1]:10024";
const filtered = { content_filter: "smtp:[127.0.0.1]:10024" };
const greylisted = "host relay.test[198.51.100.1] said: 450 4.2.0 Greylisted (in reply to RCPT TO command)";
const closed = "host relay.test[198.51.100.1] refused to talk to me: 421 4.3.2 Closed";
const otherPort = "relay.test[198.51.100.1]:2527";
const twoPorts = { relayhost: "[relay.test]:587", relay_transport: "smtp:[relay.test]:2527" };
const fiveDomains = many(5, (index) => ({
  reason: refusedBy(`mx.d${index}.test[203.0.113.${index}]:25`),
  domain: `d${index}.test`,
}));

const cases: [string, Situation, string | undefined][] = [
  ["a dead content filter", { main: filtered, mail: [{ reason: refusedBy(filter) }] }, "hop"],
  [
    "a relay out of reach",
    {
      main: relayed,
      mail: [{ reason: refusedBy(relay) }],
      sent: [
        [9, relay],
        [0, "local"],
      ],
    },
    "hop",
  ],
  [
    "a relay that answers 421",
    { main: relayed, mail: [{ reason: "host relay.test[198.51.100.1] said: 421 busy (in reply to RCPT TO command)" }] },
    "hop",
  ],
  ...["[relay.test]:587", "[relay.test]:submission", "[relay.test]"].map((relayhost): (typeof cases)[number] => [
    `${relayhost}, which greets with 421 while another port of its host takes mail,`,
    { main: { ...relayed, relayhost }, mail: [{ reason: closed }], sent: [[1, otherPort]] },
    "hop",
  ]),
  [
    "a relay that greets with 421 while a fixed transport delivers to another port of its host",
    { main: twoPorts, mail: [{ reason: closed }], sent: [[1, otherPort]] },
    "hop",
  ],
  [
    "a relay that has greeted with 421, and has taken mail since",
    { main: relayed, mail: [{ reason: closed }], sent: [[1, relay]] },
    undefined,
  ],
  [
    "a relay whose name is unknown",
    {
      main: relayed,
      mail: [
        { reason: "Host or domain name not found. Name service error for name=relay.test type=A: Host not found" },
      ],
    },
    "hop",
  ],
  ["a relay behind MX records", { main: { relayhost: "example.test" }, mail: [{ reason: refusedBy(relay) }] }, "hop"],
  ["a missing transport", { mail: [{ reason: "mail transport unavailable" }] }, "hop"],
  [
    "an LMTP server that has timed out",
    {
      mail: [
        {
          reason:
            "delivery temporarily suspended: conversation with mail[private/dovecot-lmtp] timed out while receiving the initial server greeting",
        },
      ],
    },
    "hop",
  ],
  [
    "many domains and no delivery but to the filter",
    {
      main: filtered,
      mail: fiveDomains,
      sent: [
        [9, relay],
        [1, filter],
      ],
    },
    "everywhere",
  ],
  [
    "a filter that defers each message",
    {
      main: filtered,
      mail: many(20, () => ({
        reason: "host 127.0.0.1[127.0.0.1] said: 451 4.5.0 no scanner (in reply to end of DATA command)",
      })),
      sent: [[9, relay]],
    },
    "everywhere",
  ],
  ["a relay that has only just failed", { main: relayed, mail: [{ reason: refusedBy(relay), minutes: 1 }] }, undefined],
  [
    "a relay that takes other mail",
    { main: relayed, mail: [{ reason: refusedBy(relay) }], sent: [[1, relay]] },
    undefined,
  ],
  ["a recipient that the relay greylists", { main: relayed, mail: [{ reason: greylisted }] }, undefined],
  [
    "a full mailbox",
    {
      mail: [
        { reason: "host mail[private/dovecot-lmtp] said: 452 4.2.2 Mailbox is full (in reply to end of DATA command)" },
      ],
    },
    undefined,
  ],
  [
    "a destination that is down, on a quiet server",
    { mail: many(20, () => fiveDomains[0]!), sent: [[9, relay]] },
    undefined,
  ],
  ["a destination of a transport table that is down", { main: relayed, mail: [fiveDomains[0]!] }, undefined],
  ["many domains that defer while others take mail", { mail: fiveDomains, sent: [[4, relay]] }, undefined],
  ["many domains that defer, without a log", { mail: fiveDomains }, undefined],
  ["mail on hold", { main: relayed, mail: [{ reason: refusedBy(relay), queue: "hold" }] }, undefined],
];

test("the report of a node", needsPython36, async (t) => {
  const node = await rhel8Node(t);
  const queue = join(node.root, "queue");
  const ago = (minutes: number) => Math.floor(Date.now() / 1000) - minutes * 60;
  node.stub("nft", "exit 1");

  async function report({ main = {}, mail = [], sent = [], change = "" }: Situation, stamp?: (time: Date) => string) {
    rmSync(queue, { recursive: true, force: true });
    node.write("queue/deferred/.keep", "");
    chmodSync(join(queue, "deferred/.keep"), 0o600);
    for (const [
      index,
      { reason, status = "4.4.1", domain = "dest.test", minutes = 5, queue: folder = "deferred" },
    ] of mail.entries()) {
      node.write(`queue/${folder}/A/A${index}`, `C\x05 100 T\x11${ago(minutes)} 123456S\x00`);
      node.write(
        `queue/defer/A/A${index}`,
        `\n<a@${domain}>: x\nrecipient=a@${domain}\nstatus=${status}\nreason=${reason}\n\n`,
      );
    }
    execFileSync("sh", ["-ec", change], { cwd: queue });
    const lines = sent.map(([minutes, via, domain = "dest.test", dsn = "2.0.0"], index) => {
      const time = stamp ? stamp(new Date(ago(minutes) * 1000)) : `${ago(minutes)}.000000`;
      return `${time} mail postfix/smtp[7]: 4A${index}: to=<a@${domain}>, relay=${via}, delay=0.1, dsn=${dsn}, status=${dsn < "5" ? "sent (250 Ok)" : "bounced (said: 554 No)"}\n`;
    });
    const log = node.write("mail.log", (stamp ? lines : lines.toReversed()).join(""));
    node.stub("journalctl", stamp ? "exit 1" : `cat ${log}`);
    const values = { queue_directory: queue, mail_owner: "root", maillog_file: stamp ? log : "", ...main };
    const outputs = {
      "-h": "/etc/postfix",
      "-M": "smtp inet n - y - - smtpd",
      "-nx": Object.entries(values)
        .map((pair) => pair.join(" = "))
        .join("\n"),
    };
    const options = Object.entries(outputs).map(([option, text]) => `${option}) echo '${text}' ;;`);
    node.stub("postconf", `for word; do case $word in ${options.join(" ")} esac; done`);
    const { stdout, stderr } = await node.exec(pythonCommand("-"), { stdin: deliveryProgram("smtp_service", "-", {}) });
    assert.equal(stderr, "");
    return JSON.parse(stdout) as DeliveryReport;
  }

  for (const [title, situation, cause] of cases)
    await t.test(`${title} is ${cause ? "a" : "no"} stall`, async () => {
      const { stall } = (await report(situation)).queue!;
      assert.equal(stall?.cause, cause);
      if (stall) assert.ok(situation.mail!.some(({ reason }) => reason.endsWith(stall.reason)) && stall.reason !== "");
    });

  await t.test("maillog_file is read with both kinds of time stamp", async () => {
    const traditional = (time: Date) =>
      time
        .toString()
        .slice(4, 24)
        .replace(/ \d{4} /, " ");
    for (const stamp of [(time: Date) => time.toISOString(), traditional]) {
      assert.equal(
        (
          await report(
            {
              mail: fiveDomains,
              sent: [
                [9, relay],
                [4, filter],
              ],
              main: filtered,
            },
            stamp,
          )
        ).queue!.stall?.cause,
        "everywhere",
      );
      assert.equal((await report({ mail: fiveDomains, sent: [[4, relay]] }, stamp)).queue!.stall, null);
    }
  });

  await t.test("a relay that bounces everything is a stall, and ordinary bounces are none", async () => {
    const bounces = (via: string, dsn: string) => Array.from({ length: 25 }, () => [1, via, "dest.test", dsn] as const);
    const stallOf = async (sent: NonNullable<Situation["sent"]>, main: Record<string, string> = relayed) =>
      (await report({ main, sent }, (time) => time.toISOString())).queue!.stall;
    const stall = await stallOf([[9, relay], ...bounces(relay, "5.7.1"), [0, "local"]]);
    assert.deepEqual([stall?.cause, stall?.messages, stall?.reason], ["bounces", 25, "said: 554 No"]);
    assert.equal(await stallOf([...bounces(relay, "5.7.1"), [0, relay]]), null);
    assert.equal((await stallOf([...bounces(relay, "5.7.1"), [0, otherPort]]))?.cause, "bounces");
    assert.equal(await stallOf(bounces(relay, "5.1.1")), null);
    assert.equal(await stallOf(bounces("mx.test[203.0.113.1]:25", "5.7.1")), null);
    assert.equal(await stallOf(bounces(relay, "5.7.1"), {}), null);
  });

  await t.test(
    "one message on a passive node is stuck, unless its destination defers within its lifetime",
    async () => {
      const causeOf = async (one: Deferred, main = {}) =>
        (await report({ main, mail: [one] })).queue!.waiting!.stuck?.cause;
      assert.equal(await causeOf({ reason: "host a[b] said: 554 5.7.1 No", status: "4.7.1" }), "failed");
      assert.equal(await causeOf({ reason: 'unknown user: "a"', status: "4.1.1" }), "failed");
      assert.equal(await causeOf({ reason: greylisted, status: "4.7.1" }), undefined);
      assert.equal(await causeOf({ reason: refusedBy(relay) }, { maximal_queue_lifetime: "1" }), undefined);
      assert.equal(await causeOf({ reason: greylisted }, { bounce_queue_lifetime: "4m" }), "expired");
    },
  );

  await t.test("no link is followed, and no FIFO is opened", async () => {
    for (const change of [
      "mv defer/A/A0 x; ln -s ../../x defer/A/A0",
      "mv defer/A x; ln -s ../x defer/A",
      "rm defer/A/A0; mkfifo defer/A/A0",
    ])
      assert.equal((await report({ mail: [{ reason: "secret" }], change })).queue!.waiting!.reason, "");
  });

  await t.test("waiting mail leaves out the messages on hold", async () => {
    const { waiting } = (await report({ mail: [{ reason: "why" }, { reason: "old", minutes: 60, queue: "hold" }] }))
      .queue!;
    assert.deepEqual([waiting!.messages, Math.floor(waiting!.seconds / 600), waiting!.reason], [1, 0, "why"]);
  });

  await t.test("only the server's own certificate is reported, and only if it offers TLS", async () => {
    const pem = (name: string) => readFileSync(join(__dirname, "../../../harness/certificates", `${name}.pem`), "utf8");
    const path = node.write("chain.pem", pem("mail.key") + pem("mail.cert") + pem("address.cert"));
    const certificates = async (level: string) =>
      (await report({ main: { smtpd_tls_chain_files: path, smtpd_tls_security_level: level } })).certificates;
    assert.deepEqual(await certificates("may"), [{ path, pem: pem("mail.cert").trim() }]);
    assert.deepEqual(await certificates("none"), []);
  });
});

test("transports that master.cf lacks", needsPython36, async (t) => {
  const node = await rhel8Node(t);
  const plain = node.write(
    "transport",
    "# a: comment\na.test smtp:[mx]\nb.test smpt:[mx]\nc.test :[mx]\nd.test error:no such\n",
  );
  const patterns = node.write("patterns", "/^a b$/ slow:\n/(.*)/ $1:\n/c/ DUNNO\n");
  const script = `import json, sys
from pulumi_pacemaker.postfix.configuration import Configuration, Service
from pulumi_pacemaker.trial.transports import missing_transports
main, own = json.loads(sys.argv[1])
services = [Service(name, "unix", [], name, "", main) for name in ("smtp", "lmtp", "error")]
services.append(Service("25", "inet", [], "smtpd", "", {**main, **own}))
print(json.dumps(sorted(missing_transports(Configuration(main, services, {"transport_maps"})))))`;
  const python = await ensurePython36(console.log);
  const missing = (main: object, own = {}) =>
    JSON.parse(
      execFileSync(python, ["-B", "-c", script, JSON.stringify([main, own])], {
        encoding: "utf8",
        env: { PYTHONPATH: agentPath },
      }),
    ) as unknown;
  assert.deepEqual(missing({ virtual_transport: "lmpt:unix:private/x" }), [["virtual_transport", "lmpt"]]);
  assert.deepEqual(missing({ virtual_transport: "lmtp:unix:private/x", content_filter: "", myhostname: "a" }), []);
  assert.deepEqual(missing({}, { content_filter: "amavis:[127.0.0.1]:10024" }), [["content_filter", "amavis"]]);
  assert.deepEqual(missing({ relay_domains: "a.test" }), [["relay_transport", "relay"]]);
  const tables = `hash:${plain}, regexp:${patterns}, inline:{ e.test=fast:, { f.test = smtp:x } }`;
  assert.deepEqual(
    missing({ transport_maps: tables }),
    ["fast", "slow", "smpt"].map((name) => ["transport_maps", name]),
  );
});

/** Prints the result of a script that has a `survey()` of a running Postfix, and can `put` a message into its queue. */
async function withSurvey(t: test.TestContext, script: string): Promise<string> {
  const { root, python } = await rhel8Node(t);
  const start = `import os
from pulumi_pacemaker.delivery import stalls
from pathlib import Path
from unittest.mock import Mock, patch
from pulumi_pacemaker.postfix.configuration import Configuration
def put(path, text=""):
    Path(path).parent.mkdir(exist_ok=True)
    Path(path).write_text(text)
    os.chmod(path, 0o700)
put("pid/master.pid")
stalls.daemons_of = lambda _: [Mock(is_stopped=False)]
stalls.attempts_under_way = lambda *_: {}
stalls.read_log = None
survey = lambda **main: stalls.Survey(Configuration(dict(main, queue_directory=os.getcwd()), [], set()), 0)
`;
  return execFileSync(python, ["-Bc", start + script], { cwd: root, encoding: "utf8", env: { PYTHONPATH: agentPath } });
}

test("a full active queue is not taken for a hung qmgr", needsPython36, async (t) => {
  const script = `put("incoming/B")
for number in range(20): put(f"active/A{number}")
for limit in ("20", "20000"):
    stall = next(survey(qmgr_message_active_limit=limit, smtp_destination_rate_delay="1s").stalls())
    print(stall.cause, stall.reason)`;
  assert.equal(
    await withSurvey(t, script),
    "limit qmgr_message_active_limit = 20, smtp_destination_rate_delay = 1s\nqmgr \n",
  );
});

test(
  "a filter is tested for a restart if it takes no message for a minute, whatever the log says",
  needsPython36,
  async (t) => {
    const script = `from pulumi_pacemaker.check import unblock
for name in ("A1", "A2"):
    put("deferred/" + name)
    put("defer/" + name, "recipient=a\\nstatus=4.4.2\\nreason=conversation with ${filter} timed out\\n")
facts = {}
for second in (0, 40, 70, 110):
    if second == 40: os.remove("deferred/A1")
    with patch("time.monotonic", lambda: second):
        print([hop.port for hop in unblock.idle_parts(survey(), facts)])`;
    assert.equal(await withSurvey(t, script), "[]\n[]\n[]\n[10024]\n");
  },
);
