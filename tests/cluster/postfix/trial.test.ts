/**
 * Checks Postfix configurations on one node, with the real Postfix but without Pulumi and SSH. Most of them go straight
 * to the trial's command, because the handlers also run "postfix check", which takes much longer.
 */
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { execOnNode, labDown, labReset, type Lab } from "../../../lab";
import type { FilesNode } from "../../../provider/src/engine/files/inspect";
import type { TrialFinding } from "../../../provider/src/engine/files/trial";
import { editMainCf, type MainChanges } from "../../../provider/src/mail/configuration/model/mainCf";
import { editMasterCf, type MasterChanges } from "../../../provider/src/mail/configuration/model/masterCf";
import { postfixTrial } from "../../../provider/src/mail/configuration/trial";
import type { ServerExpectation } from "../../../provider/src/mail/configuration/model/expectation";
import { postfixConfiguration } from "../../support/provider";
import { bringUp, eventually, linesInLogs, oneSuite, onNode } from "../../../harness/cluster";
import { startRun } from "../../support/deployment";
import { startListener } from "./listener";
import { tls } from "../../../harness/postfix/stack";

const smtpd = (...options: string[]) => ["n - y - - smtpd", ...options.map((one) => `-o ${one}`)].join(" ");
const access = (table: string) => ({ smtpd_recipient_restrictions: `check_recipient_access ${table}` });
const postscreen = {
  "smtp/inet": "n - y - 1 postscreen",
  "smtpd/pass": "- - y - - smtpd",
  "dnsblog/unix": "- - y - 0 dnsblog",
  "tlsproxy/unix": "- - y - 0 tlsproxy",
};
const dovecot = [
  "smtpd_tls_security_level=encrypt",
  "smtpd_sasl_auth_enable=yes",
  "smtpd_sasl_type=dovecot",
  "smtpd_sasl_path=private/auth",
  "smtpd_relay_restrictions=permit_sasl_authenticated,reject",
];
const noCertificate = { smtpd_tls_cert_file: "/etc/absent/cert.pem", smtpd_tls_key_file: "/etc/absent/key.pem" };
const typo = "permit_mynetworks, reject_unauth_destinaton";

const certificate = { smtpd_tls_security_level: "may", smtpd_tls_chain_files: "/etc/postfix/chain.pem" };

interface Variant {
  main?: MainChanges;
  master?: MasterChanges;
  files?: Record<string, string>;
  /** By default the node is passive, and the cluster starts no server on it. */
  expected?: Partial<ServerExpectation>;
}

const serving = { serves: true };
const deadMilter = "inet:127.0.0.1:8891";
const socketmap = (name: string) => `socketmap:inet:127.0.0.1:10041:${name}`;

