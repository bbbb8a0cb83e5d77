/** Runs the Postfix trial on many configurations, with the real handlers and Postfix but without Pulumi and SSH. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { execOnNode, labReset, type Lab } from "../../../lab";
import { postfixConfiguration } from "../../support/provider";
import { bringUp, eventually, onNode, suitesOr } from "../harness";
import { startRun } from "../../support/deployment";

const [key, cert] = ["key", "cert"].map((what) =>
  readFileSync(join(__dirname, "../../outcome/fixtures", `mail.${what}.pem`), "utf8"),
);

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

const refused: [string, object, RegExp][] = [
  [
    "a bad boolean",
    { main: { smtpd_helo_required: "true" } },
    /smtp\/inet fails[^]*fatal: bad boolean configuration: smtpd_helo_required = true/,
  ],
  [
    "a missing table",
    { main: access("hash:/etc/postfix/absent") },
    /451 4\.3\.[^]*open database \/etc\/postfix\/absent\.db: No such file/,
  ],
  [
    "a table of another type",
    { main: access("btree:/etc/postfix/list"), maps: { list: { content: "a@b.example OK\n", type: "hash" } } },
    /error: open database \/etc\/postfix\/list\.db/,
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

const passed: [string, object, RegExp?][] = [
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
      tls: { key, cert },
      main: {
        postscreen_greet_action: "enforce",
        postscreen_pipelining_enable: true,
        postscreen_dnsbl_sites: "list.example.invalid",
      },
    },
  ],
  [
    "implicit TLS and client certificates",
    {
      tls: { key, cert },
      master: {
        "465/inet": smtpd("smtpd_tls_wrappermode=yes"),
        "2525/inet": smtpd(
          "smtpd_tls_security_level=encrypt",
          "smtpd_tls_req_ccert=yes",
          "smtpd_tls_CAfile=/etc/postfix/smtpd-cert.pem",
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
      main: { smtpd_delay_reject: false, smtpd_client_restrictions: "reject" },
      master: { "2525/inet": smtpd("smtpd_client_restrictions=defer") },
    },
  ],
  [
    "new files outside of /etc/postfix",
    {
      main: {
        ...access("hash:/etc/recipients"),
        smtpd_tls_security_level: "may",
        smtpd_tls_chain_files: "/etc/ssl/private/mail.pem",
      },
      maps: { "/etc/recipients": { content: "a@b.example OK\n", type: "hash" } },
      files: { "/etc/ssl/private/mail.pem": { content: `${key}${cert}`, mode: "0600" } },
    },
  ],
  [
    "a log file, IPv6 alone and large messages",
    {
      main: {
        maillog_file: "/var/log/postfix.log",
        inet_protocols: "ipv6",
        mynetworks: "[::1]/128",
        message_size_limit: 2000000000,
        mailbox_size_limit: 0,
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
    /depends on a milter that is not responding.*\n +inet:localhost:8891$/,
  ],
  [
    "submission without Dovecot",
    { tls: { key, cert }, master: { "submission/inet": smtpd(...dovecot) } },
    /depends on the SASL server that is not responding.*\n +private\/auth$/,
  ],
  [
    "a policy server that does not run",
    { main: { smtpd_recipient_restrictions: "check_policy_service inet:127.0.0.1:10023" } },
    /depends on a policy server that is not responding.*\n +127\.0\.0\.1:10023$/,
  ],
  [
    "a proxy filter that does not run",
    { master: { "smtp/inet": smtpd("smtpd_proxy_filter=127.0.0.1:10025") } },
    /depends on the proxy filter that is not responding.*\n +127\.0\.0\.1:10025$/,
  ],
  [
    "a database that does not run",
    { main: access("tcp:127.0.0.1:10040") },
    /depends on a database that is not responding.*\n +tcp:127\.0\.0\.1:10040$/,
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
  ["a fault, with the trial turned off", { main: { smtpd_helo_required: "true" }, trial: false }],
];

for (const suite of suitesOr("trixie"))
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
          ...{ address, label: "node-01" },
          exec: (argv, { stdin } = {}) =>
            execOnNode(lab, "node-01", [...prefix, ...argv], { stdin, timeoutMs: 180_000 }),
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
    after(() => labReset(lab));

    for (const [title, postfix, reason] of refused)
      test(`refuses ${title}`, async () => {
        assert.match(await refusalOf(postfix), reason, warnings.join("\n") || undefined);
      });

    for (const [title, postfix, warning] of passed)
      test(`${warning ? "warns of" : "accepts"} ${title}`, async () => {
        assert.equal(await refusalOf(postfix), "");
        if (warning) assert.match(warnings.join("\n"), warning);
        else assert.deepEqual(warnings, []);
      });

    test("redacts the content of a secret file in a quoted log line", async () => {
      const reason = await refusalOf({
        main: access("texthash:/etc/postfix/list"),
        maps: { list: { content: "postmaster@ canary_word\n", type: "texthash" } },
      });
      assert.match(reason, /unknown smtpd restriction: "\[secret\]"/);
      assert.doesNotMatch(reason, /canary/);
    });

    test("writes no file outside of its temporary folder, and leaves no folder or process behind", async () => {
      await shell("mkdir -p /srv/queue; touch /run/mark");
      const main = { queue_directory: "/srv/queue", data_directory: "/srv/data" };
      assert.equal(await refusalOf({ main }), "");
      assert.equal(
        await refusalOf({ main: { biff: true, smtpd_tls_session_cache_database: "btree:$data_directory/cache" } }),
        "",
      );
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
      await shell(`folder=$(echo /run/pulumi-pacemaker-*)
        kill $(ps -e -o ppid= -o pidns= -o args= -ww | awk -v own="$(ps -o pidns= -p 1)" -v copy="$folder/etc" '$2 == own + 0 && $3 ~ /python/ && index($0, copy) { print $1 }')`);
      assert.match(await checked, /Python exited with code 1/);
      await eventually("the trial to be gone", async () => (await leftovers()) === "" || undefined);
    });

    test("is skipped with a warning where namespaces are not permitted", async () => {
      const prefix = ["setpriv", "--bounding-set=-sys_admin", "--inh-caps=-sys_admin"];
      assert.equal(await refusalOf({ main: { smtpd_helo_required: "true" } }, prefix), "");
      assert.match(warnings.join("\n"), /not tested, because Linux namespaces are not permitted/);
    });

    test("restores the old files if the running Postfix fails an SMTP test that it passed before", async () => {
      const files = await shell("cat /etc/postfix/main.cf");
      await assert.rejects(
        postfixConfiguration.create(inputsOf({ main: { smtpd_milters: "inet:localhost:8891" } })),
        /smtp\/inet fails an SMTP test that passed before the change:\n[^]*(MAIL: 451|greeting: 421) [^]*connect to Milter service inet:localhost:8891[^]*The old files were restored on every node/,
      );
      assert.equal(await shell("cat /etc/postfix/main.cf"), files);
    });

    test("applies a restriction that defers all recipients, and warns of a new service that does not work yet", async () => {
      await postfixConfiguration.create(
        inputsOf({
          main: { smtpd_recipient_restrictions: "defer" },
          master: {
            "465/inet": smtpd("smtpd_tls_wrappermode=yes"),
            "2525/inet": smtpd("smtpd_milters=inet:localhost:8891"),
          },
          tls: { key, cert },
        }),
      );
      assert.deepEqual(
        warnings.flatMap((text) => /\S+(?= does not work, but it is new)/.exec(text) ?? []),
        ["2525/inet"],
      );
    });
  });
