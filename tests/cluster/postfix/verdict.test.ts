/** Compares the intake test with remote clients, on one node with the real Postfix and without Pulumi. */
import assert from "node:assert/strict";
import { after, before, beforeEach, describe, test, type TestContext } from "node:test";
import { execOnNode, labDown, labReset, type Lab } from "../../../lab";
import { quoteArgv } from "../../../provider/src/common/quote";
import { intakeProgram, type Intake, type IntakeRequest } from "../../../provider/src/mail/intake/model/intake";
import { readOnlyQueue } from "../../../harness/intake/conditions";
import { useNameServer } from "../../../harness/intake/configure";
import { databaseTable, installDatabase } from "../../../harness/intake/databases";
import { addClientAddresses, sharedMachines } from "../../../harness/intake/network";
import { queue, writeFile } from "../../../harness/intake/nodes";
import { idleAfterRcpt, installOneWorker } from "../../../harness/intake/oneWorker";
import {
  endpointOf,
  installSmallServers,
  startServers,
  stopServers,
  unitOf,
  type Server,
} from "../../../harness/intake/servers";
import { domains, recipientIn, type DomainClass } from "../../../harness/intake/site";
import { Traffic } from "../../../harness/intake/traffic";
import { bringUp, hotUnits, oneSuite } from "../../../harness/cluster";
import { installPackage } from "../../../harness/cluster/packages";
import { hangPostfix, sh, tls } from "../../../harness/postfix/stack";
import { programOf } from "../../../provider/src/node/program";

const suite = oneSuite("trixie");
const dead = "inet:127.0.0.1:1";
const table = "/etc/postfix/table";
const postscreen = `postconf -M 'smtp/inet=smtp inet n - y - 1 postscreen' 'smtpd/pass=smtpd pass - - y - - smtpd'`;
/** The tokens are the bytes in a pipe, which each daemon has as its descriptor 3. */
const countFlowTokens = `import fcntl, os, sys, termios
pipe = os.open('/proc/%s/fd/3' % sys.argv[1], os.O_RDONLY | os.O_NONBLOCK)
print(int.from_bytes(fcntl.ioctl(pipe, termios.FIONREAD, bytes(4)), sys.byteorder))`;
const withoutLoopback = { mynetworks: "10.0.0.0/8" };

