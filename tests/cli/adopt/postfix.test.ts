/** The variants of `adopt --postfix`. tests/cluster/commands/adoptPostfix.test.ts runs it on real servers. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { run } from "../../../provider/src/cli/run";
import { adoptFake, type ServerSpec } from "./postfixServer";

const canary = "c4n4ry";

describe("the secrets of an adopted Postfix", () => {
  const inFile = (main: string, text: string, file: object = {}): ServerSpec => ({
    main,
    files: { "/etc/postfix/t": { text, ...file } },
  });
  const cases: Record<string, ServerSpec> = {
    "a table of logins that everybody may read": inFile(
      "lmtp_sasl_password_maps = hash:/etc/postfix/t",
      `a u:${canary}`,
    ),
    "such a table behind a parameter of the user's own": inFile(
      "mine = texthash:$config_directory/t\nsmtp_sasl_password_maps = $mine",
      `a u:${canary}`,
    ),
    "a table that only root may read": inFile("transport_maps = hash:/etc/postfix/t", `a ${canary}`, { mode: 0o600 }),
    "a table in a closed folder": inFile("transport_maps = hash:/etc/postfix/t", `a ${canary}`, { isHidden: true }),
    "a password in a comment": inFile("transport_maps = hash:/etc/postfix/t", `# Password: ${canary}\na b`),
    "an LDAP table": inFile("transport_maps = proxy:ldap:/etc/postfix/t", `bind_pw = ${canary}`),
    "a URL in an SQL table": inFile(
      "transport_maps = pgsql:/etc/postfix/t",
      `hosts = postgresql://u:${canary},@x@db/m`,
    ),
    "a key beside its certificate": inFile(
      "smtpd_tls_chain_files = /etc/postfix/t",
      `-----BEGIN PRIVATE KEY-----\n${canary}`,
    ),
    "a static table": { main: `smtp_sasl_password_maps = static:u:${canary}` },
    "a password that looks like a table": { main: `smtp_sasl_password_maps = static:hash:/${canary}` },
    "an inline table": { main: `smtp_sasl_password_maps = inline:{ { a = tcp:${canary} } }` },
    "a part of a static table": { main: `a = ${canary}\nb = u:$a\nsmtp_sasl_password_maps = static:\${b}` },
    "a part that only a service uses": {
      main: `a = u:${canary}`,
      master: "out unix - - y - - smtp -o smtp_sasl_password_maps=static:$a",
    },
    "an LDAP source in main.cf": { main: `transport_maps = ldap:old\nold_bind_pw = ${canary}` },
    "the key of a DNS list": { main: `postscreen_dnsbl_sites = ${canary}.zen.dq.spamhaus.net*2` },
    "an option of a service": { master: `out unix - - y - - smtp -o smtp_sasl_password_maps=static:u:${canary}` },
    "an argument of a command": { master: `sms unix - n n - - pipe user=nobody argv=/bin/sms --token ${canary}` },
    "the configuration of Cyrus SASL": {
      main: "smtpd_sasl_auth_enable = yes",
      files: { "/etc/postfix/sasl/smtpd.conf": `auxprop_plugin: sql\nsql_passwd: ${canary}` },
    },
  };
  for (const [title, spec] of Object.entries(cases))
    test(`include ${title}`, async () => {
      const { program, listing, input } = await adoptFake(spec);
      assert.ok(!(program + listing).includes(canary), program);
      assert.ok(JSON.stringify(input).includes(canary));
    });

  test("include neither a certificate, an empty file, nor the name of a table of logins", async () => {
    const { secrets } = await adoptFake({
      main: "smtpd_tls_cert_file = /etc/ssl/private/c\nsmtp_sasl_password_maps = $default_database_type:${config_directory}/t",
      master: "out unix - - y - - smtp -o smtp_sasl_password_maps=hash:/etc/postfix/t",
      files: {
        "/etc/ssl/private/c": {
          text: "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n",
          isHidden: true,
        },
        "/etc/postfix/t": { text: "", mode: 0o600 },
      },
    });
    assert.deepEqual([...secrets], []);
  });

  test("leave out the largest files that a stack's configuration cannot pass to the program", async () => {
    const closed = (kib: number) => ({ text: `a ${"b".repeat(kib * 1024)}`, mode: 0o640 });
    const { input, subjects } = await adoptFake({
      main: "transport_maps = hash:/etc/postfix/a hash:/etc/postfix/b hash:/etc/postfix/c",
      files: { "/etc/postfix/a": closed(60), "/etc/postfix/b": closed(50), "/etc/postfix/c": closed(1) },
    });
    assert.deepEqual(Object.keys(input.maps), ["/etc/aliases", "b", "c"]);
    assert.deepEqual(subjects("missing"), ["/etc/postfix/a"]);
  });
});

describe("the module of an adopted Postfix", () => {
  test("has the server's text exactly, and runs none of it", async () => {
    const line = "`${process.exit(1)}` \\u0041 \\ \"' */ \u2028 é";
    const content = `/${line}/ REJECT\r\n\t\x1b${line}\n\\`;
    const { input, listing } = await adoptFake({
      main: `smtpd_banner = ${line}\nheader_checks = regexp:/etc/postfix/__proto__ regexp:/etc/\x1b[2J`,
      master: "a unix - n n - - pipe -o x=`y` argv=/bin/a ${sender} \\",
      files: { "/etc/postfix/__proto__": content },
    });
    assert.equal(input.main.smtpd_banner, line);
    assert.equal(input.maps["/etc/postfix/__proto__"]?.content, content);
    assert.equal(input.master["a/unix"], "- n n - - pipe\n      -o x=`y` argv=/bin/a ${sender} \\");
    assert.match(listing, /^- \/etc\/\\x1b\[2J: It does not exist/m);
  });

  test("removes what Debian installs, and sets what another machine would derive differently", async () => {
    const { input, subjects } = await adoptFake({ main: "biff = no", master: "smtp inet n - n - - smtpd" });
    const { biff, myhostname, mynetworks, inet_protocols, mynetworks_style, smtpd_tls_key_file } = input.main;
    assert.deepEqual([biff, myhostname, mynetworks], ["no", "old.example.org", "127.0.0.0/8 192.0.2.0/24"]);
    assert.deepEqual([inet_protocols, mynetworks_style, smtpd_tls_key_file], [null, null, null]);
    assert.deepEqual([input.master["smtp/inet"], input.master["uucp/unix"]], ["n - n - - smtpd", null]);
    assert.deepEqual(subjects("changed"), ["myhostname", "mynetworks"]);
  });

  test("keeps the server's own addresses, and lists them", async () => {
    const { input, subjects } = await adoptFake({
      main: "inet_interfaces = $myhostname, localhost",
      master: [
        "192.0.2.12:587 inet n - y - - smtpd",
        "[::1]:10025 inet n - y - - smtpd",
        "out unix - - y - - smtp -o smtp_bind_address=192.0.2.13",
      ].join("\n"),
    });
    assert.equal(input.main.inet_interfaces, "$myhostname, localhost");
    assert.deepEqual(subjects("check"), ["myhostname", "inet_interfaces", "smtp_bind_address", "192.0.2.12:587/inet"]);
  });

  test("leaves out the settings that a Debian node cannot take", async () => {
    const { input, subjects } = await adoptFake({
      isDebian: false,
      main: "daemon_directory = /usr/libexec/postfix\nsmtpd_banner = gr\udcfcn\nmulti_instance_directories = /etc/postfix-a",
      master: "a/b unix - - y - - smtp",
    });
    for (const name of ["daemon_directory", "smtpd_banner", "multi_instance_directories"])
      assert.ok(!(name in input.main));
    assert.ok(subjects("changed").includes("daemon_directory"));
    assert.deepEqual(subjects("missing"), ["smtpd_banner", "multi_instance_directories", "a/b/unix"]);
  });
});

