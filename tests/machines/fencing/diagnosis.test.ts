import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { diagnoseFencing } from "../../../provider/src/inspect/diagnosis/fencing";
import { parseSimulatedStatus } from "../../../provider/src/pacemaker/model/simulation";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import { bans, device, evidence, levels, primitive, type Given } from "../../inspect/lint/given";

/** @param more further elements of crm_mon's output */
function remarks(given: Given, more = "", unclean = "") {
  const { cib, placement, now } = evidence(given);
  const nodes = `<nodes>${cib.nodes.map((name) => `<node name="${name}" online="${name !== unclean}" unclean="${name === unclean}"/>`).join("")}</nodes>`;
  const options = `<cluster_options stonith-enabled="${placement.properties["stonith-enabled"]}"/>`;
  const status = parseStatus(
    `<pacemaker-result><summary><current_dc present="true" name="node-01" with_quorum="true"/>${options}</summary>${nodes}${more}</pacemaker-result>`,
  );
  const simulated = parseSimulatedStatus(
    `<pacemaker-result><cluster_status>${nodes}</cluster_status><actions/></pacemaker-result>`,
  );
  const found = diagnoseFencing({ from: "node-01", cib, status, history: [], evidence: { placement, simulated, now } });
  return found.map(({ text }) => text).join("\n");
}

const two = device({ pcmk_host_list: "node-01 node-02" });
const bmc = (values = {}) =>
  primitive("bmc", "stonith:fence_ipmilan", { options: { pcmk_host_list: "node-03" }, values });
const failure = '<failures><failure op_key="bmc_start_0" task="start" node="node-01"/></failures>';
const watchdog = { "have-watchdog": "true", "stonith-watchdog-timeout": "30s" };
const history = (...results: string[]) =>
  `<fence_history>${results.map((status, index) => `<fence_event action="reboot" target="node-03" status="${status}" completed="2026-06-01 00:00:${10 + index}Z"/>`).join("")}</fence_history>`;

test("a node that no device names is reported, unless it has a watchdog or fencing is off", () => {
  assert.match(remarks({ resources: two }), /^node-03 could not be fenced now, because no fencing device names it.*$/);
  assert.equal(remarks({ resources: two, properties: watchdog }), "");
  assert.equal(remarks({ resources: two, properties: { "stonith-enabled": "false" } }), "");
});

test("a failed device counts until it runs again, and only if the node has no other", () => {
  const resources = two + bmc();
  assert.equal(remarks({ resources }, failure), "node-03 could not be fenced now, because bmc has failed");
  assert.match(remarks({ resources, properties: watchdog }, failure), /^node-03 could be fenced only by its watchdog/);
  assert.equal(remarks({ resources }, `${failure}<resources><resource id="bmc" role="Started"/></resources>`), "");
  assert.equal(remarks({ resources: device() + bmc() }, failure), "");
});

test("a disabled device and an unknown plug are reported", () => {
  assert.match(remarks({ resources: two + bmc({ "target-role": "Stopped" }) }), /^node-03 .* bmc is disabled$/);
  assert.match(remarks({ attributes: { "node-02": { "pulumi-unfenced-power": "true" } } }), /^node-02 could not .*$/);
});

test("a fencing level needs all its devices", () => {
  const withLevels = (...lists: string[]) => {
    const xml = lists.map(
      (devices, index) =>
        `<fencing-level id="l${index}" index="${index + 1}" target-pattern="3$" devices="${devices}"/>`,
    );
    return remarks(
      { resources: device() + bmc(), more: `<fencing-topology>${xml.join("")}</fencing-topology>` },
      failure,
    );
  };
  assert.match(withLevels("power,bmc"), /^node-03 .* bmc has failed$/);
  assert.equal(withLevels("bmc", "power"), "");
});

