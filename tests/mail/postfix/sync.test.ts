import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test, { describe } from "node:test";
import { postfixSetup } from "../../../harness/generated/postfixSetup";
import { collectPerNodeValues } from "../../../provider/src/cli/perNode";
import { findSetupDifferences } from "../../../provider/src/mail/comparison/model/setupDifferences";
import type { PerNodeValues, PostfixSetup } from "../../../provider/src/mail/comparison/model/sync";

const certificate = readFileSync(join(__dirname, "../../../harness/certificates/mail.cert.pem"), "utf8");

function setup(node: string, more: Partial<PostfixSetup> = {}): PostfixSetup {
  return postfixSetup({
    names: [node, `${node}.example.org`],
    main: { myhostname: `${node}.example.org`, relayhost: "[192.0.2.1]" },
    master: { "smtp/inet": "smtp inet n - y - - smtpd" },
    files: { "/etc/aliases": { source: ["a"] } },
    ...more,
  });
}

const describeSetupDifferences = (setups: ReadonlyMap<string, PostfixSetup>, perNode?: PerNodeValues): string[] =>
  findSetupDifferences(setups, { perNode }).map(({ text }) => text);

function found(...changes: Partial<PostfixSetup>[]): string[] {
  const nodes = ["node-01", "node-02", "node-03"];
  return describeSetupDifferences(new Map(nodes.map((node, index) => [node, setup(node, changes[index])])));
}

test("nodes that differ only in their host names have no differences", () => {
  assert.deepEqual(found(), []);
});

test("differences are reported per parameter, service and file, with the nodes, and the version is none", () => {
  const { main } = setup("node-02");
  assert.deepEqual(
    found(
      {},
      { version: "3.7.10", main: { ...main, relayhost: "[192.0.2.2]", mynetworks: "10.0.0.0/8" } },
      {
        master: { "smtp/inet": "smtp inet n - n - - smtpd" },
        files: { "/etc/aliases": { source: ["b"] } },
      },
    ),
    [
      'main.cf, mynetworks: nothing on node-01, node-03; "10.0.0.0/8" on node-02',
      'main.cf, relayhost: "[192.0.2.1]" on node-01, node-03; "[192.0.2.2]" on node-02',
      'master.cf, smtp/inet: "smtp inet n - y - - smtpd" on node-01, node-02; "smtp inet n - n - - smtpd" on node-03',
      "/etc/aliases: one content on node-01, node-02; another content on node-03",
    ],
  );
});

test("a missing file is reported, and a certificate is described by its fingerprint and expiry date", () => {
  const files = { "/etc/ssl/mail.pem": { source: ["c"], certificates: [certificate] } };
  const [pem, ...more] = found({ files: { "/etc/ssl/mail.pem": null } }, { files }, { files });
  assert.deepEqual(more, []);
  assert.match(
    pem!,
    /^\/etc\/ssl\/mail\.pem: nothing on node-01; the certificate ([0-9A-F]{2}:){5}[0-9A-F]{2}\.\.\. until .* GMT on node-02, node-03$/,
  );
});

test("a static table in main.cf is not shown, because it may hold a password", () => {
  const { main } = setup("node-01");
  const table = { ...main, smtp_sasl_password_maps: "static:me:SECRET" };
  const [line, ...more] = found({ main: table });
  assert.deepEqual(more, []);
  assert.equal(
    line,
    "main.cf, smtp_sasl_password_maps: a value that is not shown on node-01; nothing on node-02, node-03",
  );
});

test("a password in master.cf is not shown, and a value that happens to contain a node's name is no difference", () => {
  const relay = "relay unix - - n - - smtp -o smtp_sasl_password_maps=static:user:canary";
  const master = { ...setup("node-01").master, "relay/unix": relay };
  const differences = found({ master }).join("\n");
  assert.match(differences, /master\.cf, relay\/unix: a value that is not shown on node-01/);
  assert.doesNotMatch(differences, /canary/);
  const main = { virtual_transport: "lmtp:unix:private/mail" };
  const alike = ["mail", "mail2"].map((node) => [node, setup(node, { main })] as const);
  assert.deepEqual(describeSetupDifferences(new Map(alike)), []);
});