describe("the files of an adopted Postfix", () => {
  test("move to a free name, also if parameters or other files put their paths together", async () => {
    const { input, subjects } = await adoptFake({
      main: `base = $config_directory/sql
        sql = proxy:mysql:\${base}/
        transport_maps = \${sql}a.cf, hash:/etc/postfix/sql/a.cf.d`,
      files: {
        "/etc/postfix/sql/a.cf": "tls_CAfile = /opt/ca.pem\ntls_cert_file = /opt/ca.pem",
        "/etc/postfix/sql-a.cf": "another file",
        "/opt/ca.pem": "text",
      },
    });
    assert.equal(input.main.transport_maps, "proxy:mysql:/etc/postfix/sql-a.cf-2, hash:/etc/postfix/sql/a.cf.d");
    assert.deepEqual([input.main.base, input.main.sql], [null, null]);
    assert.deepEqual(Object.keys(input.files), ["sql-a.cf-2", "opt-ca.pem"]);
    assert.match(input.files["sql-a.cf-2"]!.content, /^tls_cert_file = \/etc\/postfix\/opt-ca.pem$/m);
    assert.deepEqual(subjects("missing"), ["/etc/postfix/sql/a.cf.d"]);
  });

  test("are listed if a service gives a shared parameter another path, which cannot be rewritten", async () => {
    const { listing } = await adoptFake({
      main: "site = a\ntransport_maps = hash:/etc/postfix/$site",
      master: "b unix - - y - - smtp -o site=x/b",
      files: { "/etc/postfix/a": "a b", "/etc/postfix/x/b": "a c" },
    });
    assert.match(
      listing,
      /^- transport_maps: It still names \/etc\/postfix\/x\/b\. Change that to \/etc\/postfix\/x-b/m,
    );
  });

  test("include a linked /etc/aliases that main.cf does not name, and lists that include each other", async () => {
    const { input } = await adoptFake({
      files: {
        "/etc/aliases": { text: "all: :include:/etc/postfix/a\n# old: :include:/etc/gone", isLinked: true },
        "/etc/postfix/a": ":include:/etc/postfix/b",
        "/etc/postfix/b": ":include:/etc/postfix/a",
      },
    });
    assert.equal(input.main.alias_database, "hash:/etc/postfix/aliases");
    assert.deepEqual([Object.keys(input.maps), Object.keys(input.files)], [["aliases"], ["a", "b"]]);
  });

  test("do not include caches, the files of packages, or what a program maintains", async () => {
    const { input, subjects } = await adoptFake({
      main: `smtp_tls_session_cache_database = btree:\${data_directory}/smtp_scache
        maillog_file = /var/log/mail.log
        smtp_tls_CAfile = /etc/ssl/certs/ca-certificates.crt
        smtpd_tls_key_file = /etc/ssl/private/ssl-cert-snakeoil.key
        body_checks = pcre:/usr/share/checks regexp:{ {/^a/ REJECT} }
        transport_maps = hash:/var/lib/mailman3/data/postfix_lmtp sqlite:/etc/postfix/lite.cf`,
      files: {
        "/etc/ssl/private/ssl-cert-snakeoil.key": "key",
        "/usr/share/checks": { state: "oversized", size: 9, package: "checks" },
        "/var/lib/mailman3/data/postfix_lmtp": "a b",
        "/etc/postfix/lite.cf": "dbpath = /etc/postfix/lite.db",
        "/etc/postfix/lite.db": Buffer.from([83, 0]),
      },
    });
    assert.deepEqual(Object.keys({ ...input.maps, ...input.files }), ["/etc/aliases", "lite.cf"]);
    assert.deepEqual(subjects("missing"), ["/etc/postfix/lite.db", "/var/lib/mailman3/data/postfix_lmtp"]);
    assert.deepEqual(subjects("package").sort(), [
      "ca-certificates",
      "checks",
      "postfix-pcre",
      "postfix-sqlite",
      "ssl-cert",
    ]);
  });

  test("lose only the entries that Postfix drops, and keep a pattern that it warns of", async () => {
    const audit = { state: "current", findings: [{ line: 2, reason: "a reason" }] } as const;
    const text = "a 1\na 2,\n# why\n  3\nb 4\n";
    const { input, subjects } = await adoptFake({
      main: "transport_maps = hash:/etc/postfix/a regexp:/etc/postfix/b",
      files: { "/etc/postfix/a": text, "/etc/postfix/b": text },
      audits: { "/etc/postfix/a": audit, "/etc/postfix/b": audit },
    });
    assert.deepEqual([input.maps.a?.content, input.maps.b?.content], ["a 1\n# a 2,\n# why\n#   3\nb 4\n", text]);
    assert.deepEqual(subjects("missing"), ["/etc/postfix/b"]);
  });
});

