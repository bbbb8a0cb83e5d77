/** A conflict names the value that differs, and shows neither side if it is a secret. */
import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import test from "node:test";
import { parseCib } from "../../provider/src/pacemaker/model/cib";
import { planAlert } from "../../provider/src/pacemaker/plan/alert";
import { planClone } from "../../provider/src/pacemaker/plan/clone";
import { planClusterProperties } from "../../provider/src/pacemaker/plan/clusterProperties";
import { planDefaults } from "../../provider/src/pacemaker/plan/defaults";
import { planGroupOrHotStandby } from "../../provider/src/pacemaker/plan/hotStandby";
import { wrapSecret } from "../../provider/src/cli/plugin/secrets";
import { cibWith } from "../pacemaker/model/fixtures";
import { refusalBy } from "../pacemaker/plan/refusal";
import { provider } from "../cli/plugin/provider";
import { primitive } from "../support/provider";
import { captureStderr } from "./captureStderr";

captureStderr();

const existing = { api_token: "canary-old", hook: "https://me:canary-old@example.org/", site: "north" };
const declared = { api_token: "canary-new", hook: "none", site: "south" };

const pairs = (id: string): string =>
  Object.entries(existing)
    .map(([name, value]) => `<nvpair id="${id}-${name}" name="${name}" value="${value}"/>`)
    .join("");
const meta = (id: string): string => `<meta_attributes id="${id}">${pairs(id)}</meta_attributes>`;
const dummy = (id: string): string => `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`;

const cib = parseCib(
  cibWith(`<group id="g">${dummy("a")}${meta("gm")}</group><clone id="c">${dummy("b")}${meta("cm")}</clone>`, {
    tags: `<alerts><alert id="n" path="/bin/true">${meta("nm")}</alert></alerts>`,
  })
    .replace(/<rsc_defaults>[^]*<\/rsc_defaults>/, "")
    .replace("</configuration>", `<rsc_defaults>${meta("d")}</rsc_defaults></configuration>`)
    .replace("</cluster_property_set>", `${pairs("p")}</cluster_property_set>`),
);

const conflicts: Readonly<Record<string, () => unknown>> = {
  properties: () => planClusterProperties(cib, { what: "ours", values: declared, adopts: false }),
  defaults: () => planDefaults(cib, { of: "resources", id: "d", values: declared }, undefined, false),
  "a group's meta": () => planGroupOrHotStandby(cib, { id: "g", members: ["a"], meta: declared }, undefined),
  "a clone's meta": () => planClone(cib, { id: "c", content: "b", meta: declared }, undefined),
  "an alert's meta": () =>
    planAlert(cib, { id: "n", path: "/bin/true", options: {}, meta: declared, recipients: [] }, undefined, false),
};

for (const [subject, plan] of Object.entries(conflicts))
  test(`a conflict of ${subject} hides the secrets, and shows the other values`, () => {
    const text = refusalBy(plan)();
    assert.doesNotMatch(text, /canary/);
    assert.match(text, /api_token differs[^]*hook differs[^]*site is north, but the program declares south/);
  });

test("a conflict hides both values of a name whose value only the program marks as secret", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create it ocf:pacemaker:Dummy meta site=canary-old rack=north");
  const inputs = {
    connection,
    resourceId: "it",
    agent: "ocf:pacemaker:Dummy",
    meta: { site: "canary-new", rack: "south" },
  };
  const marked = { ...inputs, meta: { ...inputs.meta, site: wrapSecret("canary-new") } };
  const urn = "urn:pulumi:test::infra::pacemaker:index:Primitive::it";
  const texts = [
    (await primitive.check({}, { ...inputs, __resource: { secretPaths: [["meta", "site"]] } })).failures[0]!.reason,
    await primitive.create(inputs).then(JSON.stringify, String),
    (await provider.check!(urn, {}, marked)).failures![0]!.reason,
    await provider.create!(urn, marked).then(JSON.stringify, String),
  ];
  for (const text of texts) {
    assert.doesNotMatch(text, /canary/);
    assert.match(text, /its site [^]*its rack is north/);
  }
});