describe("a parameter that is declared with perNode", () => {
  const main = {
    smtpd_tls_cert_file: { perNode: { a: "/a.pem", b: "/b.pem" } },
    biff: { perNode: { a: true, b: null } },
  };
  const perNode = collectPerNodeValues([
    { name: "mail", kind: "postfixConfiguration", state: { main }, secrets: [] },
  ]).get("/etc/postfix");
  const file = (digit: string) => ({ source: [digit] });
  const against = (b: Partial<PostfixSetup>) =>
    describeSetupDifferences(
      new Map([
        [
          "a",
          setup("node-01", {
            main: { smtpd_tls_cert_file: "/a.pem", biff: "yes" },
            files: { "/a.pem": file("a"), "/both": file("c") },
          }),
        ],
        [
          "b",
          setup("node-02", {
            main: { smtpd_tls_cert_file: "/b.pem" },
            files: { "/b.pem": file("b"), "/both": file("c") },
            ...b,
          }),
        ],
      ]),
      perNode,
    );

  test("is not reported as a difference, and neither are the files that it names", () => {
    assert.deepEqual(against({}), []);
  });

  test("is reported if a node has another value than the declared one", () => {
    assert.deepEqual(against({ main: { smtpd_tls_cert_file: "/b.pem", biff: "no" } }), [
      'main.cf, biff: "yes" on a; "no" on b',
    ]);
  });

  test("does not hide a file that both nodes name and one lacks", () => {
    assert.deepEqual(against({ files: { "/both": null } }), ["/both: one content on a; nothing on b"]);
  });
});

/** Returns the subjects in which the second node differs from the first. */
function subjects(first: Partial<PostfixSetup>, second: Partial<PostfixSetup>, perNode?: PerNodeValues): string[] {
  const setups = new Map([
    ["node-01", setup("node-01", first)],
    ["node-02", setup("node-02", second)],
  ]);
  return findSetupDifferences(setups, { perNode }).map(({ subject }) => subject);
}

test("the nodes of a difference are those that differ from the reference", () => {
  const nodes = ["node-01", "node-02", "node-03"];
  const setups = new Map(nodes.map((node) => [node, setup(node, { main: node === "node-02" ? { biff: "no" } : {} })]));
  const differing = (reference: string) => findSetupDifferences(setups, { reference }).map((one) => one.nodes);
  assert.deepEqual(differing("node-02"), [["node-01", "node-03"]]);
  assert.deepEqual(differing("node-03"), [["node-02"]]);
  assert.deepEqual(differing("a node that was not read"), [[]]);
});

for (const [name, one, other, isSame] of [
  ["smtpd_client_restrictions", "permit_mynetworks, reject", "permit_mynetworks reject", true],
  ["smtpd_client_restrictions", "permit_mynetworks, reject", "reject, permit_mynetworks", false],
  ["biff", "NO", "no", true],
  ["alias_maps", "hash:/etc/aliases", "lmdb:/etc/aliases", true],
  ["alias_maps", "hash:/etc/aliases", "regexp:/etc/aliases", false],
  ["myhostname", "node-01.example.org", "node-02.example.net", true],
  ["myhostname", "mail.example.org", "node-02.example.org", false],
  ["relayhost", "[node-011]", "[node-021]", false],
  ["mydestination", "$myhostname, node-01.a, localhost.a, , localhost", "localhost, $myhostname", true],
  ["mydestination", "$myhostname, example.org", "$myhostname", false],
  ["compatibility_level", "3.6", "3.9", true],
  ["compatibility_level", "2", "3.9", false],
  ["smtp_tls_CAfile", "/etc/ssl/ours.pem", "/etc/ssl/certs/ca-certificates.crt", false],
] as const)
  test(`${name} = ${one} is ${isSame ? "" : "not "}the same as ${other}`, () => {
    assert.deepEqual(subjects({ main: { [name]: one } }, { main: { [name]: other } }), isSame ? [] : [name]);
  });

test("a default that is spelled out is no difference, and only the cause of a differing reference is one", () => {
  assert.deepEqual(subjects({ main: { relayhost: "" } }, { main: {}, effective: { relayhost: "" } }), []);
  const named = (name: string) => ({
    main: { mail_name: name, smtpd_banner: "$mail_name" },
    effective: { mail_name: name, smtpd_banner: name },
  });
  assert.deepEqual(subjects(named("A"), named("B")), ["mail_name"]);
});

test("myorigin is compared by the name in its file", () => {
  const named = (myorigin: string) => ({ main: { myorigin: "/etc/mailname" }, indirect: { myorigin } });
  assert.deepEqual(subjects(named("node-01.example.org"), named("node-02.example.org")), []);
  assert.deepEqual(subjects(named("example.org"), { main: { myorigin: "example.org" } }), []);
  assert.deepEqual(subjects(named("example.org"), named("node-02.example.org")), ["myorigin"]);
  assert.deepEqual(subjects(named("example.org"), { main: { myorigin: "/etc/mailname" } }), []);
});

test("the spelling of a service is no difference, and its options are", () => {
  const service = (fields: string) => ({ master: { "submission/inet": `submission inet ${fields}` } });
  const plain = service("n - n - - smtpd -o a=1 -o b=x,y");
  assert.deepEqual(subjects(plain, service("n y - 0 - smtpd -o { b = x, y } -o a=1")), []);
  assert.deepEqual(subjects(plain, service("n - n - - smtpd -o a=1")), ["the service submission/inet"]);
});

