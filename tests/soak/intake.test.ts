import assert from "node:assert/strict";
import { test } from "node:test";
import { drawFault, outlastsMove } from "../../soak/mail/intake/faults";
import { drawRound } from "../../soak/mail/intake/plan";
import { targetsOf, type Survey } from "../../soak/mail/intake/targets";

const draw = (seed: number, count = 20) => Array.from({ length: count }, (_, index) => drawRound(seed, index + 1));

test("the seed and its number alone decide a round", () => {
  assert.deepEqual(draw(1)[16], drawRound(1, 17));
  assert.notDeepEqual(drawRound(1, 17).configuration, drawRound(2, 17).configuration);
  assert.notDeepEqual(drawRound(1, 17).configuration, drawRound(1, 18).configuration);
});

test("twenty rounds have every kind and place of fault, and half of them have traffic", () => {
  const rounds = draw(1);
  assert.equal(rounds.filter(({ hasTraffic }) => hasTraffic).length, 10);
  assert.deepEqual(new Set(rounds.map(({ kind }) => kind)), new Set(["file", "server", "daemon", "queue", "none"]));
  assert.deepEqual(new Set(rounds.map(({ place }) => place)), new Set(["active", "passive", "all"]));
});

test("three seeds of twenty rounds have every feature", () => {
  const drawn = [1, 2, 3].flatMap((seed) => draw(seed).flatMap(({ configuration }) => configuration.features));
  const features = [
    ["local", "relay", "virtual alias", "virtual mailbox"],
    ["hash:", "btree:", "texthash:", "regexp:", "cidr:", "inline:", "tcp:", "socketmap:"],
    ["pgsql:", "mysql:", "proxy:pgsql:", "proxy:mysql:", "peer authentication"],
    ["1 database host(s)", "2 database host(s)"],
    ["pgsql", "mysql", "table", "dns", "milter", "policy"].flatMap((kind) => [
      `${kind} server (node)`,
      `${kind} server (shared)`,
    ]),
    ["milter server (required)", "policy server (required)"],
    ["tempfail", "accept", "reject", "quarantine"].map((action) => `milter default ${action}`),
    ["smtpd_milter_maps for remote clients", "smtpd_milter_maps for one client"],
    ["policy mandatory", "policy greylisting", "policy warn_if_reject", "policy default DUNNO"],
    ["access table", "header_checks", "body_checks", "rate limits", "low rate limits"],
    ["TLS none", "TLS may", "TLS encrypt"],
    ["reject_unknown_sender_domain", "reject_unknown_client_hostname", "reject_unknown_helo_hostname"],
    ["reject_rbl_client blocklist.example", "postscreen", "mynetworks without loopback", "maillog_file"],
  ];
  assert.deepEqual(new Set(drawn), new Set(features.flat()));
});

const survey: Survey = {
  main: `alias_maps = hash:/etc/aliases
cyrus_sasl_config_path = /etc/postfix/sasl
mynetworks = 127.0.0.0/8 [::1]/128
relay_recipient_maps = proxy:pgsql:/etc/postfix/soak/relay.cf
smtpd_milters = { inet:127.0.0.1:8891, default_action=accept }
smtpd_recipient_restrictions = check_policy_service inet:127.0.0.1:10021, check_helo_access tcp:192.0.2.246:10048
smtpd_tls_key_file = /etc/ssl/mail.key`,
  master: `smtp  inet  n - y - 1 postscreen
smtpd pass  - - y - - smtpd
ifmail unix - n n - - pipe user=ftn argv=/usr/lib/ifmail/ifmail
rewrite unix - - y - - trivial-rewrite -o relocated_maps=regexp:/etc/postfix/moved`,
  tables: "hosts = unix:/var/run/postgresql",
  resolver: "nameserver 192.0.2.246\n",
  processes: ["master", "smtpd", "smtpd", "trivial-rewrite"],
  activeUnits: ["soak-milter-required", "soak-pgsql-node", "soak-table-node"],
};

test("the targets are the files and running servers that a node's configuration names, its daemons and its queue", () => {
  const names = (kind: string) => targetsOf(survey).flatMap((target) => (target.kind === kind ? target.name : []));
  assert.deepEqual(names("file"), [
    "/etc/aliases.db",
    "/etc/postfix/moved",
    "/etc/postfix/soak/relay.cf",
    "/etc/ssl/mail.key",
  ]);
  assert.deepEqual(names("server"), [
    "soak-pgsql-node",
    "soak-milter-required",
    "soak-table-shared-1",
    "soak-dns-shared-1",
  ]);
  assert.deepEqual(
    targetsOf(survey).flatMap((target) => (target.kind === "daemon" ? [[target.name, ...target.services]] : [])),
    [["master"], ["smtpd", "smtpd/pass"], ["trivial-rewrite", "rewrite/unix"]],
  );
  assert.deepEqual(names("queue"), ["/var/spool/postfix"]);
});

test("every target gets a fault in some round, and the same one without the other targets", () => {
  const targets = targetsOf(survey);
  const hit = draw(1, 200).flatMap((round) => {
    const fault = drawFault(round, targets);
    if (fault) assert.deepEqual(drawFault(round, [fault.target]), fault);
    return fault?.target ?? [];
  });
  assert.deepEqual(new Set(hit), new Set(targets));
});

test("a move cannot help against a file or a server that the cluster does not run", () => {
  const outlasts = (name: string, action: "stop" | "spoil") =>
    outlastsMove({ target: targetsOf(survey).find((target) => target.name === name)!, action });
  assert.deepEqual(
    [outlasts("/etc/aliases.db", "spoil"), outlasts("soak-pgsql-node", "stop"), outlasts("smtpd", "spoil")],
    [true, true, true],
  );
  assert.deepEqual([outlasts("soak-milter-required", "stop"), outlasts("smtpd", "stop")], [false, false]);
});
