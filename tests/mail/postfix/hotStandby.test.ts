import test, { describe } from "node:test";
import assert from "node:assert/strict";
import {
  parsePostconfOutput,
  findDeclaredHotStandbyProblems,
  findHotStandbyProblems,
  findListeningProblems,
} from "../../../provider/src/mail/model/listening";

const ip = "192.0.2.25";

/** What a node without a reason against it says, and what is changed in it. */
const settings = (changed: Record<string, string>, services: string[] = []) => ({
  parameters: new Map(
    Object.entries({
      inet_interfaces: "all",
      inet_protocols: "all",
      smtp_bind_address: "",
      smtp_bind_address6: "",
      ...changed,
    }),
  ),
  services: ["smtp inet n - y - - smtpd", ...services],
});

describe("the hot standby check of a Postfix configuration", () => {
  test("accepts Debian's default configuration", () => {
    assert.deepEqual(findHotStandbyProblems(settings({}), ip), []);
    assert.deepEqual(findHotStandbyProblems(settings({}), "2001:db8::25"), []);
  });

  for (const [name, changed, address, reason] of [
    [
      "the address in inet_interfaces",
      { inet_interfaces: "127.0.0.1, 192.0.2.25" },
      ip,
      /^inet_interfaces contains 192\.0\.2\.25, .*does not start: set inet_interfaces = all$/,
    ],
    [
      "an IPv6 address in brackets and another spelling",
      { inet_interfaces: "[2001:DB8:0::25]" },
      "2001:db8::25",
      /^inet_interfaces contains 2001:db8::25/,
    ],
    [
      "only other addresses in inet_interfaces",
      { inet_interfaces: "loopback-only" },
      ip,
      /^inet_interfaces is "loopback-only", .*would not listen.*set inet_interfaces = all$/,
    ],
    [
      "only the other protocol in inet_protocols",
      { inet_protocols: "ipv4" },
      "2001:db8::25",
      /^inet_protocols is "ipv4".*set inet_protocols = all$/,
    ],
    [
      "the address in smtp_bind_address",
      { smtp_bind_address: ip },
      ip,
      /^smtp_bind_address is 192\.0\.2\.25, .*set it to an empty value$/,
    ],
    [
      "the address in smtp_bind_address6",
      { smtp_bind_address6: "2001:db8:0:0::25" },
      "2001:db8::25",
      /^smtp_bind_address6 is 2001:db8::25/,
    ],
  ] as const)
    test(`refuses ${name}`, () => {
      const reasons = findHotStandbyProblems(settings(changed), address);
      assert.equal(reasons.length, 1, reasons.join("\n"));
      assert.match(reasons[0]!, reason);
    });

  test("refuses a master.cf service that binds to the address or sends from it", () => {
    const reasons = findHotStandbyProblems(
      settings({}, [
        "192.0.2.25:submission inet n - y - - smtpd",
        "relay unix - - y - - smtp -o smtp_bind_address=192.0.2.25",
        "192.0.2.26:smtps inet n - y - - smtpd",
        "127.0.0.1:10025 inet n - y - - smtpd",
      ]),
      ip,
    );
    assert.match(
      reasons.join("\n"),
      /^the service 192\.0\.2\.25:submission in master\.cf .*\nthe service relay in master\.cf sends from 192\.0\.2\.25.*$/,
    );
  });

  test("ignores addresses that do not belong to the stack", () => {
    assert.deepEqual(findHotStandbyProblems(settings({ smtp_bind_address: "192.0.2.11" }), ip), []);
  });
});

test("parses the output of postconf", () => {
  assert.deepEqual(
    [...parsePostconfOutput("inet_interfaces = all\nsmtp_bind_address =\nmessage\n")],
    [
      ["inet_interfaces", "all"],
      ["smtp_bind_address", ""],
    ],
  );
});

