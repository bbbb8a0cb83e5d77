/** One table of secrets and one of harmless values, for `adopt`, the comparison of nodes, `lint` and the preview. */
import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { isSetupProgram, postfixSetup } from "../../harness/generated/postfixSetup";
import { adoptCib } from "../../provider/src/cli/adopt";
import { printProgram } from "../../provider/src/cli/adopt/program";
import { printable } from "../../provider/src/common/toolOutput";
import { secretsOf } from "../../provider/src/engine/lifecycle/stateSecrets";
import { runLintRules } from "../../provider/src/inspect/lint";
import { mailLint } from "../../provider/src/mail/lint";
import { parseCib } from "../../provider/src/pacemaker/model/cib";
import type { PostfixSetup } from "../../provider/src/mail/comparison/model/sync";
import { postfixChecks } from "../../provider/src/mail/configuration/checks";
import { assertSamePostfix } from "../../provider/src/mail/service/setup";
import { adoptFake } from "../cli/adopt/postfixServer";
import { evidence, postfix, primitive } from "../inspect/lint/given";
import { cibWith } from "../pacemaker/model/fixtures";
import { sessionFor } from "../support/deployment";
import { systemdResource } from "../support/provider";
import { failed } from "../pacemaker/transaction/fakeCluster";
import { captureStderr } from "./captureStderr";

const stderr = captureStderr();

/** Each case has this word, as the secret or as a harmless value. */
const word = "c4n4ry";

interface Settings {
  readonly main?: Readonly<Record<string, string>>;
  /** The fields of the service out/unix. */
  readonly service?: string;
}

/** The ways in which a command line carries a secret. */
const secretArguments = [
  ...["key", "api-key", "licenseKey", "auth", "credentials", "passphrase", "pw", "psk", "token"].flatMap((name) => [
    `--${name} ${word}`,
    `--${name}=${word}`,
  ]),
  `-key=${word}`,
  `--key:${word}`,
  `--key='${word}'`,
  `'--key' '${word}'`,
  `--key=/X${word}/==`,
  `--secret-value=${word}`,
  `KEY=${word} send`,
  `SERVICE_KEY=${word} send`,
  `AUTH=${word} send`,
  `PGPASSWORD=${word} psql`,
  `-u me:${word}`,
  `--user=me:${word}`,
  `-p ${word}`,
  `mysql -p${word}`,
  `-H 'Authorization: Bearer ${word}'`,
  `-H 'X-License-Key: ${word}'`,
  `-H 'Cookie: id=${word}'`,
  `-d {'key':'${word}'}`,
  `https://me:${word}@example.org/`,
  `https://${word}@example.org/`,
  `https://example.org/?to=me&key=${word}`,
  `https://hooks.example.org/${word}`,
];

/** Nothing but its place in a command says what such a word is. */
const positionalArguments = [
  `send me ${word}`,
  `send --to ann@example.org '${word} 2' /var/spool/out`,
  `send -x ${word}`,
  `send -x${word}`,
  `send --quiet -- ${word}`,
];

const harmlessArguments = [
  `--queue=${word} --action correspond`,
  `--key=/etc/ssl/${word}.key`,
  `--keyboard=${word} --author ${word}`,
  `--auth=none --noauth ${word}`,
  `LANG=${word} send -p 25`,
  `https://example.org/?to=${word}`,
  `/bin/send -oi -f \${sender} /etc/${word} ${word}.example.org 192.0.2.9:25 -- $recipient`,
];

const command = (args: string): string => `/usr/bin/env ${args}`;
const pipe = (args: string): Settings => ({ service: `- n n - - pipe user=nobody argv=${command(args)}` });
const override = (option: string): Settings => ({ service: `- - y - - smtp -o ${option}` });

const secretParameters: readonly (readonly [name: string, value: string])[] = [
  ["postscreen_dnsbl_sites", `${word}.zen.dq.spamhaus.net*2`],
  ["smtpd_client_restrictions", `reject_rbl_client ${word}.combined.mail.abusix.zone`],
  ["smtp_sasl_password_maps", `static:me:${word}`],
  ["transport_maps", `pgsql://me:${word}@db`],
  ["old_hosts", `postgresql://me:${word}@db`],
  ...["old_bind_pw", "srs_secret", "api_token", "old_password", "dbpass", "dqs_key"].map(
    (name) => [name, word] as const,
  ),
];