describe(`the intake test and real clients (${suite})`, () => {
  let lab: Lab;
  let since = "";
  const shell = (script: string) => sh(lab, "node-01", script);

  before(
    async () => {
      lab = await bringUp(suite, 1);
      await labReset(lab);
      await addClientAddresses(lab);
      await installSmallServers(lab);
      await shell("mkdir -p /run/base; cp -p /etc/postfix/ma*.cf /etc/hosts /run/base");
      await execOnNode(lab, "node-01", ["sh", "-c", "cat >/run/agents.py"], { stdin: programOf("agent") });
    },
    { timeout: 12 * 60_000 },
  );
  after(() => labDown(lab.name));

  beforeEach(async () => {
    await shell(`cp -p /run/base/*.cf /etc/postfix; cat /run/base/hosts >/etc/hosts; rm -f ${table}* /run/master
      nft flush ruleset; ${useNameServer()}`);
  });

  /** @param script runs before the restart, which also ends the master's pause after a daemon has failed */
  async function configure(main: Record<string, string | number>, script = ":") {
    const settings = quoteArgv(["postconf", "-e", "biff=no", ...Object.entries(main).map((pair) => pair.join("="))]);
    await shell(`${settings}; ${script}; systemctl reset-failed; systemctl restart ${hotUnits[suite]}`);
    since = (await shell("date +%s.%N")).trim();
  }

  async function run(t: TestContext, ...servers: Server[]) {
    await startServers(lab, servers);
    t.after(() => stopServers(lab, servers));
  }

  const dropPackets = (address: string) =>
    shell(`nft 'add table inet drops; add chain inet drops out { type filter hook output priority 0; }
      add rule inet drops out ip daddr ${address} drop'`);

  /** The outcome, and each defect. One that keeps no mail out is in parentheses. */
  async function verdict(request: Partial<IntakeRequest> = {}, timeoutFactor = 0.5): Promise<string> {
    const own = { address: lab.nodes[0]!.address, instance: "-", port: 25, role: "running", mounts: [] } as const;
    const stdin = intakeProgram({ ...own, ...request }, { timeoutFactor });
    const { stdout, stderr } = await execOnNode(lab, "node-01", ["python3", "-I", "-"], { stdin });
    assert.equal(stderr, "");
    const { outcome, defects = [] } = JSON.parse(stdout) as Intake;
    const listed = defects.map(({ part, problem, refuses }) =>
      refuses ? `${part} ${problem}` : `(${part} ${problem})`,
    );
    return [outcome, ...listed].join(", ");
  }

  /** What the health check finds: nothing, or a problem, and whether a node with the given findings shares it. */
  async function check(
    others = "",
  ): Promise<{ problem: string | null; isShared: boolean; findings: string; doubts: string[] }> {
    const stdin = `import json, sys
exec(open("/run/agents.py").read(), {"__name__": "loader"})
from pulumi_pacemaker.check import comparison
from pulumi_pacemaker.check import probe
asked = probe.Request("${lab.nodes[0]!.address}", 25, "running", [], [], 3, 3, is_quiet=True, master_copy="/run/master"), "${hotUnits[suite]}"
(found, doubts), findings = probe.probe(*asked, [], probe.Cache()), comparison.findings_of(*asked)
is_shared = bool(found) and any(one in ("${others}" or findings) for one in comparison.marks_of(found.shareable, *asked))
print(json.dumps(dict(problem=found and found.text, isShared=is_shared, findings=findings, doubts=doubts)))`;
    const { stdout, stderr } = await execOnNode(lab, "node-01", ["python3", "-I", "-"], { stdin });
    assert.equal(stderr, "");
    return JSON.parse(stdout);
  }

  /** Sends a message from each remote client, and returns how the attempts have ended. */
  async function send(domainClass: DomainClass = "local"): Promise<string> {
    const traffic = new Traffic({ ...lab, floatingAddress: lab.nodes[0]!.address }, [domainClass]);
    const attempts = await traffic.sendToAll().finally(() => traffic.close());
    const endings = attempts.map((one) => (one.isAccepted ? "accepted" : `${one.step}: ${one.reply.slice(0, 9)}`));
    return [...new Set(endings)].join();
  }

  const mailLog = () => shell(`journalctl --sync; journalctl -q -o cat --since=@${since} SYSLOG_FACILITY=2`);

  test("a database that knows Postfix by its user id is no fault", async (t) => {
    await installDatabase(lab, "pgsql");
    await run(t, { kind: "pgsql", place: "node" });
    const file = writeFile(table, ...databaseTable("pgsql", "local_recipients", "socket"));
    await configure({ local_recipient_maps: `proxy:pgsql:${table}` }, file);
    assert.deepEqual(
      [await verdict(), await verdict({ role: "stopped" }), await send()],
      ["answered", "ready", "accepted"],
    );
  });

  test("one of a database's two hosts is enough, and none is not", async (t) => {
    await installDatabase(lab, "mysql");
    await run(t, { kind: "mysql", place: "shared-1" }, { kind: "mysql", place: "shared-2" });
    const file = writeFile(table, ...databaseTable("mysql", "local_recipients", ["shared-1", "shared-2"]));
    await configure(
      { local_recipient_maps: `proxy:mysql:${table}` },
      `${file}; postconf -F proxymap/unix/process_limit=1`,
    );
    assert.equal(await send(), "accepted");
    const sockets = await shell("ss -Htn state established dport = :3306");
    await dropPackets(Object.values(sharedMachines).find((address) => !sockets.includes(address))!);
    for (const round of [1, 2, 3])
      assert.deepEqual(
        [await verdict({}, 0.2), await verdict({ role: "stopped" }, 0.2)],
        ["answered, (table degraded)", "ready, (table degraded)"],
        `${round}`,
      );
    assert.equal(await send(), "accepted");
    for (const address of Object.values(sharedMachines)) await dropPackets(address);
    assert.equal(await verdict({ role: "stopped" }, 0.2), "refusing, table hung");
  });

  test("the test trips no limit for a client", async () => {
    const limits = ["connection", "message", "recipient", "new_tls_session"];
    await configure({
      ...withoutLoopback,
      ...Object.fromEntries(limits.map((one) => [`smtpd_client_${one}_rate_limit`, 5])),
    });
    for (let round = 0; round < 7; round += 1) assert.equal(await verdict(), "answered");
    assert.doesNotMatch(await mailLog(), /limit exceeded/);
  });

  test("the test does not make Postfix slow down its intake", async () => {
    // qmgr allows as many messages as this limit before it has to be woken.
    await configure({ default_process_limit: 6 });
    for (let round = 0; round < 8; round += 1) assert.equal(await verdict(), "answered");
    assert.equal(await shell(`python3 -c "${countFlowTokens}" "$(pgrep -x qmgr)"`), "6\n");
  });

  test("the test sends the postmaster no mail, and logs no refusal", async () => {
    await configure({
      ...withoutLoopback,
      notify_classes: "policy, protocol, resource, software",
      smtpd_recipient_restrictions: "reject",
    });
    assert.equal(await verdict(), "answered");
    assert.doesNotMatch(await mailLog(), /reject|double-bounce|lost connection/);
  });

  test("the check logs no cancelled message, and marks the one that it discards", async () => {
    await configure({});
    assert.equal((await check()).problem, null);
    const log = await mailLog();
    const [, id] = /^(\w+): message-id=<discarded-intake-test@pulumi-pacemaker/m.exec(log)!;
    assert.deepEqual(
      log.split("\n").filter((line) => line.includes("removed") && !line.startsWith(id!)),
      [],
    );
  });

  const withoutDovecot = "-o smtpd_sasl_auth_enable=yes -o smtpd_sasl_type=dovecot -o smtpd_sasl_path=private/auth";

  test("a service that Postfix has not loaded is only a doubt", async () => {
    await configure({});
    await shell(`echo 'submission inet n - y - - smtpd ${withoutDovecot}' >>/etc/postfix/master.cf`);
    const { problem, doubts } = await check();
    assert.deepEqual(
      [problem, doubts, await verdict(), await send()],
      [
        null,
        ["master.cf has a service on port 587 that Postfix has not loaded"],
        "answered, (Postfix unloaded)",
        "accepted",
      ],
    );
  });

  test("the check tests an option of master.cf only once Postfix has loaded it", async () => {
    await configure({});
    await check();
    await shell(`postconf -M 'smtp/inet=smtp inet n - y - - smtpd ${withoutDovecot}'`);
    assert.deepEqual([(await check()).problem, await send()], [null, "accepted"]);
    await configure({});
    assert.equal((await check()).problem, "the SASL server private/auth cannot be reached");
  });

  test("a declared port that is closed is a fault", async () => {
    await configure({});
    assert.equal(await verdict({ ports: [25, 587] }), "refusing, port configuration");
  });

  test("a policy server on trial is no fault", async () => {
    await configure({ smtpd_recipient_restrictions: `warn_if_reject check_policy_service ${dead}` });
    assert.deepEqual([await verdict(), await send()], ["answered, (policy server down)", "accepted"]);
  });

  test("a dead milter whose mail is held is no fault", async () => {
    await configure({ smtpd_milters: dead, milter_default_action: "quarantine" });
    assert.deepEqual([await verdict(), await send()], ["answered, (milter down)", "accepted"]);
  });

  test("an optional milter on a host that drops packets is no fault, of a standby either", async () => {
    const milter = endpointOf({ kind: "milter", place: "shared-1" });
    await dropPackets(sharedMachines["shared-1"]);
    await configure({ smtpd_milters: `{ inet:${milter}, connect_timeout=1s, default_action=accept }` });
    assert.deepEqual(
      [await verdict({}, 0.3), await verdict({ role: "stopped" }, 0.2), await send()],
      ["answered, (milter hung)", "ready, (milter hung)", "accepted"],
    );
  });

  test("a slow reverse lookup of the test's own address is named, and is no fault", async (t) => {
    const resolver: Server = { kind: "dns", place: "shared-1" };
    await run(t, resolver);
    await configure({});
    await shell(`sed '/^::1/d' /run/base/hosts | tee ${queue}/etc/hosts >/etc/hosts
      echo 'nameserver ${sharedMachines["shared-1"]}' | tee ${queue}/etc/resolv.conf >/etc/resolv.conf
      systemctl kill --signal=STOP ${unitOf(resolver)}`);
    assert.equal(await verdict({ address: "::1" }, 0.2), "answered, (reverse lookup hung)");
  });

  for (const [domainClass, list, maps] of [
    ["local", "mydestination", "local_recipient_maps"],
    ["relay", "relay_domains", "relay_recipient_maps"],
    ["virtual mailbox", "virtual_mailbox_domains", "virtual_mailbox_maps"],
  ] as const)
    test(`a missing ${maps} is a fault, also if the domains cannot be listed`, async () => {
      const source = writeFile(table, `${recipientIn(domainClass)} OK`);
      const patterns = writeFile(`${table}.re`, `/^${domains[domainClass]}$/ OK`);
      for (const value of [domains[domainClass], `regexp:${table}.re`]) {
        await configure({ [list]: value, [maps]: `hash:${table}` }, `${source}; ${patterns}`);
        assert.deepEqual([await verdict(), await send(domainClass)], ["refusing, table missing", "RCPT: 451 4.3.0"]);
      }
    });

  test("a file on which postconf itself fails gets a verdict", async () => {
    await installDatabase(lab, "mysql");
    await configure(
      { local_recipient_maps: `mysql:${table}` },
      writeFile(table, ...databaseTable("mysql", "local_recipients", "socket")),
    );
    await shell(`echo unreadable >${table}; touch -d '5 seconds ago' ${table}`);
    assert.deepEqual(
      [await verdict(), await verdict({ role: "stopped" })],
      ["refusing, table damaged", "refusing, table damaged"],
    );
    await shell("echo unreadable >>/etc/postfix/main.cf");
    assert.equal(await verdict({}, 0.2), "silent");
  });

  test("a queue that cannot be written leaves no cleanup process waiting", async (t) => {
    await configure({});
    await shell(readOnlyQueue.apply);
    t.after(() => shell(readOnlyQueue.undo));
    assert.deepEqual([await verdict(), await shell("pgrep -x cleanup || :")], ["refusing, queue read-only", ""]);
  });

  test("postmap decides which file a table has", async () => {
    await configure({ smtpd_sender_restrictions: `check_sender_access hash:${table}` }, `echo damaged >${table}.db`);
    assert.equal(await verdict({ role: "stopped" }), "refusing, table damaged");
  });

  test("a list of recipients that Postfix cannot read is a fault, although it answers with User unknown", async () => {
    const main = { relay_domains: domains.relay, relay_recipient_maps: `texthash:${table}` };
    await configure(main, writeFile(table, `${recipientIn("relay")} OK`, "other@relay.example OK", "unreadable"));
    assert.deepEqual([await verdict(), await send("relay")], ["answered", "accepted"]);
    await configure(main, writeFile(table, "unreadable"));
    assert.deepEqual([await verdict(), await send("relay")], ["refusing, table damaged", "RCPT: 550 5.1.1"]);
  });

  test("an smtpd behind postscreen that cannot start is a fault", async () => {
    await configure({ postscreen_greet_wait: "1s" }, postscreen);
    assert.deepEqual([await verdict(), await send()], ["answered", "accepted"]);
    await configure({}, "postconf -P smtpd/pass/smtpd_timeout=oops");
    assert.equal(await verdict({}, 0.2), "refusing, Postfix configuration");
  });

  for (const [restriction, refusal] of [
    ["reject_unknown_sender_domain", "450 4.1.8"],
    ["reject_unknown_client_hostname", "450 4.7.2"],
  ] as const)
    test(`a dead resolver is a fault with ${restriction}`, async (t) => {
      const resolver: Server = { kind: "dns", place: "shared-1" };
      await run(t, resolver);
      await configure({ smtpd_sender_restrictions: restriction });
      await shell(useNameServer(sharedMachines["shared-1"]));
      assert.deepEqual([await verdict(), await send()], ["answered", "accepted"]);
      await stopServers(lab, [resolver]);
      assert.deepEqual([await verdict(), await send()], ["refusing, resolver down", `RCPT: ${refusal}`]);
    });

  test("the test's message is neither queued nor delivered, whatever a content check says", async () => {
    for (const action of ["DUNNO", "HOLD", "REDIRECT root@localhost", "BCC root@localhost", "PASS", "REJECT"]) {
      await configure(
        { header_checks: `regexp:${table}` },
        `postsuper -d ALL; ${writeFile(table, `/^From/ ${action}`)}`,
      );
      assert.deepEqual([await verdict(), await shell("postqueue -j")], ["answered", ""]);
      assert.doesNotMatch(await mailLog(), /queue active|status=/);
    }
  });

  for (const name of ["header_checks", "mime_header_checks", "body_checks"])
    test(`missing ${name} are a fault before any client has met them, unless smtpd turns them off`, async () => {
      await configure({ [name]: `regexp:${table}` });
      assert.equal((await check()).problem, `the table regexp:${table} has no file`);
      await configure({ receive_override_options: "no_header_body_checks" });
      assert.deepEqual([await verdict(), await send()], ["answered, (table missing)", "accepted"]);
    });

  for (const [stage, step] of [
    ["data", "DATA"],
    ["end_of_data", "end of data"],
  ])
    test(`a typo in the restrictions at ${step} is a fault, which a node with the same files shares`, async () => {
      await configure({ [`smtpd_${stage}_restrictions`]: "reject_unauth_pipelinin" });
      assert.deepEqual(
        [await verdict(), (await check()).isShared, await send()],
        ["refusing, Postfix configuration", true, `${step}: 451 4.3.5`],
      );
    });

  test("a daemon that rejects its settings is a fault of the configuration, and asking it logs nothing", async () => {
    await configure({}, "postconf -P cleanup/unix/ipc_timeout=oops");
    assert.equal(await verdict({}, 0.2), "refusing, Postfix configuration");
    assert.doesNotMatch(await mailLog(), /no transport type/);
  });

  test("a missing plugin is a fault that a node with the plugin does not share", async () => {
    await installPackage(lab, "node-01", "postfix-pcre", ":");
    await configure({ smtpd_sender_restrictions: `check_sender_access pcre:${table}` }, `touch ${table}`);
    const withPlugin = await check();
    await configure({}, "dpkg --remove postfix-pcre");
    const { problem, isShared } = await check(withPlugin.findings);
    assert.deepEqual(
      [withPlugin.problem, problem, isShared],
      [null, `the table pcre:${table} has a type for which Postfix has no plugin`, false],
    );
  });

  for (const main of [{}, { maillog_file: "/var/log/postfix.log" }] as Record<string, string>[])
    test(`faults that clients provoke in ${main.maillog_file ?? "the journal"} are a remark, and pass the check`, async () => {
      await configure({ ...main, smtpd_sender_restrictions: "check_sender_access inline:{operator@=REJCT}" });
      assert.deepEqual(
        [await send(), (await check()).problem, await verdict()],
        ["RCPT: 451 4.3.5", null, "answered, (Postfix clients)"],
      );
    });

  test("refusals that a local user logs count for nothing", async () => {
    await configure({});
    await shell(`for n in 1 2 3; do setpriv --reuid=nobody logger -i -p mail.info -t postfix/smtpd \
      "NOQUEUE: reject: RCPT from a[192.0.2.$n]: 451 4.3.5 Error; from=<a@d$n> to=<b@c>"; done`);
    assert.match(await mailLog(), /451 4\.3\.5/);
    assert.deepEqual([(await check()).problem, await verdict()], [null, "answered"]);
  });

  test("a message that the log puts into the future does not hide a hang", async (t) => {
    await configure({ maillog_file: "/var/log/postfix.log", import_environment: "TZ=CET-1 MAIL_CONFIG" });
    assert.equal(await send(), "accepted");
    await hangPostfix(lab, "node-01");
    t.after(() => shell(`systemctl kill --signal=CONT ${hotUnits[suite]}`));
    assert.equal((await check()).problem, "a signal has stopped the master process");
  });

  test("a master that is stopped during a dialogue ends the wait for its reply", async (t) => {
    await configure({ smtpd_sender_restrictions: "sleep 2" }, "postconf -P smtp/inet/smtpd_delay_reject=no");
    const stop = `until pgrep -f "smtpd -[S]"; do sleep 0.02; done; systemctl kill --signal=STOP ${hotUnits[suite]}`;
    await shell(`systemd-run --collect timeout 60 sh -c '${stop}'`);
    t.after(() => shell(`systemctl kill --signal=CONT ${hotUnits[suite]}`));
    assert.equal((await check()).problem, "a signal has stopped the master process");
  });

  test("idle clients that hold every smtpd make the node busy, and pass the check", async (t) => {
    await configure({}, "postconf -F smtp/inet/process_limit=1");
    const hold = "exec 3<>/dev/tcp/127.0.0.1/25; read -r _ <&3; cat <&3 &";
    await shell(`systemd-run --collect --unit=idle --service-type=forking bash -c '${hold}'`);
    t.after(() => shell("systemctl stop idle"));
    assert.deepEqual([await verdict(), (await check()).problem], ["busy", null]);
  });

  for (const [kind, part, main] of [
    ["filter", "proxy filter", { smtpd_proxy_filter: "127.0.0.1:10030" }],
    ["filter", "proxy filter", { smtpd_proxy_filter: "127.0.0.1:10030", smtpd_proxy_timeout: "1s" }],
    ["milter", "milter", { smtpd_milters: "inet:127.0.0.1:10030" }],
    ["policy", "policy server", { smtpd_client_restrictions: "check_policy_service inet:127.0.0.1:10030" }],
  ] as const)
    test(`an idle client makes one worker busy, and hides no hang, with ${Object.keys(main).join()}`, async (t) => {
      await shell(`${installOneWorker("one-worker", kind, 10030)}; systemctl start one-worker`);
      t.after(() => shell("systemctl stop 'idle-clien[t].service' one-worker"));
      await configure(main);
      assert.deepEqual([await verdict(), (await check()).problem], ["answered", null]);
      await shell(idleAfterRcpt(lab.nodes[0]!.address, "root@localhost"));
      assert.deepEqual([await verdict({}, 0.3), (await check()).problem], [`answered, (${part} busy)`, null]);
      await shell("systemctl kill --signal=STOP one-worker");
      assert.equal(await verdict({}, 0.3), `refusing, ${part} hung`);
    });

  test("a milter's only worker may be taken by the test's own slow dialogue, and a frozen one is hung", async (t) => {
    await shell(`${installOneWorker("one-worker", "milter", 10030)}; systemctl start one-worker`);
    t.after(() => shell("systemctl thaw one-worker; systemctl stop 'idle-clien[t].service' one-worker"));
    await configure({ smtpd_milters: "inet:127.0.0.1:10030", smtpd_sender_restrictions: "sleep 4" });
    assert.equal((await check()).problem, null);
    await shell(`${idleAfterRcpt(lab.nodes[0]!.address, "root@localhost")}; systemctl freeze one-worker`);
    assert.equal(await verdict({}, 0.3), "refusing, milter hung");
  });

  test("a busy milter does not hide a cleanup daemon that cannot start", async (t) => {
    await shell(`${installOneWorker("one-worker", "milter", 10030)}; systemctl start one-worker`);
    t.after(() => shell("systemctl stop idle one-worker"));
    await configure({ smtpd_milters: "inet:127.0.0.1:10030" }, "postconf -P cleanup/unix/ipc_timeout=oops");
    const hold = "exec 3<>/dev/tcp/127.0.0.1/25; read -r _ <&3; cat <&3 &";
    await shell(`systemd-run --collect --unit=idle --service-type=forking bash -c '${hold}'`);
    assert.equal(await verdict({}, 0.2), "refusing, Postfix configuration, (milter busy)");
  });

  test("a login without saslauthd is a fault of the server", async () => {
    await installPackage(lab, "node-01", "libsasl2-modules", ":");
    const main = { smtpd_sasl_auth_enable: "yes", cyrus_sasl_config_path: "/etc/postfix/sasl" };
    await configure(main, writeFile("/etc/postfix/sasl/smtpd.conf", "pwcheck_method: saslauthd", "mech_list: plain"));
    const login = `import smtplib; s = smtplib.SMTP('${lab.nodes[0]!.address}'); s.ehlo(); print(s.docmd('AUTH PLAIN AGEAYg==')[0])`;
    assert.deepEqual([await shell(`python3 -c "${login}"`), await verdict()], ["454\n", "answered, (Postfix clients)"]);
  });

  test("a dead milter for some clients, or a missing table, is a fault before they have met it", async () => {
    const main = { smtpd_milter_maps: `cidr:${table}`, milter_default_action: "tempfail" };
    await configure(main, writeFile(table, `192.0.2.0/24 ${dead}`));
    assert.deepEqual([await verdict(), await send()], ["refusing, milter down", "MAIL: 451 4.7.1"]);
    await configure({
      smtpd_milter_maps: "",
      smtpd_restriction_classes: "strict",
      strict: `check_sender_access hash:${table}`,
      smtpd_client_restrictions: "check_client_access inline:{192.0.2=strict}",
    });
    assert.deepEqual([await verdict(), await send()], ["refusing, table missing", "RCPT: 451 4.3.5"]);
  });

  test("a standby whose certificate does not match its key is unfit if TLS is mandatory", async () => {
    const files = `${writeFile(table, tls.cert)}; ${writeFile(`${table}.key`, tls.key)}`;
    const oldKey = "/etc/ssl/private/ssl-cert-snakeoil.key";
    for (const [main, expected] of [
      [{ smtpd_tls_cert_file: table }, "ready"],
      [{ smtpd_tls_security_level: "encrypt" }, "refusing, certificate mismatched"],
      [{ smtpd_tls_key_file: `${table}.key` }, "ready"],
      [{ smtpd_tls_chain_files: `${oldKey} ${table}` }, "refusing, certificate mismatched"],
      [{ smtpd_tls_chain_files: `${table}.key ${table}` }, "ready"],
    ] as const) {
      await configure(main, files);
      assert.equal(await verdict({ role: "stopped" }), expected);
    }
  });

  test("a policy server behind permit_mynetworks is asked, also if its default action is a refusal of its own", async () => {
    await configure({
      smtpd_recipient_restrictions: `permit_mynetworks, check_policy_service { ${dead}, default_action=DEFER }`,
    });
    assert.deepEqual([await verdict(), await send()], ["refusing, policy server down", "RCPT: 450 4.7.1"]);
  });

  test("a site that refuses the test's client does not hide the restrictions behind that", async () => {
    const main = {
      smtpd_client_restrictions: `check_client_access cidr:${table}`,
      smtpd_sender_restrictions: `check_sender_access hash:${table}`,
    };
    await configure(main, writeFile(table, "203.0.113.0/24 REJECT"));
    assert.deepEqual([await verdict(), await send()], ["refusing, table missing", "RCPT: 451 4.3.5"]);
  });

  test("a certificate that is missing is a fault only if TLS is mandatory", async () => {
    await configure({ smtpd_tls_cert_file: table });
    assert.deepEqual([await verdict(), await send()], ["answered, (Postfix dialogue)", "accepted"]);
    await configure({ smtpd_tls_security_level: "encrypt" });
    assert.deepEqual([await verdict(), await send()], ["refusing, certificate missing", "MAIL: 530 5.7.0"]);
  });
});