test("a service that only Debian 12 installs is a difference once a parameter names it", () => {
  const line = "maildrop unix - n n - - pipe flags=DRXhu user=vmail argv=/usr/bin/maildrop -d ${recipient}";
  const older = { master: { "maildrop/unix": line } };
  const main = { virtual_transport: "maildrop" };
  assert.deepEqual(subjects(older, { master: {} }), []);
  assert.deepEqual(subjects({ ...older, main }, { master: {}, main }), ["the service maildrop/unix"]);
});

test("a table is compared as it is built, and one that cannot be read is no difference", () => {
  const table = (file: object) => ({ files: { "/t": file } });
  assert.deepEqual(subjects(table({ source: ["a"], built: ["a"] }), table({ source: ["a"], built: ["b"] })), ["/t"]);
  assert.deepEqual(subjects(table({ source: ["a"], built: ["a"] }), table({ built: ["a"] })), []);
  assert.deepEqual(subjects(table({ source: ["a"] }), table({})), []);
});

test("a package that both nodes need is a difference if one lacks it", () => {
  const needs = (isMet: boolean) => ({ needs: { "the package postfix-pcre": { setting: "header_checks", isMet } } });
  assert.deepEqual(subjects(needs(true), needs(false)), ["the package postfix-pcre"]);
  assert.deepEqual(subjects({}, needs(false)), []);
});

test("no password is shown from a parameter that a table refers to, a URL, a command or a pipe", () => {
  const main = {
    smtp_sasl_password_maps: "static:$login",
    login: "me:$word",
    word: "canary",
    transport_maps: "tcp://me:canary@host",
    mailbox_command: "/bin/deliver canary",
  };
  const master = {
    "hook/unix": "hook unix - n n - - pipe user=nobody argv=/bin/hook --token canary",
    "out/unix": "out unix - - n - - smtp -o word=canary",
  };
  const lines = found({ main, master });
  assert.equal(lines.filter((line) => line.includes("not shown")).length, 7);
  assert.doesNotMatch(lines.join(), /canary/);
});

describe("without the stack's state", () => {
  const after = (perNode: string[] | null, main: Record<string, string>, isMainUntouched = true) => ({
    main,
    rollouts: [{ perNode, isMainUntouched }],
  });

  test("the parameters that a rollout has recorded as perNode are no difference", () => {
    assert.deepEqual(subjects(after(["a"], { a: "1", b: "1" }), after(["a"], { b: "2" })), ["b"]);
  });

  test("after a rollout that recorded none, a value counts as perNode until main.cf is edited", () => {
    const [one, other] = [after(null, { a: "1", b: "1" }), after(null, { a: "2" })];
    assert.deepEqual(subjects(one, other), ["b"]);
    assert.deepEqual(subjects(one, after(null, { a: "2" }, false)), ["a", "b"]);
    assert.deepEqual(subjects(one, other, new Map()), ["a", "b"]);
  });
});

describe("the defaults of different versions", () => {
  const version = (name: string, effective: Record<string, string>, main: Record<string, string> = {}) => ({
    version: name,
    main,
    effective: { ...effective, ...main },
  });
  const pipelining = "smtpd_forbid_unauth_pipelining";
  const [older, newer] = [{ [pipelining]: "no" }, { [pipelining]: "yes" }];

  test("are a difference between the nodes that do not set the parameter", () => {
    assert.deepEqual(found(version("3.7.11", older), version("3.10.5", newer), version("3.10.5", newer, older)), [
      `main.cf, ${pipelining}: "no" by default in Postfix 3.7.11 on node-01; "yes" by default in Postfix 3.10.5 on node-02. ` +
        `Set it to "yes" on every node, which defends against SMTP smuggling`,
    ]);
  });

  test("are a difference from a version that lacks the parameter, until the others set it", () => {
    const oldest = version("3.5.8", {});
    assert.match(found(oldest, oldest, version("3.10.5", newer))[0]!, /"no" without the parameter in Postfix 3.5.8/);
    assert.deepEqual(found(oldest, oldest, version("3.10.5", newer, older)), []);
  });

  test("are no difference in ciphers, in the type of tables, or in a feature that is off", () => {
    const defaults = (milter_default_action: string, smtp_tls_ciphers: string, default_database_type: string) => ({
      milter_default_action,
      smtp_tls_ciphers,
      default_database_type,
      smtp_tls_security_level: "may",
    });
    const compare = (main: Record<string, string>) => {
      const one = version("3.7.11", defaults("tempfail", "medium", "hash"), main);
      return found(one, one, version("3.11.0", defaults("shutdown", "high", "cdb"), main)).map(
        (line) => line.split(":")[0],
      );
    };
    assert.deepEqual(compare({}), []);
    assert.deepEqual(compare({ smtpd_milters: "inet:localhost:8891" }), ["main.cf, milter_default_action"]);
  });
});