const secretSettings: readonly Settings[] = [
  ...secretParameters.flatMap(([name, value]) => [{ main: { [name]: value } }, override(`{ ${name} = ${value} }`)]),
  override(`old_bind_pw=${word}`),
  { main: { mine: word, postscreen_dnsbl_sites: "${mine}.zen.dq.spamhaus.net" } },
  { main: { mine: word, zone: "zen.dq.spamhaus.net", postscreen_dnsbl_sites: "$mine.$zone" } },
  { main: { mine: word }, ...override("postscreen_dnsbl_sites=$mine.zen.dq.spamhaus.net") },
  ...[...secretArguments, ...positionalArguments].flatMap((args) => [
    pipe(args),
    { main: { mailbox_command: command(args) } },
  ]),
  ...secretArguments.map((args) => ({ main: { import_environment: args } })),
];

const harmlessSettings: readonly Settings[] = [
  { main: { relayhost: `[${word}.example.org]:587` } },
  { main: { postscreen_dnsbl_sites: `${word}.example.org*2 zen.spamhaus.org` } },
  { main: { smtp_sasl_password_maps: `hash:/etc/postfix/${word}` } },
  { main: { smtpd_tls_key_file: `/etc/ssl/private/${word}.key` } },
  { main: { old_tls_key: `/etc/ssl/private/${word}.key` } },
  { main: { smtpd_null_access_lookup_key: word } },
  { main: { smtp_sasl_password_result_delimiter: word } },
  override(`smtp_sasl_password_maps=hash:/etc/postfix/${word}`),
  override(`smtpd_sasl_path=private/auth -o smtpd_sasl_auth_enable=yes -o syslog_name=${word}`),
  ...harmlessArguments.map((args) => ({ main: { import_environment: args } })),
];

const setupOf = ({ main = {}, service }: Settings): PostfixSetup =>
  postfixSetup({ main, master: service === undefined ? {} : { "out/unix": `out unix ${service}` } });

/** Returns the service of a cluster in which only node-02 has the settings. */
function serviceWith(settings: Settings) {
  const { cluster, connection } = newCluster();
  for (const node of cluster.nodes) {
    node.units.set("postfix", {});
    node.answer = (argv, { stdin = "" }) => {
      if (argv.includes("the folder of Postfix")) return { code: 0, stdout: "/etc/postfix\n", stderr: "" };
      if (isSetupProgram(stdin))
        return { code: 0, stdout: JSON.stringify(setupOf(node.name === "node-02" ? settings : {})), stderr: "" };
      return argv[1] === "-c" && argv[3] === "python3" ? failed(1, "no Postfix") : undefined;
    };
  }
  return { connection: { ...connection, sudo: false }, resourceId: "mail", unit: "postfix" };
}

/** Each returns what the user gets to see of the settings. */
const consumers: Readonly<Record<string, (settings: Settings) => Promise<string> | string>> = {
  async adopt({ main = {}, service }) {
    const lines = Object.entries(main).map(([name, value]) => `${name} = ${value}`);
    const { program, listing } = await adoptFake({
      main: lines.join("\n"),
      master: service === undefined ? "" : `out unix ${service}`,
    });
    return program + listing;
  },
  "the comparison"(settings) {
    const service = serviceWith(settings);
    return assertSamePostfix(sessionFor(service.connection), service, "node-02").then(() => "", String);
  },
  lint(settings) {
    const nodeWith = (own: Settings) => ({
      postfix: new Map([["-", { ...postfix({}).get("-")!, setup: setupOf(own) }]]),
    });
    return JSON.stringify(
      runLintRules(mailLint, evidence({ nodes: { "node-01": nodeWith({}), "node-02": nodeWith(settings) } })),
    );
  },
  async "the preview"(settings) {
    const start = stderr.text.length;
    const { failures = [] } = await systemdResource.check({}, serviceWith(settings));
    return [stderr.text.slice(start), ...failures.map(({ reason }) => reason)].join("\n");
  },
};

/** Returns the cases of which the word is shown. */
async function shownOf<Case>(cases: readonly Case[], show: (one: Case) => Promise<string> | string): Promise<Case[]> {
  const shown: Case[] = [];
  for (const one of cases) if ((await show(one)).includes(word)) shown.push(one);
  return shown;
}

