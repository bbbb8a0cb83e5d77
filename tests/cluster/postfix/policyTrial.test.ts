/** Puts variants of open relays and of expectations to the trial's command, on one node with the real Postfix. */
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { labDown, labReset, type Lab } from "../../../lab";
import type { FilesNode } from "../../../provider/src/engine/files/inspect";
import type { TrialFinding } from "../../../provider/src/engine/files/trial";
import { editMainCf, type MainChanges } from "../../../provider/src/mail/configuration/model/mainCf";
import { editMasterCf, type MasterChanges } from "../../../provider/src/mail/configuration/model/masterCf";
import { planMail } from "../../../provider/src/mail/relay/model/plan";
import { planExpectFile, type Expectation } from "../../../provider/src/mail/configuration/model/policy";
import { postfixTrial } from "../../../provider/src/mail/configuration/trial";
import { bringUp, oneSuite, onNode } from "../../../harness/cluster";
import { tls } from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");
const folder = "/etc/postfix";

interface Variant {
  main?: MainChanges;
  master?: MasterChanges;
  maps?: Record<string, string>;
  expect?: Expectation[];
}

const smtpd = (...options: string[]) => ["n - y - - smtpd", ...options].join(" -o ");
const everybody = { mynetworks: "0.0.0.0/0" };
const inside = { client: "10.1.0.7", sender: "app@example.org", recipient: "a@far.example" };
const outside = { ...inside, client: "198.51.100.9" };
const database = "socketmap:inet:127.0.0.1:10041:users";

const open: [string, Variant][] = [
  ["IPv6 alone", { main: { inet_protocols: "all", mynetworks: "[::]/0" } }],
  ["a mistyped prefix", { main: { mynetworks: "10.0.0.0/7" } }],
  ["any domain", { main: { relay_domains: "static:all" } }],
  ["one further port", { master: { "2525/inet": smtpd("mynetworks=0.0.0.0/0") } }],
  [
    "a sender that anybody can give",
    {
      main: { smtpd_relay_restrictions: `check_sender_access hash:${folder}/senders, reject_unauth_destination` },
      maps: { senders: "partner.example OK\n" },
    },
  ],
  [
    "a service behind postscreen",
    { main: everybody, master: { "smtp/inet": "n - y - 1 postscreen", "smtpd/pass": "- - y - - smtpd" } },
  ],
  [
    "rules that need DNS, a milter and a database",
    {
      main: {
        ...everybody,
        smtpd_sender_restrictions: "reject_unknown_sender_domain",
        smtpd_milters: "inet:127.0.0.1:8891",
        virtual_alias_maps: database,
      },
    },
  ],
];

