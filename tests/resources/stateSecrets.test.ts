/** What the dynamic provider and the plugin have Pulumi encrypt. cluster/config/stateSecrets.test.ts has the real CLI. */
import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import test from "node:test";
import { withEncryptedSecrets } from "../../provider/src/engine/handlers/encryptedSecrets";
import type { Handlers } from "../../provider/src/engine/handlers/handlers";
import { unknownValue } from "../../provider/src/engine/lifecycle/schema";
import type { Properties } from "../../provider/src/engine/manifest/inputs";
import { findSecretWrappers, unwrapDeep, wrapSecret } from "../../provider/src/cli/plugin/secrets";
import { resourceTypes } from "../../provider/src/registry";
import { provider } from "../cli/plugin/provider";
import { handlersOf, startRun } from "../support/deployment";
import { captureStderr } from "./captureStderr";

captureStderr();

const dynamic = (name: string, handlers = handlersOf(name)): Handlers =>
  withEncryptedSecrets(resourceTypes.get(name)!, handlers);
const urnOf = (name: string): string =>
  `urn:pulumi:test::infra::pacemaker:index:${name[0]!.toUpperCase()}${name.slice(1)}::it`;
const marked = (value: unknown): string[] => findSecretWrappers(value).map((path) => path.join("."));
const plain = (value: unknown) => unwrapDeep(value) as Properties;

/** An unknown connection keeps `check` from asking any node. */
const common = { connection: unknownValue, resourceId: "it" };
const url = "https://me:canary@example.org/";
const dummy = "ocf:pacemaker:Dummy";

const cases: readonly (readonly [type: string, inputs: Properties, secrets: string[]])[] = [
  [
    "postfixConfiguration",
    {
      main: {
        relayhost: "[mail.example.org]:587",
        smtp_sasl_password_maps: "static:u:canary",
        lmtp_sasl_password_maps: "hash:/etc/postfix/logins",
        account: "canary",
        postscreen_dnsbl_sites: ["zen.spamhaus.org", "$account.zen.dq.spamhaus.net"],
        srs_secret: { perNode: { "node-01": "canary" } },
        sender_canonical_maps: "inline:{a=b}",
        mynetworks: null,
      },
      master: { "sms/unix": "- n n - - pipe user=nobody argv=/bin/sms me canary", "out/unix": "- - y - - smtp" },
    },
    [
      "main.smtp_sasl_password_maps",
      "main.account",
      "main.postscreen_dnsbl_sites",
      "main.srs_secret.perNode.node-01",
      "main.sender_canonical_maps",
      "master.sms/unix",
    ],
  ],
  [
    "primitive",
    { agent: "ocf:local:token", options: { passwd: 123456, fake: url, state: "/run/it" }, meta: { api_key: "canary" } },
    ["options.passwd", "options.fake", "meta.api_key"],
  ],
  ["stonithDevice", { agent: "fence_ibm_vpc", options: { apikey: "canary", region: "eu" } }, ["options.apikey"]],
  ["alert", { path: "/opt/webhook", recipients: [{ value: "ann" }, { value: url }] }, ["recipients"]],
  ["nodeAttributes", { node: "node-01", attributes: { rack: "b", bmc_pw: "canary" } }, ["attributes.bmc_pw"]],
  ["clusterProperties", { properties: { "batch-limit": 3, "site-token": "canary" } }, ["properties.site-token"]],
  ["resourceDefaults", { values: { priority: 1, hook: url } }, ["values.hook"]],
  ["cluster", { totem: { token: 600 } }, []],
];

for (const [type, given, secrets] of cases)
  test(`${type}: check marks each secret input, and no other`, async () => {
    const { inputs } = await dynamic(type).check({}, { ...common, ...given });
    assert.deepEqual(marked(inputs).sort(), [...secrets].sort());
    const checked = await provider.check!(urnOf(type), {}, { ...common, ...given });
    const ofPlugin = marked(checked.inputs).filter((path) => path !== "connection");
    assert.deepEqual(ofPlugin.sort(), [...secrets].sort());
  });

test("nothing is marked inside a value that the program has marked, or that is unknown", async () => {
  const __resource = { secretPaths: [["options"]] };
  const given = { ...common, agent: dummy, options: { passwd: "canary" }, meta: { token: unknownValue }, __resource };
  assert.deepEqual(marked((await dynamic("primitive").check({}, given)).inputs), []);
});

function database() {
  const { cluster, connection } = newCluster();
  cluster.edit(`resource create it ${dummy} passwd=canary fake=one`);
  const inputs = { connection, resourceId: "it", agent: dummy, options: { passwd: "canary", fake: "one" } };
  return { cluster, inputs };
}

test("a state that has a secret in plain text gets one update, which leaves the cluster alone", async () => {
  const { cluster, inputs: given } = database();
  const { inputs } = await handlersOf("primitive").check({}, given);
  const { outs: old } = await handlersOf("primitive").create(inputs);
  startRun();
  const primitive = dynamic("primitive");
  const { changes, replaces } = await primitive.diff("it", old, inputs);
  assert.deepEqual([changes, replaces], [true, []]);
  assert.equal((await provider.diff!("it", urnOf("primitive"), old, inputs)).changes, true);

  const { epoch } = cluster.version;
  const { outs } = await primitive.update("it", old, inputs);
  assert.deepEqual(outs.options, wrapSecret(given.options));
  assert.equal(cluster.version.epoch, epoch);
  assert.equal((await primitive.diff("it", plain(outs), inputs)).changes, false);
  assert.equal((await provider.diff!("it", urnOf("primitive"), outs, inputs)).changes, false);
});

test("a refresh marks a secret that an operator has written", async () => {
  const { cluster, inputs } = database();
  cluster.edit(`resource update it fake=${url}`);
  startRun();
  const read = await dynamic("primitive").read("it", { ...inputs, options: { fake: "one" } });
  assert.deepEqual([marked(read.inputs), marked(read.props)], [["options.fake"], ["options"]]);
});

test("the original value of a setting is marked, and so is the state of a failed change", async () => {
  const states = [
    { properties: { hook: "none" }, before: { hook: url } },
    { properties: { site: "new" }, before: { site: "old" }, __secrets: [["properties", "site"]] },
  ];
  for (const properties of states) {
    const update = () => Promise.reject(Object.assign(new Error("failed"), { properties, reasons: [] }));
    const failing = dynamic("clusterProperties", { ...handlersOf("clusterProperties"), update });
    await assert.rejects(failing.update("it", {}, {}), (error: { properties: unknown }) => {
      assert.deepEqual(marked(error.properties), ["before"]);
      return true;
    });
  }
});
