import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { formatQueueTable } from "../../../provider/src/cli/queues/counts";
import { findNode, isSameHost } from "../../../provider/src/mail/queues/queues";
import { PacemakerError } from "../../../provider/src/common/errors";
import {
  countDrained,
  endDrainScript,
  automaticDrainPreamble,
  startDrainScript,
  parseDrainOutput,
} from "../../../provider/src/mail/queues/model/drain";
import { shellLibrary } from "../../../provider/src/node/program";
import {
  parseQueueDenial,
  describeQueue,
  parseQueue,
  countQueueCommand,
} from "../../../provider/src/mail/queues/model/queues";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { findDrainServices } from "../../../provider/src/mail/queues/model/drainServices";
import { FakeCluster } from "../../pacemaker/transaction/fakeCluster";
import { sessionFor } from "../../support/deployment";

/** Runs a script of ours with these tools in the place of a node's. */
function onNode(t: test.TestContext, script: string, tools: Readonly<Record<string, string>>): string {
  const bin = mkdtempSync(join(tmpdir(), "pacemaker-queues-"));
  t.after(() => rmSync(bin, { recursive: true, force: true }));
  for (const [name, text] of Object.entries({ postconf: `echo ${bin}`, ...tools }))
    writeFileSync(join(bin, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const ours = script
    .replaceAll("/usr/sbin", bin)
    .replaceAll("/usr/lib/postfix", bin)
    .replaceAll("/run/", `${bin}/run/`);
  return spawnSync("/bin/sh", ["-c", ours], { encoding: "utf8" }).stdout;
}

const none = { active: 0, deferred: 0, hold: 0, incoming: 0, oldestSeconds: 0 };

describe("the queue count", () => {
  test("counts mail from sendmail as incoming, and reports the age of the oldest message", () => {
    const text =
      "folder /etc/postfix\nqueue /var/spool/postfix\nnow 1000\nrunning 1\nhold 1\nmaildrop 2\ndeferred 30\nincoming 4\noldest 880.25\nend\n";
    assert.deepEqual(parseQueue(text), {
      active: 0,
      deferred: 30,
      hold: 1,
      incoming: 6,
      oldestSeconds: 119,
      runs: true,
      folder: "/etc/postfix",
    });
  });

  test("treats Postfix as stopped by default, and gives an empty queue no age", () => {
    const text = "folder /etc/postfix-mx\nnow 1000\n\nend\n";
    const folder = "/etc/postfix-mx";
    assert.deepEqual(parseQueue(text), { ...none, runs: false, folder });
  });

  test("reports a running drain to a user other than root", (t) => {
    const [, , script = ""] = countQueueCommand("mx", false);
    const outputFor = (active: string) =>
      onNode(t, script, {
        id: "echo 1000",
        systemctl: `case "$*" in
"is-active --quiet ${active}") ;;
*MAIL_CONFIG*|*Environment*) echo "MAIL_CONFIG=$(dirname "$0")"; touch "$(dirname "$0")/main.cf";;
"show "*) echo forking;;
*) exit 3;;
esac`,
      });
    const drain = "pulumi-pacemaker-drain-mx.service";
    assert.equal(parseQueue(outputFor(drain)).runs, true);
    assert.equal(parseQueue(outputFor("postfix@mx.service")).runs, true);
    assert.equal(parseQueue(outputFor("postfix@out.service")).runs, false);
  });

  test("leaves out the files of broken sessions, if sudo allows that", (t) => {
    const [, , script = ""] = countQueueCommand("-");
    const findmnt = "mkdir incoming; touch incoming/cut incoming/whole; chmod 700 incoming/whole";
    const countFor = (uid: number, rule: string) => {
      const sudo = `shift; if [ "$1" = -l ]; then echo "(root) NOPASSWD: ${rule}"; else "$@"; fi`;
      return parseQueue(onNode(t, script, { id: `echo ${uid}`, systemctl: "exit 3", findmnt, sudo })).incoming;
    };
    assert.deepEqual([countFor(0, ""), countFor(1000, "ALL"), countFor(1000, "/usr/bin/true")], [1, 1, 2]);
  });

  test("takes the age from the messages if the file system has no birth times", () => {
    const text = "folder /etc/postfix\nnow 1000\ndeferred 1\noldest 990\nbirths lost\narrived 940\nend\n";
    assert.equal(parseQueue(text).oldestSeconds, 60);
  });

  test("rejects truncated or unrelated output instead of reporting an empty queue", () => {
    const first = "folder /etc/postfix\n";
    for (const text of ["", "now 1000\ndeferred 3", "Welcome!\nend", "end"])
      assert.throws(() => parseQueue(first + text), /not a complete queue count/);
    assert.throws(() => parseQueue("now 1000\nend"), /not a complete queue count/);
  });

  test("treats output from sudo as a denial only if the queue was not read", (t) => {
    const [, , script = ""] = countQueueCommand("-");
    const outputFor = (sudo: string) => onNode(t, script, { id: "echo 1000", systemctl: "exit 3", sudo });
    const warning = `echo "sudo: unable to resolve host node-01" >&2`;
    const warned = outputFor(`${warning}; echo "deferred/A/B 990.5 990.5"`);
    assert.equal(parseQueueDenial(warned), undefined);
    assert.equal(parseQueue(warned).deferred, 1);
    assert.equal(parseQueueDenial(outputFor(warning)), undefined);
    for (const words of [
      "Sorry, user pulumi is not allowed to execute 'x' as root on node-01.",
      "/bin/sh: 1: sudo: not found",
      "sudo: a password is required",
    ])
      assert.equal(parseQueueDenial(outputFor(`${warning}; echo "${words}" >&2; exit 1`)), words);
  });

  test("reports the node's message if access is denied", () => {
    const text = "now 1000\ndenied sudo: a password is required\nend\n";
    assert.equal(parseQueueDenial(text), "sudo: a password is required");
    assert.equal(parseQueueDenial("now 1000\ndeferred 3\nend\n"), undefined);
  });
});

test("the description of a queue lists only its non-empty parts", () => {
  assert.equal(
    describeQueue({ ...none, deferred: 3, hold: 1, oldestSeconds: 7300 }),
    "4 messages (3 deferred, 1 on hold), the oldest 2 h old",
  );
  assert.equal(describeQueue({ ...none, incoming: 1, oldestSeconds: 5 }), "1 message (1 incoming), 5 s old");
});

test("the table has a row for each node, marks unknown counts, and shows the drain command", () => {
  const folder = "/etc/postfix";
  const found = new Map([
    ["node-02", { ...none, runs: true, folder }],
    ["node-01", { ...none, deferred: 12, oldestSeconds: 180, runs: false, folder }],
  ]);
  const error = new PacemakerError("connect", "192.0.2.13: no answer");
  assert.equal(
    formatQueueTable({ instance: "-", found, unknown: [{ address: "192.0.2.13", error }] }),
    [
      "NODE        POSTFIX  ACTIVE  DEFERRED  HOLD  INCOMING  OLDEST",
      "node-01     stopped       0        12     0         0  3 min",
      "node-02     runs          0         0     0         0  -",
      "192.0.2.13  unknown       ?         ?     ?         ?  ?",
      "",
      "Mail is queued on node-01, where Postfix is not running. To deliver it, run: npx pulumi-pacemaker queues --drain node-01",
      "",
    ].join("\n"),
  );
  assert.match(formatQueueTable({ instance: "mx", found, unknown: [] }), /queues --drain node-01 --instance mx\n$/);
});

test("identifies a node whose Pacemaker is down by its host name, with or without the domain", async () => {
  const fake = new FakeCluster();
  const nameOf = (at: number) => `mail${at}.example.org`;
  for (const [at, node] of fake.nodes.entries())
    node.answer = ([program]) =>
      program === "/bin/uname"
        ? { code: 0, stdout: `${nameOf(at)}\n`, stderr: "" }
        : { code: 102, stdout: "", stderr: "Connection to cluster failed\n" };
  const cluster = sessionFor(fake.connection, fake.open);
  const found = await findNode(cluster, nameOf(1));
  assert.equal(found.host.address, fake.connection.hosts[1]);
  assert.equal((await findNode(cluster, "mail2")).node, nameOf(2));
  // Pacemaker may know it by the short one.
  assert.ok(isSameHost("node-02", "node-02.example.org"));
  assert.ok(!isSameHost("node-02", "node-021"));
});

test("a drain counts bounced mail separately from the other mail that left the queue", () => {
  const before = parseDrainOutput("id A1\nid A2\nid A3\nstarted\n");
  const after = parseDrainOutput("ended\nid A3\nid B9\nbounced A2\nnotice B9\nnotice B1\nbounced B1\nend\n");
  assert.ok(before.words.has("started") && after.words.has("ended"));
  assert.deepEqual(countDrained(before, after), { delivered: 1, bounced: 1, remaining: 2 });
});

test("a drain does not count a message as delivered that only has a new queue id", () => {
  const count = (after: string) => countDrained(parseDrainOutput("id A1\n"), parseDrainOutput(after));
  assert.deepEqual(count("id B1\n"), { delivered: 0, bounced: 0, remaining: 1 });
  assert.deepEqual(count("bounced B1\n"), { delivered: 0, bounced: 1, remaining: 0 });
});

test("a drain keeps the loopback ports of filters, and defers mail whose milter does not answer", (t) => {
  const names = "smtp 587 10026 127.0.0.1:10025 '[::1]:10025' 192.0.2.25:2525";
  const logWhere = (interfaces: string): string =>
    onNode(t, startDrainScript("-", 60), {
      "main.cf": "non_smtpd_milters = { inet:localhost:8891, default_action = accept }",
      "master.cf": "  -o milter_default_action=reject",
      "systemd-run": "",
      systemctl: "echo inactive; exit 3",
      mkdir: 'exec /bin/mkdir -p "$3"',
      postconf: `case "$*" in *" -MX "*) echo "removed $4";; *" -M") printf '%s inet n\\n' ${names};;
*=tempfail) cat "$2/main.cf" "$2/master.cf";; *" inet_interfaces") echo ${interfaces};; *) dirname "$0";; esac`,
    });
  const removedIn = (log: string) => log.match(/(?<=^removed ).*(?=\/inet)/gm);
  const log = logWhere("all");
  assert.deepEqual(removedIn(log), ["smtp", "587", "192.0.2.25:2525"]);
  assert.deepEqual(removedIn(logWhere("192.0.2.25")), ["smtp", "587", "10026", "192.0.2.25:2525"]);
  assert.match(log, /default_action = tempfail \}[^]*milter_default_action=tempfail/);
});

describe("the services of a drain", () => {
  const cibOf = (...agents: string[]) => {
    const fake = new FakeCluster();
    for (const [at, agent] of agents.entries()) fake.edit(`resource create r${at} ${agent}`);
    fake.edit(`resource group add mail ${agents.map((_, at) => `r${at}`).join(" ")}`);
    return parseCib(fake.cib());
  };
  const servicesOf = (...agents: string[]) => findDrainServices(cibOf(...agents), "node-02", "-", "/etc/postfix");

  test("include a service that may not run twice only if that is asked for", () => {
    assert.deepEqual(servicesOf("ocf:heartbeat:Filesystem", "systemd:postgresql", "systemd:postfix"), []);
    const agents = ["systemd:redis", "systemd:rspamd", "systemd:postfix"];
    assert.throws(() => servicesOf(...agents), /may need r0, .* add --all-services/);
    assert.deepEqual(findDrainServices(cibOf(...agents), "node-02", "-", "/etc/postfix", true), [
      "redis.service",
      "rspamd.service",
    ]);
  });

  test("begin with those that run on every node, which may run twice", () => {
    const fake = new FakeCluster();
    for (const unit of ["redis", "rspamd", "postfix"]) fake.edit(`resource create ${unit} systemd:${unit}`);
    fake.edit("resource group add mail rspamd postfix");
    fake.edit("resource clone redis redis-clone");
    fake.constraints = `<rsc_colocation id="with" rsc="mail" with-rsc="redis-clone" score="INFINITY"/>
      <rsc_order id="after" first="redis-clone" then="mail"/>`;
    assert.deepEqual(findDrainServices(parseCib(fake.cib()), "node-02", "-", "/etc/postfix"), [
      "redis.service",
      "rspamd.service",
    ]);
  });

  test("are those before Postfix in its group, without other instances of Postfix", () => {
    const units = ["opendkim", "postfix@out", "amavis", "postfix@-", "nginx"].map((unit) => `systemd:${unit}`);
    assert.deepEqual(servicesOf("ocf:heartbeat:IPaddr2 ip=192.0.2.25", ...units), [
      "opendkim.service",
      "amavis.service",
    ]);
  });

  test("do not run without a member that may be their storage", () => {
    assert.throws(
      () => servicesOf("ocf:heartbeat:Filesystem", "systemd:dovecot", "systemd:postfix"),
      /needs r1, which starts after r0/,
    );
    assert.deepEqual(servicesOf("ocf:heartbeat:Filesystem", "systemd:postfix"), []);
  });

  test("do not run if a probe would find the drain's Postfix", () => {
    assert.throws(() => servicesOf("ocf:heartbeat:postfix"), /active on two nodes/);
  });
});

test("a drain counts expired mail as bounced", (t) => {
  const log = [
    "A1: to=<a@b>, relay=c[192.0.2.9]:25, dsn=2.0.0, status=sent (250 Ok)",
    "A2: to=<a@b>, relay=none, dsn=5.4.4, status=bounced (not found)",
    "A3: from=<a@b>, status=expired, returned to sender",
    "A4: from=<a@b>, status=force-expired, returned to sender",
    "A5: to=<a@b>, relay=none, dsn=4.4.1, status=deferred (status=expired)",
  ];
  const ended = onNode(t, endDrainScript("-", { since: 0, offset: 0 }), {
    systemctl: "exit 0",
    journalctl: `cat <<'END'\n${log.join("\n")}\nEND`,
  });
  assert.deepEqual([...parseDrainOutput(ended).bounced], ["A2", "A3", "A4"]);
});

describe("the configuration of a drain", () => {
  /** Returns the output of a start, with a line for each edit of the configuration. */
  const start = (t: test.TestContext, script: string, interfaces = "all", tools = {}): string =>
    onNode(t, script, {
      "main.cf": "",
      "master.cf": "",
      "systemd-run": "",
      ip: "",
      chcon: 'echo "chcon $*"',
      systemctl: "echo inactive; exit 3",
      mkdir: 'exec /bin/mkdir -p "$3"',
      postconf: `case "$*" in *" -e "*|*" -P "*|*" -MX "*) shift 2; echo "$*";; *smtp_bind_address|*smtp_bind_address6) ;;
*" -M") printf '%s unix - - n - - %s\\n' qmgr oqmgr out smtp local local box virtual lda pipe store lmtp;;
*" -Px") echo "out/unix/soft_bounce = no";; *inet_interfaces) echo "${interfaces}";; *) dirname "$0";; esac`,
      ...tools,
    });
  const byHand = startDrainScript("-", 60);
  const automatic = (storage = "") =>
    [
      `STORAGE=${storage} SUPERVISOR=supervisor.service`,
      automaticDrainPreamble("-"),
      ...["instance.sh", "idleMail.sh", "drainUnits.sh", "drainConfig.sh", "drain.sh"].map(shellLibrary),
      'startAutomatically "$@"\n',
    ].join("\n");
  const keepsMail = /-e soft_bounce=yes\n-P out\/unix\/soft_bounce=yes\n-P qmgr\/unix\/maximal_queue_lifetime=100d /;

  test("sends from the address that Postfix would send from, of each family", (t) => {
    const boundWhere = (interfaces: string) => start(t, byHand, interfaces).match(/(?<=smtp_bind_address)6?=\S+$/gm);
    assert.deepEqual(boundWhere("192.0.2.25, [2001:db8::25]"), ["=192.0.2.25", "6=2001:db8::25"]);
    assert.deepEqual(boundWhere("2001:db8::25"), ["6=2001:db8::25"]);
    for (const several of [
      "all",
      "loopback-only",
      "127.0.0.1 ::1",
      "192.0.2.25 localhost 2001:db8::25",
      "192.0.2.25 127.0.0.1",
    ])
      assert.equal(boundWhere(several), null);
  });

  test("enforces that address, gives filters the real directory, and has Postfix's SELinux type", (t) => {
    const output = start(t, byHand);
    assert.match(output, /^-e smtp_bind_address_enforce=yes\n-e lmtp_bind_address_enforce=yes$/m);
    assert.match(output, /export_environment=.* MAIL_CONFIG=\/(?!run)/);
    assert.match(output, /^chcon --reference=/m);
  });

  test("returns mail only if a person has asked, and the node has no handicap", (t) => {
    assert.doesNotMatch(start(t, byHand), /soft_bounce|lifetime/);
    assert.match(start(t, automatic()), keepsMail);
    assert.match(start(t, byHand, "192.0.2.25"), keepsMail);
    assert.match(start(t, startDrainScript("-", 60, { handicaps: [{ kind: "route", subject: "source" }] })), keepsMail);
  });

  test("has no transport to a mailbox if storage may be missing", (t) => {
    const removed = (storage: string) => start(t, automatic(storage)).match(/(?<=^-MX )\w+/gm);
    assert.deepEqual(removed("disk"), ["local", "box", "lda", "store"]);
    assert.equal(removed(""), null);
  });

  test("is not started if a message would outlive even the longest lifetime", (t) => {
    const obstacleAt = (days: number) => {
      const write = `/bin/mkdir deferred; printf 'T\\021%s 1' $(($(date +%s) - ${days} * 86400)) >deferred/A; chmod 700 deferred/A`;
      return parseDrainOutput(start(t, automatic(), "all", { chcon: write })).obstacle?.kind;
    };
    assert.deepEqual([obstacleAt(98), obstacleAt(100)], [undefined, "ancient"]);
  });
});