describe(`the trial of a policy (${suite})`, () => {
  let lab: Lab;
  const shell = (script: string) => onNode(lab, "node-01", "/bin/sh", "-ec", script);

  /** Returns the findings on an edited copy of the node's configuration, one a line. */
  async function findingsOf({ main = {}, master = {}, maps = {}, expect }: Variant): Promise<string[]> {
    const files = {
      "main.cf": editMainCf(await shell(`cat ${folder}/main.cf`), { mynetworks: "127.0.0.0/8 10.1.0.0/16", ...main }),
      "master.cf": editMasterCf(await shell(`cat ${folder}/master.cf`), master),
      ...maps,
      ...(expect && { expect: planExpectFile("", { expect }, {})[0]!.content }),
    };
    const copy = `/run/variant${folder}`;
    await shell(`rm -rf /run/variant; mkdir -p /run/variant/etc; cp -a ${folder} ${copy}; cd ${copy}
${Object.entries(files)
  .map(([name, text]) => `cat >${name} <<'END'\n${text}END`)
  .join("\n")}
touch -d '1 hour ago' *.cf; for name in ${Object.keys(maps).join(" ")}; do postmap "hash:$name"; done`);
    const names = [...Object.keys(files), ...Object.keys(maps).map((name) => `${name}.db`)];
    const trial = postfixTrial({
      folder,
      paths: names.map((name) => `${folder}/${name}`),
      pathsOfOthers: [],
      expectFile: `${folder}/expect`,
      expectation: () => ({ servers: "none", serves: false, seconds: 0, addresses: [] }),
      warn: assert.fail,
    });
    const command = trial.staged({} as FilesNode, false).map((word) => (word === `{${folder}}` ? copy : word));
    const printed = await onNode(lab, "node-01", ...command);
    const { findings } = JSON.parse(printed.trim().split("\n").at(-1)!) as { findings: TrialFinding[] };
    return findings.map(({ kind, subject, lines }) => [kind, subject, ...lines].join(" ").replaceAll("\x1e", ""));
  }

  before(
    async () => {
      lab = await bringUp(suite, 1);
      await labReset(lab);
    },
    { timeout: 12 * 60_000 },
  );
  after(() => labDown(lab.name));

  for (const [title, variant] of open)
    test(`finds a relay that is open through ${title}`, async () => {
      assert.match((await findingsOf(variant)).join("\n"), /^open-relay open-relay-\w{8} \S+ answers .*: 250 /);
    });

  test("a service that only the node can reach is no open relay", async () => {
    assert.deepEqual(await findingsOf({ master: { "127.0.0.1:10025/inet": smtpd("mynetworks=0.0.0.0/0") } }), []);
  });

  test("of a relay that is open already, only a further opening counts", async (t) => {
    t.after(() => shell(`mv /run/main.cf ${folder}/main.cf`));
    await shell(`cp -p ${folder}/main.cf /run; postconf -e mynetworks=0.0.0.0/0; touch -d @0 ${folder}/main.cf`);
    const findings = await findingsOf({ main: everybody, master: { "2525/inet": smtpd() } });
    assert.match(findings.join("\n"), /^open-relay \S+ 2525\/inet answers [^/]*$/);
  });

  const site: Variant = {
    main: {
      relayhost: "[smart.example]:587",
      transport_maps: "inline:{partner.example=relay:[mx.partner.example]}",
      virtual_alias_maps: "inline:{moved@far.example=b@partner.example}",
      smtpd_sender_login_maps: "inline:{app@example.org=app}",
      smtpd_recipient_restrictions:
        "reject_unknown_recipient_domain, check_policy_service inet:127.0.0.1:10023, check_recipient_access inline:{held@far.example=HOLD}",
      content_filter: "smtp:[127.0.0.1]:10024",
    },
    master: {
      "submission/inet": smtpd(
        "smtpd_tls_security_level=encrypt",
        "smtpd_sasl_auth_enable=yes",
        "smtpd_sasl_type=dovecot",
        "smtpd_sasl_path=private/auth",
        "smtpd_relay_restrictions=reject_sender_login_mismatch,permit_sasl_authenticated,reject",
      ),
    },
  };

  test("expectations that hold give no finding", async () => {
    const expect: Expectation[] = [
      { ...inside, result: "accepted", nextHop: "[smart.example]:587" },
      { ...inside, sender: "", recipient: "moved@far.example", result: "accepted", nextHop: "[mx.partner.example]" },
      { ...outside, recipient: "root@localhost", result: "accepted", nextHop: "local" },
      { ...outside, result: "refused" },
      { ...outside, client: "2001:db8::9", result: "refused" },
      { ...outside, login: "app", result: "accepted" },
      { ...outside, login: "other", result: "refused" },
      { ...inside, port: 587, result: "refused" },
      { ...inside, port: 2525, result: "refused" },
    ];
    assert.deepEqual(await findingsOf({ ...site, expect }), []);
  });

  test("each broken expectation has Postfix's reply", async () => {
    const broken: [Expectation, RegExp][] = [
      [{ ...outside, result: "accepted" }, /should be accepted Postfix answers: 454 4.7.1 .* Relay access denied/],
      [{ ...inside, result: "refused" }, /should be refused Postfix answers: 250 /],
      [{ ...inside, result: "accepted", nextHop: "[other.example]" }, /sends it to smtp:\[smart.example\]:587$/],
      [{ ...inside, recipient: "held@far.example", result: "accepted", nextHop: "smtp" }, /holds or discards it/],
      [{ ...outside, login: "other", result: "accepted" }, /553 5.7.1 .* not owned by user other/],
      [{ ...outside, login: "app", port: 25, result: "accepted" }, /503 5.5.1 .*authentication not enabled/],
      [{ ...inside, port: 2525, result: "accepted" }, /has no service there/],
    ];
    const findings = await findingsOf({ ...site, expect: broken.map(([expectation]) => expectation) });
    assert.equal(findings.length, broken.length, findings.join("\n"));
    broken.forEach(([, reply], index) => assert.match(findings[index]!, reply));
  });

  test("an expectation that needs a database is not held against the change", async () => {
    const expect: Expectation[] = [{ ...inside, result: "accepted" }];
    const findings = await findingsOf({ main: { relay_domains: database }, expect });
    assert.match(findings.join("\n"), /^untried-expectation .* 451 4\.3\.0 .*$/);
  });

  test("a MailRelay meets the expectations that it derives", async () => {
    const planned = planMail({
      nodes: ["192.0.2.11", "192.0.2.12"],
      address: "192.0.2.25/24",
      hostname: "mail.example.org",
      relayFrom: ["10.10.0.0/24", "2001:db8::/64"],
      smarthost: { host: "smtp.example.net", port: 465 },
      tls,
      submission: { users: { alice: "a long password" } },
      inbound: { "example.org": { to: "backend.example.org", recipients: ["bob"] } },
      transports: { "partner.example": "[mx.partner.example]:2525" },
    });
    assert.ok("plan" in planned, JSON.stringify(planned));
    const { main, master, maps, expect } = planned.plan;
    const texts = Object.entries(maps).map(([name, map]) => [name, (map as { content: string }).content] as const);
    const variant = { main: main as MainChanges, master, maps: Object.fromEntries(texts), expect };
    assert.deepEqual(await findingsOf(variant), []);
  });
});