for (const [name, show] of Object.entries(consumers))
  describe(name, () => {
    test("names each secret setting, and shows no secret", async () => {
      const shown = await shownOf(secretSettings, async (settings) => {
        const text = await show(settings);
        const subjects = [...Object.keys(settings.main ?? {}), ...(settings.service ? ["out/unix"] : [])];
        for (const subject of subjects) assert.ok(text.includes(subject), `${subject} is missing in: ${text}`);
        return text;
      });
      assert.deepEqual(shown, []);
    });

    test("shows the harmless settings", async () => {
      assert.deepEqual(await shownOf(harmlessSettings, show), harmlessSettings);
    });
  });

async function adoptedAliases(text: string): Promise<string> {
  const { program, input } = await adoptFake({ files: { "/etc/aliases": text } });
  assert.ok(JSON.stringify(input).includes(word));
  return program;
}

const escapeXml = (text: string): string => text.replaceAll("&", "&amp;");

function adoptedOptions(options: Record<string, string>): string {
  const { sections, undeclared } = adoptCib(
    parseCib(cibWith(primitive("job", "ocf:heartbeat:anything", { options }))),
    new Map(),
  );
  return printProgram(sections, undeclared, () => "");
}

const placesOfCommands: Readonly<Record<string, (args: string) => Promise<string> | string>> = {
  "an alias": (args) => adoptedAliases(`sms: "|${command(args)}"\n`),
  "the second line of an alias": (args) => adoptedAliases(`sms: root,"|${command("")}\n\t${args}"\n`),
  "an option of a cluster resource": (args) => adoptedOptions({ cmdline_options: escapeXml(args) }),
  "a pipe": (args) => consumers.adopt!(pipe(args)),
};

describe("adopt, for a command line", () => {
  for (const [place, show] of Object.entries(placesOfCommands))
    test(`in ${place}, keeps only the harmless arguments in the program`, async () => {
      assert.deepEqual(
        await shownOf([...secretArguments, ...positionalArguments, ...harmlessArguments], show),
        harmlessArguments,
      );
    });
});

test("adopt takes the same names for secret in a cluster as in Postfix", async () => {
  const names = secretParameters.filter(([, value]) => value === word).map(([name]) => name);
  assert.deepEqual(await shownOf([...names, "user"], (name) => adoptedOptions({ [name]: word })), ["user"]);
});

test("adopt keeps aliases in the program whose names only resemble those of secrets", async () => {
  const aliases = ["secretary", "community", "passenger", "key"].map((name) => `${name}: ${word}\n`);
  const all = [...aliases, `hook: "|/usr/local/bin/webhook /etc/${word}"\n`];
  assert.deepEqual(await shownOf(all, adoptedAliases), all);
});

test("the check of variables is told of the secret settings that have a dollar sign", () => {
  const main = {
    srs_secret: "a$b",
    mine: "me:a$b",
    smtp_sasl_password_maps: "static:$mine",
    mynetworks: "$office",
    postscreen_dnsbl_sites: { perNode: { "node-01": "a$b.zen.dq.spamhaus.net" } },
  };
  const master = { "out/unix": "- - y - - smtp -o old_bind_pw=a$b", "in/unix": "- - y - - smtp -o mynetworks=$office" };
  const declared = { folder: "/etc/postfix", main, master, maps: {}, files: {} };
  const [variables] = postfixChecks(sessionFor(newCluster().connection), declared).checks;
  assert.deepEqual(variables!.slice(variables!.indexOf("{/etc/postfix}") + 1), [
    "srs_secret",
    "mine",
    "smtp_sasl_password_maps",
    "postscreen_dnsbl_sites",
    "out/unix",
  ]);
});

describe("the output of a tool", () => {
  test("loses the key of a DNS list, also if the program does not declare it", () => {
    assert.equal(
      printable({}, `warning: 2.0.0.127.${word}.zen.dq.spamhaus.net: RBL lookup error`),
      "warning: 2.0.0.127.[secret].zen.dq.spamhaus.net: RBL lookup error",
    );
  });

  test("loses the value of a declared argument, also if it stands alone", () => {
    for (const args of [`--key=${word}`, `--key ${word}`, `KEY=${word} send`]) {
      const secrets = { list: () => secretsOf({ options: { cmdline_options: args } }) };
      assert.equal(printable({ secrets }, `${word} is not valid`), "[secret] is not valid", args);
    }
  });
});