describe("what an adopted Postfix needs", () => {
  for (const [method, services, missing] of [
    ["saslauthd", ["saslauthd"], []],
    ["auxprop", [], ["/etc/sasldb2"]],
  ] as const)
    test(`includes the logins of Cyrus SASL with ${method}`, async () => {
      const { input, subjects } = await adoptFake({
        master: "submission inet n - y - - smtpd -o smtpd_sasl_auth_enable=yes",
        files: { "/etc/postfix/sasl/smtpd.conf": `pwcheck_method: ${method}\n` },
      });
      assert.deepEqual(Object.keys(input.files), ["sasl/smtpd.conf"]);
      assert.equal(input.main.cyrus_sasl_config_path, "/etc/postfix/sasl");
      assert.deepEqual([subjects("service"), subjects("missing")], [services, missing]);
      assert.ok(subjects("package").includes("libsasl2-modules"));
    });
});

for (const [args, message] of [
  [["--host", "127.0.0.1"], "does not accept --host"],
  [["--cluster"], "does not accept --cluster"],
  [["mail"], 'does not accept "mail"'],
  [["--postfix", "127.0.0.2"], "exactly one server"],
] as const)
  test(`adopt --postfix HOST refuses ${args.join(" ")}`, async () => {
    let stderr = "";
    const code = await run(["adopt", "--postfix", "127.0.0.1", "--port", "9", ...args], {
      out: assert.fail,
      err: (text) => (stderr += text),
    });
    assert.equal(code, 2);
    assert.ok(stderr.includes(message), stderr);
  });

test("a container's log on its standard output is not carried over, because no unit starts with it", async () => {
  const { input, subjects } = await adoptFake({ main: "maillog_file = /dev/stdout" });
  assert.equal(input.main.maillog_file, null);
  assert.ok(subjects("changed").includes("maillog_file"));
  assert.equal((await adoptFake({ main: "maillog_file = /dev/null" })).input.main.maillog_file, "/dev/null");
});
