import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { adoptCib } from "../../../provider/src/cli/adopt";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { parseAgentActions } from "../../../provider/src/pacemaker/model/metadata";
import { parseXml, renderXml } from "../../../provider/src/pacemaker/model/xml";

const read = (name: string) => readFileSync(join(__dirname, "fixtures", name), "utf8");

const agents = new Map(
  parseXml(read("whole/agents.xml")).children.map((one) => [one.attributes.name!, parseAgentActions(renderXml(one))]),
);

const cib = read("promotable/cib.xml");

function inputsOf(id: string, text = cib) {
  const { sections, undeclared } = adoptCib(parseCib(text), agents);
  assert.deepEqual(undeclared, []);
  const found = sections.flatMap(({ declarations }) => declarations).find((one) => one.id === id)!;
  assert.deepEqual(found.left, []);
  return found.inputs;
}

test("adopt declares the monitor of each role", () => {
  assert.deepEqual(inputsOf("db", cib.replace(`role="Promoted"`, `role="Master"`)).operations, {
    monitor: [
      { role: "Promoted", interval: "15s", timeout: "10s" },
      { role: "Unpromoted", interval: "16s", timeout: "10s" },
    ],
    promote: { timeout: "120s", "on-fail": "demote" },
  });
});

test("adopt declares a monitor with the agent's default values only if the resource's monitors differ from the agent's defaults", () => {
  const advised = { role: "Promoted", interval: "10s", timeout: "20s" };
  assert.deepEqual(inputsOf("tuned").operations, {
    monitor: [advised, { role: "Unpromoted", interval: "31s", timeout: "20s" }],
  });
  const alone = cib.replace(/<op id="tuned-monitor-interval-31s".*/, "");
  assert.deepEqual(inputsOf("tuned", alone).operations, { monitor: advised });
  assert.equal(inputsOf("tuned", cib.replace(`interval="31s"`, `interval="11s"`)).operations, undefined);
});

test("adopt declares a rule with a score attribute", () => {
  assert.deepEqual(inputsOf("primary-site"), {
    resource: "db-clone",
    role: "Promoted",
    rule: "defined site-weight",
    scoreAttribute: "site-weight",
  });
});

test("adopt declares an address's monitor timeout of 20 s if the cluster has another default", () => {
  const address =
    `<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">` +
    `<instance_attributes id="i"><nvpair id="n" name="ip" value="192.0.2.60"/></instance_attributes>` +
    `<operations><op id="m" name="monitor" interval="10s" timeout="20s"/></operations></primitive>`;
  const defaults = `<op_defaults><meta_attributes id="d"><nvpair id="t" name="timeout" value="240s"/></meta_attributes></op_defaults>`;
  const text = cib.replace("<resources>", `$&${address}`);
  assert.equal(inputsOf("vip", text).timeouts, undefined);
  assert.deepEqual(inputsOf("vip", text.replace("</constraints>", `$&${defaults}`)).timeouts, { monitor: "20s" });
});