test("checks the declared configuration before it reaches a node", () => {
  const ip = "192.0.2.25";
  const reasons = (main: Record<string, unknown>, master: Record<string, string | null> = {}) =>
    findDeclaredHotStandbyProblems(main, master, ip);
  assert.deepEqual(reasons({ inet_interfaces: ["127.0.0.1", ip] }), [
    `inet_interfaces contains ${ip}, so on a node without that address Postfix cannot bind to it and does not start: set inet_interfaces = all`,
  ]);
  assert.deepEqual(reasons({ inet_protocols: { perNode: { "node-01": "all", "node-02": "ipv6" } } }), [
    `inet_protocols is "ipv6", so it would not listen at ${ip}: set inet_protocols = all`,
  ]);
  assert.deepEqual(reasons({}, { [`${ip}:smtp/inet`]: "n - y - - smtpd", "smtp/inet": null }), [
    `the service ${ip}:smtp in master.cf is bound to ${ip}, so Postfix does not start on a node without that address: remove the address from the service name`,
  ]);
  assert.deepEqual(
    reasons(
      { inet_interfaces: "all", smtp_bind_address: null, relayhost: ip },
      { "submission/inet": "n - y - - smtpd" },
    ),
    [],
  );
});

test("checks whether Postfix would listen at an address that the node has", () => {
  const why = (value: string, services: string[] = []) =>
    findListeningProblems(settings({ inet_interfaces: value }, services), ip).map(({ text }) => text);
  assert.deepEqual(why("$myhostname, localhost"), []);
  assert.deepEqual(why("192.0.2.9", [`${ip}:smtp inet n - y - - smtpd`]), []);
  for (const host of ["0.0.0.0", "mail.example.org"])
    assert.deepEqual(why("localhost", [`${host}:smtp inet n - y - - smtpd`]), [], host);
  assert.equal(why("localhost", ["127.0.0.1:10025 inet n - y - - smtpd"]).length, 1);
  for (const value of ["loopback-only", "localhost", "192.0.2.9"])
    assert.match(why(value).join(), /^inet_interfaces is/, value);
});

describe("references to declared parameters", () => {
  const sender = (options: string) => ({ "out/unix": `- - y - - smtp ${options}` });
  const main = { vip: ip, one: "${vip}", two: "$(one)", loop: "$loop" };

  for (const options of [
    "-o smtp_bind_address=$vip",
    "-osmtp_bind_address=$two",
    "\n  -o { smtp_bind_address = ${two} }\n  -o a=b",
    "-o smtp_bind_address6=::1 -o smtp_bind_address=$vip",
    "-o smtp_bind_address=$own -o own=$one",
  ])
    test(`${JSON.stringify(options)} is refused like the address`, () => {
      assert.deepEqual(findDeclaredHotStandbyProblems(main, sender(options), ip), [
        `the service out in master.cf sends from ${ip} (smtp_bind_address), which fails on a node without that address: remove the address from the service`,
      ]);
    });

  for (const options of [
    "-o smtp_bind_address=$two -o vip=192.0.2.11",
    "-o smtp_bind_address=$loop",
    "-o smtp_bind_address=$undeclared",
    "\n  # -o smtp_bind_address=$vip",
  ])
    test(`${JSON.stringify(options)} passes`, () => {
      assert.deepEqual(findDeclaredHotStandbyProblems(main, sender(options), ip), []);
    });

  test("refuses a service name with a parameter, regardless of the address that it expands to", () => {
    const reasons = (vip: string) =>
      findDeclaredHotStandbyProblems({ vip }, { "$vip:25/inet": "n - y - - smtpd" }, ip).join();
    assert.match(reasons(ip), /^the service \$vip:25 in master\.cf is bound to 192\.0\.2\.25,/);
    assert.match(reasons("127.0.0.1"), /has a parameter in its name/);
  });

  test("values of main.cf are expanded for each node", () => {
    const source = { perNode: { "node-01": "192.0.2.11", "node-02": "$two" } };
    assert.match(
      findDeclaredHotStandbyProblems({ ...main, source, smtp_bind_address: "$source" }, {}, ip).join(),
      /^smtp_bind_address is 192\.0\.2\.25,/,
    );
    for (const inet_interfaces of ["$every", "$undeclared", "${every?all}"])
      assert.deepEqual(findDeclaredHotStandbyProblems({ every: "all", inet_interfaces }, {}, ip), []);
  });
});
