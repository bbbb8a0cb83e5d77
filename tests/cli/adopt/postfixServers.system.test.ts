/** The servers that `adopt --postfix` lists. The code of the agents finds them, here on this machine's Python. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import test from "node:test";
import { serverOverSsh } from "../../../provider/src/cli/adopt/postfix/server";
import { adoptFake } from "./postfixServer";

const local = serverOverSsh({
  address: "local",
  label: "local",
  exec([program = "", ...words], options) {
    const { status, stdout, stderr } = spawnSync(program, words, { input: String(options?.stdin), encoding: "utf8" });
    assert.equal(stderr, "");
    return Promise.resolve({ code: status ?? 1, stdout, stderr });
  },
});
const servers: typeof local.servers = (services, names) =>
  local.servers(services, [...names, "sender_canonical_maps", "smtp_sasl_password_maps"]);

const master = [
  "smtp inet n - y - - smtpd",
  "cleanup unix n - y - 0 cleanup",
  "amavis unix - - y - 2 smtp",
  "lmtp unix - - y - - lmtp",
].join("\n");

test("names the unit and package of a local server, and no service of its own master.cf", async () => {
  const { subjects } = await adoptFake({
    main: `smtpd_sasl_auth_enable = yes
        smtpd_sasl_type = dovecot
        smtpd_sasl_path = private/auth
        content_filter = amavis:[127.0.0.1]:10024
        smtpd_milters = { inet:192.0.2.40:11332, default_action=accept }
        smtpd_recipient_restrictions = check_policy_service unix:private/spf, check_policy_service inet:localhost:10023
        sender_canonical_maps = socketmap:inet:localhost:10003:forward
        transport_maps = ldap:/etc/postfix/l.cf`,
    answers: { servers },
    master: `${master}
spf unix - n n - 0 spawn user=policyd-spf argv=/usr/bin/policyd-spf\nold unix - n n - - pipe user=ftn argv=/x`,
    files: {
      "/usr/bin/policyd-spf": { state: "oversized", size: 9, package: "spf-python" },
      "/etc/postfix/l.cf": "server_host = ldaps://dc.example.org",
    },
    listeners: [
      { address: "/var/spool/postfix/private/auth", unit: "dovecot", package: "dovecot-core" },
      { address: "127.0.0.1:10024", unit: "amavis", package: "amavisd-new" },
      { address: "[::1]:10023", unit: "grey", package: null },
    ],
  });
  const expected = [
    "amavis",
    "inet:192.0.2.40:11332",
    "grey",
    "socketmap:inet:localhost:10003:forward",
    "dovecot",
    "dc.example.org:636",
  ];
  assert.deepEqual(subjects("service").sort(), expected.sort());
  assert.deepEqual(subjects("package").sort(), ["amavisd-new", "dovecot-core", "postfix-ldap", "spf-python"]);
  assert.deepEqual(subjects("other"), ["the user or group policyd-spf"]);
});

test("names a mail store and the servers of single services, but not those that no service asks", async () => {
  const { subjects, listing } = await adoptFake({
    answers: { servers },
    main: `virtual_transport = store:unix:private/dovecot-lmtp
      mailbox_transport = lmtp:inet:$myhostname
      smtpd_milters = inet:localhost:8891
      receive_override_options = no_milters
      non_smtpd_milters = unix:/var/run/sign.sock
      smtp_sasl_password_maps = inline:{ { a = tcp:canary:1 } }`,
    master: `${master}
store unix - - y - - lmtp
127.0.0.1:10025 inet n - y - - smtpd
submission inet n - y - - smtpd
  -o { smtpd_proxy_filter = 192.0.2.40:10025 }
smtps inet n - y - - smtpd -o smtpd_proxy_filter=127.0.0.1:10025`,
    listeners: [
      { address: "/var/spool/postfix/private/dovecot-lmtp", unit: "dovecot", package: null },
      { address: "/run/sign.sock", unit: "signer", package: null },
      { address: "0.0.0.0:24", unit: "other", package: null },
    ],
  });
  assert.deepEqual(subjects("service").sort(), ["192.0.2.40:10025", "dovecot", "inet:old.example.org:24", "signer"]);
  assert.match(listing, /^- inet:old\.example\.org:24: It is named in mailbox_transport,/m);
  assert.doesNotMatch(listing, /canary/);
});
