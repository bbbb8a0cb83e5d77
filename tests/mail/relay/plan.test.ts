import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { describe, test } from "node:test";
import { newDkimKey } from "../../../harness/mailRelay/example";
import { tls } from "../../../harness/postfix/stack";
import { planMachines, planMail } from "../../../provider/src/mail/relay/model/plan";

const site = { nodes: ["192.0.2.11", "192.0.2.12"], address: "192.0.2.25/24", hostname: "mail.example.org" };
const [one, two] = [newDkimKey(), newDkimKey()];
const dkim = { "example.org": { keys: { one } } };
const login = { host: "smtp.example.net", user: "corp", password: "p4ssw0rd" };

function plan(inputs: object) {
  const planned = planMail({ ...site, ...inputs });
  assert.ok("plan" in planned, JSON.stringify(planned));
  return planned.plan;
}
const table = (inputs: object, name: string) => (plan(inputs).maps[name] as { content: string }).content;

describe("an input is refused with its name", () => {
  const pem = { type: "pkcs8", format: "pem" } as const;
  const inbound = (recipients: string[], to = "backend.example.org") => ({
    inbound: { "example.org": { to, recipients } },
  });
  const cases: [object, RegExp][] = [
    [{ nodes: ["192.0.2.11"] }, /^nodes must be a list of at least two/],
    [{ address: "192.0.2.25" }, /^address is "192.0.2.25", but must be an IP address with the length/],
    [{ hostname: undefined }, /^hostname is missing/],
    [{ hostname: "$mydomain" }, /^hostname is "\$mydomain"/],
    [{ smartHost: login }, /^smartHost is not an input/],
    [{ toleratedPause: "100ms" }, /^toleratedPause is "100ms", but must be a duration from "600ms" to "60s"/],
    [{ relayFrom: "10.0.0.0/8" }, /^relayFrom is "10.0.0.0\/8", but must be a list/],
    [{ relayFrom: ["::/0"] }, /^relayFrom\[0\] .* the relay would be open/],
    [{ relayFrom: ["10.0.0.1/24"] }, /the first address of its network/],
    [{ relayFrom: ["10.0.0.0/8, static:all"] }, /must be an IP address or a network/],
    [{ smarthost: { ...login, password: undefined } }, /need each other/],
    [{ smarthost: { ...login, password: "p4ssw0rd\nx y" } }, /^smarthost.password must be a text without a line break/],
    [{ smarthost: { ...login, password: "p4ssw0rd " } }, /does not end with a space/],
    [{ smarthost: { ...login, user: "a:b" } }, /^smarthost.user .* without a colon/],
    [{ smarthost: { ...login, host: "192.0.2.1" } }, /the name in the server's certificate/],
    [{ smarthost: { ...login, ca: "p4ssw0rd" } }, /^smarthost.ca must be certificates/],
    [{ tls: { ...tls, key: one } }, /^tls.key is not the key of the first certificate/],
    [{ submission: { users: { a: "p4ssw0rd" } } }, /^submission needs tls/],
    [{ tls, submission: { users: { "a:b": "p4ssw0rd" } } }, /^a name in submission.users is "a:b"/],
    [{ tls, submission: { users: { a: "p4ssw0rd", A: "x" } } }, /users\["a"\] repeats submission.users\["A"\]/],
    [{ tls, submission: { users: { a: "" } } }, /^submission.users\["a"\] must be a text/],
    [{ dkim: { "example.org": { keys: { one, two } } } }, /signWith is missing: it must be one of the keys: one, two/],
    [{ dkim: { "example.org": { keys: { "../x": one } } } }, /must be a selector/],
    [
      { dkim: { "example.org": { keys: { e: generateKeyPairSync("ed25519").privateKey.export(pem) } } } },
      /an RSA private key/,
    ],
    [inbound([]), /at least one recipient/],
    [inbound(["a@other.example"]), /recipients\[0\] .* an address in example.org/],
    [inbound(["a OK\n@example.org"]), /recipients\[0\]/],
    [inbound(["#a"]), /recipients\[0\]/],
    [inbound(["a"], "backend:99999"), /\.to is "backend:99999"/],
    [{ transports: { "a b": "mx" } }, /^a name in transports/],
    [{ ...inbound(["a"]), transports: { "Example.org": "mx" } }, /^transports\["Example.org"\] contradicts inbound/],
    [{ ...inbound(["a"]), hostname: "example.org" }, /^inbound\["example.org"\] contradicts hostname/],
    [{ smarthost: login, postfix: { main: { relayhost: "other" } } }, /^postfix.main.relayhost contradicts smarthost/],
    [
      { smarthost: login, postfix: { files: { "/etc/postfix/smarthost-login": {} } } },
      /^postfix.files.* contradicts smarthost/,
    ],
    [{ relayFrom: [], postfix: { main: { mynetworks: null } } }, /^postfix.main.mynetworks contradicts relayFrom/],
    [{ dkim, postfix: { main: { mynetworks: "10.0.0.0/8" } } }, /contradicts dkim.*name the networks in relayFrom/],
    [{ dkim, requires: ["opendkim.service"] }, /^"opendkim.service" in requires contradicts dkim/],
    [{ tls, postfix: { tls } }, /^postfix.tls contradicts tls/],
    [{ tls, submission: { users: {} }, postfix: { master: { "smtps/inet": "x" } } }, /smtps.* contradicts submission/],
  ];
  for (const [inputs, expected] of cases)
    test(expected.source, () => {
      const planned = planMail({ ...site, ...inputs });
      assert.ok("problems" in planned);
      assert.equal(planned.problems.length, 1, planned.problems.join("\n"));
      assert.match(planned.problems[0]!, expected);
      assert.doesNotMatch(planned.problems[0]!, /p4ssw0rd|PRIVATE KEY/);
    });
});

test("Postfix and OpenDKIM get the same networks, each in its own spelling", () => {
  const { main, dkimFiles } = plan({ dkim, relayFrom: ["10.0.0.7", "[2001:DB8:0::]/64"] });
  assert.equal(main.mynetworks, "127.0.0.0/8, [::1]/128, 10.0.0.7/32, [2001:db8::]/64");
  assert.equal(dkimFiles["/etc/opendkim-relay/clients"]!.content, "127.0.0.0/8\n::1/128\n10.0.0.7/32\n2001:db8::/64\n");
});

test("a password goes only to a verified server, on port 587 by default", () => {
  assert.equal(table({ smarthost: login }, "smarthost-login"), "[smtp.example.net]:587 corp:p4ssw0rd\n");
  assert.equal(table({ smarthost: login }, "smarthost-tls"), "[smtp.example.net]:587 secure match=smtp.example.net\n");
  assert.deepEqual(plan({ smarthost: { host: "2001:db8::1" } }).maps, {});
  assert.equal(plan({ smarthost: { host: "2001:db8::1" } }).main.relayhost, "[ipv6:2001:db8::1]:25");
});

test("postfix overrides a default, may repeat a value, and adds to the lists", () => {
  const given = {
    disable_vrfy_command: false,
    myhostname: site.hostname,
    transport_maps: "hash:/etc/postfix/own",
    smtpd_milters: { perNode: { a: ["inet:a:1"], b: null } },
  };
  const { main } = plan({ dkim, transports: { "a.example": "mx" }, postfix: { main: given } });
  assert.equal(main.disable_vrfy_command, false);
  assert.equal(main.transport_maps, "$default_database_type:/etc/postfix/outbound-routes, hash:/etc/postfix/own");
  assert.deepEqual(main.smtpd_milters, { perNode: { a: "inet:a:1, inet:127.0.0.1:8891", b: "inet:127.0.0.1:8891" } });
});

test("an adopted module needs neither hostname nor relayFrom", () => {
  const { main } = plan({ hostname: undefined, postfix: { main: { myhostname: "old", mynetworks: "10.0.0.0/8" } } });
  assert.deepEqual([main.myhostname, main.mynetworks], ["old", "10.0.0.0/8"]);
});

test("recipients get their domain once, and a backend is not looked up by MX records", () => {
  const inputs = { inbound: { "Example.org": { to: "backend:26", recipients: ["Al", "al@EXAMPLE.org", "o'b+é"] } } };
  assert.equal(table(inputs, "inbound-recipients"), "al@example.org OK\no'b+é@example.org OK\n");
  assert.equal(table(inputs, "inbound-routes"), "example.org relay:[backend]:26\n");
});

test("a key that does not sign has a record, and a key from Windows gives the same files", () => {
  const withKeys = (first: string) => plan({ dkim: { "example.org": { keys: { one: first, two }, signWith: "one" } } });
  const { dnsRecords, dkimFiles } = withKeys(one);
  assert.deepEqual(
    dnsRecords.map(({ name, type }) => `${name} ${type}`),
    ["mail.example.org A", "one._domainkey.example.org TXT", "two._domainkey.example.org TXT"],
  );
  assert.equal(dkimFiles["/etc/opendkim-relay/domains"]!.content, "example.org one._domainkey.example.org\n");
  assert.deepEqual(withKeys(`\uFEFF${one.replaceAll("\n", "\r\n")}`).dkimFiles, dkimFiles);
});

test("the hashes are the same in each run, and differ between users with one password", () => {
  const users = () =>
    plan({ tls, submission: { users: { b: "p4ssw0rd", A: "p4ssw0rd" } } }).loginFiles["/etc/dovecot/relay-users"]!
      .content;
  const [, first, second] = /^a:\{SCRAM-SHA-256\}(\S+)\nb:\{SCRAM-SHA-256\}(\S+)\n$/.exec(users())!;
  assert.notEqual(first, second);
  assert.equal(users(), users());
});

test("the times follow the pause, the nodes and the links", () => {
  const nodes = ["a", "b", "c"].map((host) => ({ host, addresses: ["x", "y"] }));
  const planned = planMachines({ nodes, address: "2001:db8::25/64", toleratedPause: "3s" });
  assert.ok("plan" in planned);
  const { hosts, ip, cidrNetmask, cluster } = planned.plan;
  assert.deepEqual([hosts, ip, cidrNetmask], [["a", "b", "c"], "2001:db8::25", 64]);
  assert.deepEqual(cluster, { totem: { token: 1182, token_coefficient: 0, token_retransmits_before_loss_const: 3 } });
});