const refused: [string, Variant, RegExp][] = [
  [
    "a fault behind a milter whose absence rejects all clients",
    { main: { smtpd_milters: deadMilter, milter_default_action: "reject", smtpd_recipient_restrictions: typo } },
    /reject_unauth_destinaton/,
  ],
  [
    "a fault behind a database whose name has a variable",
    {
      main: {
        virtual_alias_domains: "proxy:socketmap:unix:${config_directory}/b:b",
        smtpd_recipient_restrictions: typo,
      },
    },
    /reject_unauth_destinaton/,
  ],
  [
    // Up to Postfix 3.5.9 the name must resolve. The restriction shows that it does, because it is also our HELO name.
    "a fault that shows only if the name of a milter resolves in the sandbox",
    {
      main: {
        smtpd_milters: "inet:trial.example.invalid:11332",
        smtpd_helo_restrictions: "check_helo_a_access inline:{127.0.0.1=resolved}",
      },
      expected: { servers: "none" },
    },
    /unknown smtpd restriction: "resolved"/,
  ],
  [
    "a missing table",
    { main: access("hash:/etc/postfix/absent") },
    /451 4\.3\.[^]*open database \/etc\/postfix\/absent\.db: No such file/,
  ],
  ["a misspelt type", { main: access("hsah:/etc/postfix/list") }, /unsupported dictionary type: hsah/],
  [
    "a missing table that our recipients do not reach",
    { main: { relay_domains: "b.example", relay_recipient_maps: "hash:/etc/postfix/absent" } },
    /absent\.db: No such file/,
  ],
  [
    "a missing table of cleanup",
    { main: { header_checks: "regexp:/etc/postfix/absent" } },
    /cleanup: error: open \/etc\/postfix\/absent/,
  ],
  [
    "a missing certificate",
    { main: { ...noCertificate, smtpd_tls_security_level: "may" } },
    /STARTTLS: 454 [^]*\/etc\/absent\/cert\.pem/,
  ],
  [
    "a missing certificate with implicit TLS",
    {
      main: { ...noCertificate, smtpd_tls_security_level: "none" },
      master: { "465/inet": smtpd("smtpd_tls_wrappermode=yes") },
    },
    /465\/inet fails[^]*\/etc\/absent\/cert\.pem/,
  ],
  [
    "a blank in an option",
    { master: { "submission/inet": smtpd("smtpd_client_restrictions=permit_sasl_authenticated, reject") } },
    /submission\/inet fails[^]*unexpected command-line argument: reject/,
  ],
  ["an unknown port", { master: { "submision/inet": smtpd() } }, /master fails[^]*fatal: .*submision/],
  [
    // The master does not expand parameters there.
    "a service whose name refers to a parameter",
    { main: { where: "2525", smtpd_banner: "$myhostname $where" }, master: { "$where/inet": smtpd() } },
    /master fails[^]*fatal: .*\$where/,
  ],
  [
    "a misspelt restriction that only remote clients meet",
    { main: { smtpd_recipient_restrictions: typo } },
    /unknown smtpd restriction: "reject_unauth_destinaton"/,
  ],
  [
    "a fault behind postscreen",
    { main: { smtpd_helo_required: "true" }, master: postscreen },
    /bad boolean configuration/,
  ],
  [
    "a fault behind a milter that does not run",
    { main: { smtpd_milters: "inet:localhost:8891", smtpd_recipient_restrictions: typo } },
    /reject_unauth_destinaton/,
  ],
  [
    "a fault behind a database that does not run",
    { main: { relay_domains: "socketmap:inet:127.0.0.1:10041:domains", smtpd_recipient_restrictions: typo } },
    /reject_unauth_destinaton/,
  ],
  [
    "a fault of the queue manager",
    { main: { qmgr_message_active_limit: "many" } },
    /qmgr: fatal: bad numerical configuration/,
  ],
];

