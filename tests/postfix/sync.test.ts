import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test, { describe } from "node:test";
import { collectPerNodeValues } from "../../provider/src/commands/perNode";
import { describeSetupDifferences, type PostfixSetup } from "../../provider/src/postfix/sync";

const certificate = readFileSync(join(__dirname, "../../harness/certificates/mail.cert.pem"), "utf8");

function setup(node: string, more: Partial<PostfixSetup> = {}): PostfixSetup {
  return {
    version: "3.7.11",
    names: [node, `${node}.example.org`],
    main: { myhostname: `${node}.example.org`, relayhost: "[192.0.2.1]" },
    master: { "smtp/inet": "smtp inet n - y - - smtpd" },
    files: { "/etc/aliases": { sha256: "a".repeat(64), certificates: [] } },
    ...more,
  };
}

function found(...changes: Partial<PostfixSetup>[]): string[] {
  const nodes = ["node-01", "node-02", "node-03"];
  return describeSetupDifferences(new Map(nodes.map((node, index) => [node, setup(node, changes[index])])));
}

test("nodes that differ only in their host names have no differences", () => {
  assert.deepEqual(found(), []);
});

test("Debian's placeholder certificate may differ, but not be missing", () => {
  const path = "/etc/ssl/certs/ssl-cert-snakeoil.pem";
  const own = (digit: string) => ({ files: { [path]: { sha256: digit.repeat(64), certificates: [] } } });
  assert.deepEqual(found(own("1"), own("2"), own("3")), []);
  assert.deepEqual(found(own("1"), own("2"), { files: { [path]: null } }), [
    `${path}: Debian's placeholder on node-01, node-02; nothing on node-03`,
  ]);
});

test("differences are reported per version, parameter, service and file, with the nodes", () => {
  const { main } = setup("node-02");
  assert.deepEqual(
    found(
      {},
      { version: "3.7.10", main: { ...main, relayhost: "[192.0.2.2]", mynetworks: "10.0.0.0/8" } },
      {
        master: { "smtp/inet": "smtp inet n - n - - smtpd" },
        files: { "/etc/aliases": { sha256: "b".repeat(64), certificates: [] } },
      },
    ),
    [
      "the version of Postfix: 3.7.11 on node-01, node-03; 3.7.10 on node-02",
      'main.cf, mynetworks: nothing on node-01, node-03; "10.0.0.0/8" on node-02',
      'main.cf, relayhost: "[192.0.2.1]" on node-01, node-03; "[192.0.2.2]" on node-02',
      'master.cf, smtp/inet: "smtp inet n - y - - smtpd" on node-01, node-02; "smtp inet n - n - - smtpd" on node-03',
      "/etc/aliases: content aaaaaaaaaaaa on node-01, node-02; content bbbbbbbbbbbb on node-03",
    ],
  );
});

test("a missing file is reported, and a certificate is described by its fingerprint and expiry date", () => {
  const files = { "/etc/ssl/mail.pem": { sha256: "c".repeat(64), certificates: [certificate] } };
  const [aliases, pem, ...more] = found({}, { files }, { files });
  assert.deepEqual(more, []);
  assert.equal(aliases, "/etc/aliases: content aaaaaaaaaaaa on node-01; nothing on node-02, node-03");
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
  assert.equal(line, "main.cf, smtp_sasl_password_maps: another value on node-01; nothing on node-02, node-03");
});

test("a password in master.cf is not shown, and a value that happens to contain a node's name is no difference", () => {
  const relay = "relay unix - - n - - smtp -o smtp_sasl_password_maps=static:user:canary";
  const master = { ...setup("node-01").master, "relay/unix": relay };
  const differences = found({ master }).join("\n");
  assert.match(differences, /master\.cf, relay\/unix: another value on node-01/);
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
  const file = (digit: string) => ({ sha256: digit.repeat(64), certificates: [] });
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
    assert.deepEqual(against({ files: { "/both": null } }), ["/both: content cccccccccccc on a; nothing on b"]);
  });
});
