/** Checks which members behind Postfix count as servers that it uses. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import test from "node:test";
import { findLateServers } from "../../../provider/src/mail/lint/afterPostfix";
import { parseListeners } from "../../../provider/src/mail/lint/listeners";
import { serverUsesProgram, type ServerUse } from "../../../provider/src/mail/lint/uses";

type Values = Record<string, string>;

/** The units of the group, with "!" after each that must be reported; main.cf; master.cf; the unit at each socket. */
type Case = readonly [units: string, main: Values, master?: Values, sockets?: Values];

const milter = (value: string): Values => ({ smtpd_milters: value });
const policy = (value: string): Values => ({
  smtpd_recipient_restrictions: `permit_mynetworks, check_policy_service ${value}`,
});
const dovecot = { smtpd_sasl_type: "dovecot", smtpd_sasl_path: "private/auth" };

const cases: Record<string, Case> = {
  "a milter at its usual port": ["postfix nginx rspamd opendkim!", milter("inet:localhost:8891")],
  "a milter at another port": ["postfix nginx opendkim!", { non_smtpd_milters: "inet:[::1]:12301" }],
  "a milter at the group's address": ["postfix opendkim!", milter("inet:192.0.2.25:8891")],
  "a milter on another machine": ["postfix opendkim", milter("inet:192.0.2.9:8891"), {}, { "*:8891": "opendkim" }],
  "a milter behind a reference, with options": [
    "postfix opendkim!",
    { ...milter("$unset { ${dkim}, default_action=accept }"), dkim: "inet:127.0.0.1:8891" },
  ],
  "a milter that no_milters turns off": [
    "postfix opendkim",
    { ...milter("inet:localhost:8891"), receive_override_options: "no_milters" },
  ],
  "a milter beside a datagram service": [
    "postfix opendkim!",
    milter("inet:localhost:8891"),
    { "postlog/unix-dgram": "n - n - 1 postlogd" },
  ],
  "a milter in a condition": ["postfix opendkim!", milter("${signs?inet:localhost:8891}")],
  "a milter that Postfix does not use": ["postfix opendkim", { dkim: "inet:127.0.0.1:8891" }],
  "a port that an earlier member accounts for": ["opendkim postfix rspamd", milter("inet:127.0.0.1:12301")],
  "one more port than the earlier members account for": [
    "opendkim postfix opendmarc!",
    milter("inet:127.0.0.1:12301, inet:127.0.0.1:54321"),
  ],
  "the usual port of a server outside the group": ["postfix rspamd", milter("inet:127.0.0.1:8891")],
  "a port at which a service outside the group listens": [
    "postfix opendkim",
    milter("inet:127.0.0.1:8891"),
    {},
    { "127.0.0.1:8891": "signer" },
  ],
  "any service that listens at the port": ["postfix signer!", milter("inet:localhost:99"), {}, { "[::]:99": "signer" }],
  "any service that listens in the chroot": [
    "postfix signer!",
    milter("unix:/a/b"),
    {},
    { "/var/spool/postfix/a/b": "signer" },
  ],
  "any service whose name the socket has": ["postfix signer! nginx", milter("unix:/run/signer/milter.sock")],
  "a content filter": [
    "postfix amavis!",
    { content_filter: "scan:[127.0.0.1]:10024" },
    { "scan/unix": "- - n - 2 smtp" },
  ],
  "a content filter that is a command": [
    "postfix amavis",
    { content_filter: "scan:dummy" },
    { "scan/unix": "- n n - 2 pipe" },
  ],
  "a proxy filter": ["postfix spampd!", {}, { "smtp/inet": "n - y - - smtpd -o smtpd_proxy_filter=127.0.0.1:10025" }],
  "SASL on one port": [
    "postfix saslauthd dovecot!",
    dovecot,
    { "submission/inet": "n - y - - smtpd -o smtpd_sasl_auth_enable=yes" },
  ],
  "SASL that is not enabled": ["postfix dovecot", dovecot],
  "Cyrus SASL": ["postfix dovecot saslauthd!", { smtpd_sasl_auth_enable: "yes" }],
  "a policy server": ["postfix postgrey!", policy("{ inet:127.0.0.1:10023, timeout=10s }")],
  "a policy server in a restriction class": [
    "postfix postgrey!",
    { smtpd_restriction_classes: "grey", grey: "check_policy_service inet:127.0.0.1:60000" },
  ],
  "a policy server that Postfix spawns": [
    "postfix postgrey",
    policy("unix:private/spf"),
    { "spf/unix": "- n n - 0 spawn" },
  ],
};

function usesOf(main: Values, master: Values): ServerUse[] {
  const input = serverUsesProgram({ main, master });
  return JSON.parse(execFileSync("python3", ["-I", "-"], { input, encoding: "utf8" })) as ServerUse[];
}

test("names each setting once, with its service if master.cf sets it", () => {
  const master = {
    "smtp/inet": "smtp inet n - y - - smtpd",
    "587/inet": "587 inet n - y - - smtpd -o smtpd_milters=inet:localhost:1",
  };
  assert.deepEqual(
    usesOf({ ...milter("inet:localhost:2"), ...policy("inet:localhost:3") }, master).map(({ setting }) => setting),
    ["smtpd_milters", "smtpd_recipient_restrictions", "smtpd_milters of 587/inet"],
  );
});

for (const [what, [units, main, master = {}, sockets = {}]] of Object.entries(cases))
  test(what, () => {
    const members = units.split(" ").map((id) => ({ id, unit: id.replace("!", "") }));
    const listeners = Object.entries(sockets).map(([address, unit]) => ({ address, unit: `${unit}.service` }));
    const problems = findLateServers(
      [{ id: "ip", ip: "192.0.2.25" }, ...members],
      "postfix",
      usesOf(main, master),
      listeners,
    );
    assert.deepEqual(
      problems.map(({ object }) => object),
      units.split(" ").filter((id) => id.endsWith("!")),
    );
  });

test("finds the service of a socket by its process, or by its control group", () => {
  const output = `u_str LISTEN 0 100 /run/a.sock 71 * 0 users:(("a",pid=7,fd=3),("systemd",pid=1,fd=9)) <-> ino:1
u_str LISTEN 0 100 /run/hidden.sock 72 * 0 <-> ino:2
tcp   LISTEN 0 100   127.0.0.1:8891   0.0.0.0:* uid:104 ino:3 sk:1 cgroup:/system.slice/b.service <->
/proc/7/cgroup:0::/system.slice/system-a.slice/a@x.service
`;
  assert.deepEqual(parseListeners(output), [
    { address: "/run/a.sock", unit: "a@x.service" },
    { address: "127.0.0.1:8891", unit: "b.service" },
  ]);
});