const passed: [string, Variant, RegExp?][] = [
  [
    "a union of databases that do not run",
    { main: { virtual_alias_maps: `unionmap:{${socketmap("a")},${socketmap("b")}}` } },
    /:10041:a\n.*\n.*:10041:b$/,
  ],
  [
    "local servers that the cluster starts later",
    {
      main: { smtpd_milters: `${deadMilter}, unix:dkim/socket`, content_filter: "smtp:[localhost]:10024" },
      expected: { servers: "remote" },
    },
  ],
  [
    "new servers that master.cf provides, and one that no service uses",
    {
      main: {
        smtpd_data_restrictions: "check_policy_service inet:localhost:9998",
        content_filter: "smtp:[127.0.0.1]:2525",
        smtpd_milters: deadMilter,
        receive_override_options: "no_milters",
      },
      master: {
        "127.0.0.1:9998/inet": "n n n - 0 spawn user=nobody argv=/bin/cat",
        "2525/inet": smtpd("content_filter="),
      },
      expected: serving,
    },
  ],
  [
    "an address that is on another node",
    {
      main: { inet_interfaces: "127.0.0.1, 192.0.2.25", mynetworks: null },
      master: { "192.0.2.25:2525/inet": smtpd() },
    },
  ],
  [
    "postscreen with deep tests and a block list",
    {
      master: postscreen,
      main: {
        ...certificate,
        postscreen_greet_action: "enforce",
        postscreen_pipelining_enable: "yes",
        postscreen_dnsbl_sites: "list.example.invalid",
      },
    },
  ],
  [
    "implicit TLS and client certificates",
    {
      main: certificate,
      master: {
        "465/inet": smtpd("smtpd_tls_wrappermode=yes"),
        "2525/inet": smtpd(
          "smtpd_tls_security_level=encrypt",
          "smtpd_tls_req_ccert=yes",
          "smtpd_tls_CAfile=/etc/postfix/chain.pem",
        ),
      },
    },
  ],
  [
    "the haproxy protocol",
    {
      master: { ...postscreen, "2525/inet": smtpd("smtpd_upstream_proxy_protocol=haproxy") },
      main: { postscreen_upstream_proxy_protocol: "haproxy" },
    },
  ],
  [
    "restrictions that need DNS or a probe",
    {
      main: {
        smtpd_recipient_restrictions:
          "reject_rbl_client list.example.invalid, reject_unknown_sender_domain, reject_unknown_client_hostname, reject_unverified_recipient",
      },
    },
  ],
  [
    "a refusal by policy",
    {
      main: { smtpd_delay_reject: "no", smtpd_client_restrictions: "reject" },
      master: { "2525/inet": smtpd("smtpd_client_restrictions=defer") },
    },
  ],
  [
    "a log file, IPv6 alone and large messages",
    {
      main: {
        maillog_file: "/var/log/postfix.log",
        inet_protocols: "ipv6",
        mynetworks: "[::1]/128",
        message_size_limit: "2000000000",
        mailbox_size_limit: "0",
      },
    },
  ],
  ["a service that is disabled", { main: { master_service_disable: "inet", smtpd_helo_required: "true" } }],
  [
    "a policy server that the master spawns",
    {
      main: { smtpd_recipient_restrictions: "check_policy_service unix:private/policy" },
      master: { "policy/unix": "- n n - 0 spawn user=nobody argv=/bin/cat" },
    },
  ],
  // sshd stands in for a milter that listens: the trial only connects to it.
  ["a milter that runs", { main: { smtpd_milters: "inet:127.0.0.1:22" } }],
  [
    "a milter that does not run",
    { main: { smtpd_milters: "inet:localhost:8891" } },
    /depends on a milter that is not responding.*\ninet:localhost:8891$/,
  ],
  [
    "submission without Dovecot",
    { main: certificate, master: { "submission/inet": smtpd(...dovecot) } },
    /depends on the SASL server that is not responding.*\nprivate\/auth$/,
  ],
  [
    "a policy server that does not run",
    { main: { smtpd_recipient_restrictions: "check_policy_service inet:127.0.0.1:10023" } },
    /depends on a policy server that is not responding.*\ninet:127\.0\.0\.1:10023$/,
  ],
  [
    "a proxy filter that does not run",
    { master: { "smtp/inet": smtpd("smtpd_proxy_filter=127.0.0.1:10025") } },
    /depends on the proxy filter that is not responding.*\n127\.0\.0\.1:10025$/,
  ],
  [
    "a database of domains that does not run",
    {
      main: {
        relay_domains: "socketmap:inet:127.0.0.1:10041:domains",
        virtual_alias_maps: "proxy:socketmap:inet:127.0.0.1:10041:aliases",
      },
    },
    /^(?=[^]*:10041:domains)(?=[^]*:10041:aliases).*depends on a database that is not responding/,
  ],
];

const suite = oneSuite("trixie");