test("a device counts only if another node that is online may run it", () => {
  const banned = (...nodes: string[]) => ({ resources: two + bmc(), constraints: bans("bmc", ...nodes) });
  assert.equal(
    remarks(banned("node-01", "node-02")),
    "node-03 could not be fenced now, because no other node may run bmc",
  );
  assert.match(
    remarks({ ...banned("node-01", "node-02"), properties: watchdog }),
    /^node-03 could be fenced only by its watchdog/,
  );
  assert.equal(remarks(banned("node-01", "node-03")), "");
  assert.match(remarks(banned("node-01"), "", "node-02"), /^node-03 .* no other node that may run bmc is online$/m);
});

test("the watchdog counts only in the last level, and only if the cluster has one", () => {
  const withLevels = (properties: Record<string, string>, ...lists: string[]) =>
    remarks({ resources: two + bmc(), properties, more: levels(...lists) }, failure);
  assert.equal(withLevels(watchdog, "watchdog"), "");
  assert.match(
    withLevels(watchdog, "bmc", "watchdog"),
    /^node-03 could be fenced only by its watchdog now, because bmc has failed$/,
  );
  assert.match(
    withLevels(watchdog, "watchdog", "bmc"),
    /^node-03 could not be fenced now, because Pacemaker skips the watchdog/,
  );
  assert.match(
    withLevels({}, "watchdog"),
    /^node-03 could not be fenced now, because the device watchdog does not work for it$/,
  );
});

test("a device that misuses the watchdog's agent fences no node", () => {
  const resources = two + primitive("wd", "stonith:fence_watchdog");
  assert.match(
    remarks({ resources }),
    /^node-03 could not be fenced now, because Pacemaker does not accept the device wd$/,
  );
});

test("a failed fencing counts until one succeeds", () => {
  assert.equal(remarks({}, history("success", "failed")), "the last attempt to fence node-03 has failed");
  assert.equal(remarks({}, history("failed", "success")), "");
});

test("Pacemaker has given up only after the last attempt", () => {
  const after = (count: number, ...more: string[]) =>
    remarks({}, history(...Array<string>(count).fill("failed"), ...more), "node-03");
  assert.match(
    after(10),
    /^node-03 has to be fenced first.*\nPacemaker gave up fencing node-03 after 10 failed attempts$/,
  );
  assert.match(after(9), /still tries/);
  assert.match(after(10, "pending"), /still tries/);
});

interface UnfencedCase {
  readonly name: string;
  readonly resources: string;
  readonly properties?: Record<string, string>;
  readonly constraints?: readonly string[];
  readonly levels?: readonly string[];
  readonly unfenced: readonly string[];
}

// tests/node/test_alerts.py gives the same cases to the health check. In each, node-01 has the attribute rack=a.
const cases = JSON.parse(readFileSync(join(__dirname, "fixtures/unfenced.json"), "utf8")) as UnfencedCase[];

for (const { name, resources, properties = {}, constraints = [], levels = [], unfenced } of cases)
  test(`the nodes that cannot be fenced: ${name}`, () => {
    const text = remarks({
      resources,
      properties,
      constraints: constraints.join(""),
      more: `<fencing-topology>${levels.join("")}</fencing-topology>`,
      attributes: { "node-01": { rack: "a" } },
    });
    assert.deepEqual([...new Set(text.match(/^\S+(?= could not be fenced)/gm))], unfenced);
  });

test("an address that does not wait is told to wait for a node that has been missing since the start", () => {
  const given = {
    resources:
      device() +
      primitive("ip", "ocf:heartbeat:IPaddr2", { values: { requires: "quorum" } }) +
      primitive("db", "systemd:db"),
    marks: `<nvpair id="pulumi-no-wait-ip" name="load-threshold" value="10000%"/>`,
  };
  assert.match(
    remarks(given, "", "node-03"),
    /^node-03 has been missing since the cluster started, .* ip start before its fencing. That fencing is kept for db$/m,
  );
  assert.doesNotMatch(remarks({ ...given, marks: "" }, "", "node-03"), /has been missing/);
  const running = '<resources><resource id="ip" role="Started" active="true"/></resources>';
  assert.doesNotMatch(remarks(given, running, "node-03"), /has been missing/);
});