describe(`the trial of a Postfix configuration (${suite})`, () => {
  let lab: Lab;
  let count = 0;
  let warnings: string[] = [];
  const shell = (script: string) => onNode(lab, "node-01", "/bin/sh", "-ec", script);

  /** @param prefix a wrapper command for each command that the provider runs on the node */
  function inputsOf(postfix: object, prefix: string[] = []) {
    const connection = { hosts: [`${suite}-${++count}.invalid`], user: "root" };
    startRun(
      async (_, address) => ({
        address,
        label: "node-01",
        exec: (argv, { stdin } = {}) => execOnNode(lab, "node-01", [...prefix, ...argv], { stdin, timeoutMs: 180_000 }),
      }),
      async ({ isWarning, text }) => void (isWarning && warnings.push(text)),
    );
    warnings = [];
    return { connection, resourceId: "mail", ...postfix };
  }

  async function refusalOf(postfix: object, prefix?: string[]) {
    const { failures = [] } = await postfixConfiguration.check({}, inputsOf(postfix, prefix));
    return failures.map(({ reason }) => reason).join("\n");
  }

  /** Runs the trial's command on an edited copy of the node's configuration. */
  async function runTrial({ main = {}, master = {}, files: further, expected }: Variant) {
    const folder = "/etc/postfix";
    const files = {
      "main.cf": editMainCf(await shell(`cat ${folder}/main.cf`), main),
      "master.cf": editMasterCf(await shell(`cat ${folder}/master.cf`), master),
      "chain.pem": tls.key + tls.cert,
      ...further,
    };
    const paths = Object.keys(files).map((name) => `${folder}/${name}`);
    const expectation = (): ServerExpectation => ({
      servers: "all",
      serves: false,
      seconds: 0,
      addresses: [],
      ...expected,
    });
    const trial = postfixTrial({ folder, paths, pathsOfOthers: [], expectation, warn: assert.fail });
    const copy = `/run/variant${folder}`;
    // Postfix waits before it reads a file that has just been written, so the files get an earlier time.
    await shell(`rm -rf /run/variant; mkdir -p /run/variant/etc; cp -a ${folder} ${copy}; cd ${copy}
${Object.entries(files)
  .map(([name, text]) => `cat >${name} <<'END'\n${text}END`)
  .join("\n")}
touch -d '1 hour ago' *.cf`);
    const command = trial.staged({} as FilesNode, false);
    const printed = await onNode(lab, "node-01", ...command.map((word) => (word === `{${folder}}` ? copy : word)));
    const { findings } = JSON.parse(printed.trim().split("\n").at(-1)!) as { findings: TrialFinding[] };
    return {
      servers: findings.map(({ kind, subject, lines }) => `${kind} ${subject} ${lines[0]}`).sort(),
      isRefused: findings.some(({ kind }) => trial.refusing.includes(kind)),
      text: findings.flatMap((finding) => [trial.describe(finding), ...finding.lines]).join("\n"),
    };
  }

  const leftovers = () =>
    shell(`ls -d /run/pulumi-pacemaker-* 2>/dev/null || true
        ps -e -o pidns= -o comm= | awk -v own="$(ps -o pidns= -p 1)" '$1 != own + 0'`);

  before(
    async () => {
      lab = await bringUp(suite, 1);
      await labReset(lab);
    },
    { timeout: 12 * 60_000 },
  );
  after(() => labDown(lab.name));

  for (const [title, variant, reason] of refused)
    test(`refuses ${title}`, async () => {
      const { isRefused, text } = await runTrial(variant);
      assert.match(text, reason);
      assert.ok(isRefused, text);
    });

  for (const [title, variant, warning] of passed)
    test(`${warning ? "warns of" : "accepts"} ${title}`, async () => {
      const { isRefused, text } = await runTrial(variant);
      assert.match(text, warning ?? /^$/);
      assert.ok(!isRefused, text);
    });

  test("refuses each kind of new server that is down, also if no session gets to it", async () => {
    const { isRefused, servers } = await runTrial({
      main: {
        smtpd_milters: "$own",
        own: `{ ${deadMilter}, default_action=accept }`,
        non_smtpd_milters: "inet:127.0.0.1:8892",
        content_filter: "lmtp:inet:127.0.0.1:10024",
        smtpd_end_of_data_restrictions: "check_policy_service { inet:127.0.0.1:10023, timeout=5s }",
        smtpd_milter_maps: "cidr:$config_directory/clients",
        cached: "memcache:$config_directory/",
        smtp_generic_maps: "${cached}cache.cf",
      },
      master: { "2525/inet": smtpd("own=inet:127.0.0.1:8893", ...dovecot.slice(1)) },
      files: {
        clients: "0.0.0.0/0 inet:127.0.0.1:8894\n",
        "cache.cf": "memcache = inet:127.0.0.1:11211\nmax_try = 1\n",
      },
      expected: serving,
    });
    assert.deepEqual(servers, [
      "new-server content-filter inet:127.0.0.1:10024",
      "new-server database memcache:/etc/postfix/cache.cf",
      "new-server milter inet:127.0.0.1:8891",
      "new-server milter inet:127.0.0.1:8892",
      "new-server milter inet:127.0.0.1:8893",
      "new-server milter inet:127.0.0.1:8894",
      "new-server policy inet:127.0.0.1:10023",
      "new-server sasl private/auth",
    ]);
    assert.ok(isRefused);
  });

  test("only warns of a server that was in use before, unless mail no longer passes without it", async (t) => {
    const milters = (first: string, second: string) =>
      `{ unix:a, default_action=${first} }, { unix:b, default_action=${second} }, unix:c`;
    await shell(`cp -p /etc/postfix/main.cf /run/; postconf -e 'smtpd_milters=${milters("accept", "reject")}'`);
    t.after(() => shell("mv /run/main.cf /etc/postfix/"));
    const { servers } = await runTrial({ main: { smtpd_milters: milters("reject", "accept") }, expected: serving });
    assert.deepEqual(servers, ["new-server milter unix:a", "server milter unix:b", "server milter unix:c"]);
  });

  test("opens a socket as the user postfix, and from within the chroot", async (t) => {
    t.after(await startListener(lab, "node-01", "/run/closed", "SocketMode=0660"));
    t.after(await startListener(lab, "node-01", "/run/open", "SocketMode=0660", "SocketGroup=postfix"));
    t.after(await startListener(lab, "node-01", "/var/spool/postfix/jailed"));
    const { servers, text } = await runTrial({
      main: { milter_default_action: "accept" },
      master: {
        "smtp/inet": "n - n - - smtpd -o smtpd_milters=unix:/run/closed,unix:/run/open,unix:jailed",
        "2525/inet": smtpd("smtpd_milters=unix:/jailed,local:/run/open"),
      },
    });
    assert.deepEqual(servers, ["new-server milter local:/run/open", "new-server milter unix:/run/closed"]);
    assert.match(text, /closed\n.The user postfix may not open this socket/);
    assert.match(text, /open\n.This socket is outside of the queue directory/);
  });

  test("waits for a server that is starting", async (t) => {
    await shell(
      "nft 'add table inet late; add chain inet late in { type filter hook input priority 0; }; add rule inet late in tcp dport 10024 counter'",
    );
    t.after(() => shell("nft delete table inet late"));
    const tried = runTrial({
      main: { content_filter: "smtp:[127.0.0.1]:10024" },
      expected: { ...serving, seconds: 60 },
    });
    await eventually(
      "a refused connection",
      async () => /packets [1-9]/.test(await shell("nft list table inet late")) || undefined,
    );
    t.after(await startListener(lab, "node-01", "127.0.0.1:10024"));
    assert.equal((await tried).text, "");
  });

  test("accepts existing tables below the data and the queue directory", async (t) => {
    await shell(`mkdir /var/spool/postfix/own
      for table in /var/lib/postfix/acc /var/spool/postfix/own/acc; do echo 'a@b.example OK' >$table; postmap hash:$table; done`);
    t.after(() => shell("rm -r /var/lib/postfix/acc* /var/spool/postfix/own"));
    const main = { ...access("hash:$data_directory/acc"), relay_recipient_maps: "hash:$queue_directory/own/acc" };
    assert.equal((await runTrial({ main })).text, "");
  });

  test("only warns of a new server in the preview, and not at all if a required service is yet to start", async () => {
    const main = { non_smtpd_milters: deadMilter };
    assert.equal(await refusalOf({ main }), "");
    assert.match(warnings.join(), /The update refuses the change unless it can by then/);
    assert.equal(await refusalOf({ main, requires: ["dkim"] }), "");
    assert.deepEqual(warnings, []);
  });

  test("refuses a table that is built with another type than the one that is used", async () => {
    const maps = { list: { content: "a@b.example OK\n", type: "hash" } };
    assert.match(
      await refusalOf({ main: access("btree:/etc/postfix/list"), maps }),
      /error: open database \/etc\/postfix\/list\.db/,
    );
  });

  test("refuses a read-only parameter", async () => {
    assert.match(
      await refusalOf({ main: { process_name: "x" }, trial: false }),
      /process_name would not be in effect as declared on node-01/,
    );
  });

  test("redacts the content of a secret file in a quoted log line", async () => {
    const reason = await refusalOf({
      main: access("texthash:/etc/postfix/list"),
      maps: { list: { content: "postmaster@ canary_word\n", type: "texthash" } },
    });
    assert.match(reason, /unknown smtpd restriction: "\[secret\]"/);
    assert.doesNotMatch(reason, /canary/);
  });

  test("refuses each line that postmap would drop by its number, without quoting it", async () => {
    const reason = await refusalOf({
      main: { alias_maps: "hash:$config_directory/lists" },
      maps: {
        lists: { content: "a: b\nc@canary: d\nA canary\n" },
        transport: { content: "\n    canary-first x\n  a b\n  canary\n  A pw1\n" },
        // These are words of our own message too.
        clients: { content: "root: remove colon lookup clients\n" },
      },
    });
    for (const line of [
      "lists, line 2: name must be local",
      "lists, line 3: duplicate entry: line 1 has the same key",
      "transport, line 2: the first entry is indented more than a later one",
      "transport, line 4: expected format: key whitespace value",
      "transport, line 5: duplicate entry: line 3 has the same key",
      "clients, line 1: the key ends with a colon, so no lookup finds it: remove the colon",
    ])
      assert.ok(reason.includes(`/etc/postfix/${line}`), reason);
    assert.doesNotMatch(reason, /canary|pw1|\[secret\]/);
    assert.ok(!reason.includes("\x1e"));
  });

  test("refuses a bad pattern by its line number, without quoting or logging it", async () => {
    const reason = await refusalOf({
      main: { header_checks: "regexp:/etc/postfix/headers", relayhots: "x" },
      maps: {
        headers: { content: "/a/ OK\n/canary(/ REJECT\n" },
        networks: { type: "cidr", content: "# ours\n10.9.8.7/8 OK\n" },
        text: { type: "texthash", content: 'a b\n"canary c\n' },
        words: { content: "parameter spelling\n" },
      },
    });
    for (const line of [
      "/etc/postfix/headers, line 2: Unmatched (",
      "/etc/postfix/networks, line 2: non-null host address bits",
      "/etc/postfix/text, line 2: unbalanced double quote",
      "relayhots is no parameter of this Postfix, and nothing refers to it: check the spelling",
    ])
      assert.ok(reason.includes(line), reason);
    assert.doesNotMatch(reason, /canary|10\.9\.8\.7/);
    assert.deepEqual(await linesInLogs(lab, ["canary-first", '"canary c']), { "node-01": [] });
  });

  test("sees new files outside of /etc/postfix, writes none itself, and leaves no folder or process behind", async () => {
    await shell("mkdir -p /srv/queue; touch /run/mark");
    const refusal = await refusalOf({
      main: {
        queue_directory: "/srv/queue",
        data_directory: "/srv/data",
        ...access("hash:/etc/recipients"),
        smtpd_tls_security_level: "may",
        smtpd_tls_chain_files: "/etc/ssl/private/mail.pem",
      },
      maps: { "/etc/recipients": { content: "a@b.example OK\n", type: "hash" } },
      files: { "/etc/ssl/private/mail.pem": { content: tls.key + tls.cert, mode: "0600" } },
    });
    assert.equal(refusal, "");
    const cached = { main: { ...certificate, smtpd_tls_session_cache_database: "btree:$data_directory/cache" } };
    assert.equal((await runTrial(cached)).text, "");
    assert.deepEqual(warnings, []);
    assert.equal(
      await shell(
        "find /srv /etc /var/spool/postfix /var/lib/postfix -newer /run/mark ! -type s ! -path '*/pid*' ! -name prng_exch",
      ),
      "",
    );
    assert.equal(await leftovers(), "");
  });

  test("leaves no folder or process behind when its command on the node is killed", async () => {
    // smtpd blocks while it opens the FIFO, which keeps the trial running.
    await shell("rm -f /srv/fifo; mkfifo /srv/fifo");
    const checked = refusalOf({ main: access("texthash:/srv/fifo") });
    await eventually("the trial's smtpd", async () => /smtpd/.test(await leftovers()) || undefined);
    // The command is the parent of the trial's first process, whose arguments are too long for ps.
    await shell(`trial=$(grep -ls '/run/pulumi-pacemaker-[^ ]*/cop[y]/etc' /proc/[0-9]*/cmdline | cut -d/ -f3 | paste -sd,)
        kill $(ps -o ppid= --sort=start_time,pid -p "$trial" | head -n 1)`);
    assert.match(await checked, /Python exited with code 1/);
    await eventually("the trial to be gone", async () => (await leftovers()) === "" || undefined);
  });

  test("is skipped with a warning where namespaces are not permitted", async () => {
    const prefix = ["setpriv", "--bounding-set=-sys_admin", "--inh-caps=-sys_admin"];
    assert.equal(await refusalOf({ main: { smtpd_helo_required: "true" } }, prefix), "");
    assert.match(warnings.join("\n"), /not tested, because Linux namespaces are not permitted/);
  });

  test("applies a restriction that defers all recipients, and warns of a new service that does not work yet", async (t) => {
    t.after(await startListener(lab, "node-01", "127.0.0.1:8891"));
    await postfixConfiguration.create(
      inputsOf({
        main: { smtpd_recipient_restrictions: "defer" },
        master: {
          "465/inet": smtpd("smtpd_tls_wrappermode=yes"),
          "2525/inet": smtpd("smtpd_milters=inet:localhost:8891"),
        },
        tls,
      }),
    );
    assert.deepEqual(
      warnings.flatMap((text) => /\S+(?= does not work, but it is new)/.exec(text) ?? []),
      ["2525/inet"],
    );
  });

  test("holds no session with a Postfix whose required service or SASL server is down", async () => {
    const sessions = () =>
      shell("journalctl --sync; journalctl -q -t postfix/smtpd | grep -cE ': (connect from|fatal)' || :");
    const before = await sessions();
    const main = { smtpd_sasl_auth_enable: true, smtpd_sasl_type: "dovecot", smtpd_sasl_path: "private/auth" };
    await postfixConfiguration.create(inputsOf({ main, requires: ["dovecot"] }));
    assert.equal(warnings.join(), "");
    await postfixConfiguration.create(inputsOf({ main: { ...main, smtpd_helo_required: true } }));
    assert.match(warnings.join(), /SASL: private\/auth cannot be reached/);
    assert.equal(await sessions(), before);
  });
});
