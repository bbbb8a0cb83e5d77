/** Tests that the cluster properties that Pacemaker 3.0.2 renamed are recognized by both names. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { adoptCib } from "../../provider/src/cli/adopt";
import { explainNotStarted } from "../../provider/src/inspect/diagnosis/explain";
import { lintRules } from "../../provider/src/inspect/lint";
import { parseCib } from "../../provider/src/pacemaker/model/cib";
import { parsePlacement } from "../../provider/src/pacemaker/model/placement";
import { parseStatus } from "../../provider/src/pacemaker/model/status";
import { planClusterProperties } from "../../provider/src/pacemaker/plan/clusterProperties";
import { clusterProperties } from "../support/provider";
import { device, evidence } from "../inspect/lint/given";
import { cibWith } from "../pacemaker/model/fixtures";

const stderr = captureStderr();

type Values = Record<string, string>;

/** A CIB with these properties. The default is the feature set of Pacemaker 3.0.2. */
function cibOf(values: Values, featureSet = "3.20.5") {
  const pairs = Object.entries(values).map(
    ([name, value]) => `<nvpair id="p-${name}" name="${name}" value="${value}"/>`,
  );
  return parseCib(
    cibWith("")
      .replace(/crm_feature_set="[^"]*"/, `crm_feature_set="${featureSet}"`)
      .replace(
        /<crm_config>[^]*<\/crm_config>/,
        `<crm_config><cluster_property_set id="cib-bootstrap-options">${pairs.join("")}</cluster_property_set></crm_config>`,
      ),
  );
}

const both = { "stonith-enabled": "true", "fencing-enabled": "false" };

test("if both names of a property are set, the new name takes precedence from Pacemaker 3.0.2 on", () => {
  for (const [featureSet, expected] of [
    ["3.16.2", { "stonith-enabled": "true" }],
    ["3.20.1", { "stonith-enabled": "true" }],
    ["3.20.5", { "fencing-enabled": "false" }],
    ["3.20.10", { "fencing-enabled": "false" }],
  ] as const)
    assert.deepEqual(parsePlacement(cibOf(both, featureSet).text).properties, expected);
});

describe("lint", () => {
  const remarks = (rule: string, values: Values, resources: string) =>
    lintRules[rule]!({
      ...evidence({ resources }),
      placement: { ...evidence({ resources }).placement, properties: values },
    });

  test("reports fencing-enabled=false, and uses that name in the suggested command", () => {
    const [found] = remarks("no-fencing", { "fencing-enabled": "false" }, device());
    assert.match(found!.why, /\(fencing-enabled=false\)/);
    assert.equal(found!.command, "pcs property set fencing-enabled=true");
  });

  test("reports no unfenced node while fencing is off", () => {
    const forOne = device({ pcmk_host_list: "node-01" });
    assert.equal(remarks("unfenced-node", {}, forOne).length, 2);
    assert.deepEqual(remarks("unfenced-node", { "fencing-enabled": "false" }, forOne), []);
  });

  test("counts a watchdog with fencing-watchdog-timeout as fencing", () => {
    const watchdog = { "have-watchdog": "true" };
    assert.equal(remarks("no-fencing", watchdog, "").length, 1);
    assert.deepEqual(remarks("no-fencing", { ...watchdog, "fencing-watchdog-timeout": "10s" }, ""), []);
  });
});

test("the status parser and the explanation of a stopped resource recognize fencing-enabled", () => {
  const status = parseStatus(
    `<pacemaker-result><summary><cluster_options fencing-enabled="true"/></summary></pacemaker-result>`,
  );
  assert.equal(status.fencing, true);
  assert.match(
    explainNotStarted(status, cibOf({ "fencing-enabled": "true" }), []),
    /- fencing-enabled is true and there is no fencing device/,
  );
});

test("adopt declares the property name that takes precedence, and reports the overridden one", () => {
  const found = adoptCib(cibOf(both), new Map())
    .sections.flatMap(({ declarations }) => declarations)
    .find(({ id }) => id === "properties");
  assert.deepEqual(found?.inputs, { properties: { "fencing-enabled": false } });
  assert.deepEqual(found.left, ["stonith-enabled, which fencing-enabled overrides"]);
});

describe("ClusterProperties", () => {
  /** A cluster whose Pacemaker lists no properties, so that every name passes. */
  function connect() {
    const { cluster, connection } = newCluster();
    for (const node of cluster.nodes)
      node.answer = (argv) =>
        argv.join(" ").includes("--list-options") ? { code: 0, stdout: "", stderr: "" } : undefined;
    return connection;
  }

  test("warns of fencing-enabled=false", async () => {
    const connection = connect();
    const properties = { "fencing-enabled": false };
    await clusterProperties.check({}, { connection, resourceId: "one", properties });
    assert.match(stderr.text, /with fencing-enabled=false, a node that hangs is not fenced/);
  });

  test("refuses a property that another resource declares under its other name", async () => {
    const connection = connect();
    const check = (resourceId: string, name: string) =>
      clusterProperties.check({}, { connection, resourceId, properties: { [name]: true } });
    assert.deepEqual((await check("one", "stonith-enabled")).failures, []);
    const { failures } = await check("other", "fencing-enabled");
    assert.match(
      failures![0]!.reason,
      /the property stonith-enabled \(also called fencing-enabled\) is declared by one too/,
    );
  });

  const plan = (found: Values, values: Values, adopts = false, owned?: Values) =>
    planClusterProperties(
      cibOf(found),
      { what: "ours", values, adopts },
      owned && { values: owned, before: {} },
    ).commands.map((command) => command.join(" "));

  test("refuses an old name that the new one would override", () => {
    assert.throws(() => plan({ "fencing-enabled": "false" }, { "stonith-enabled": "true" }, true), {
      message:
        `ours: stonith-enabled=true would have no effect, because fencing-enabled=false overrides it. Both are names of one ` +
        `property. Declare only fencing-enabled, or run "pcs property unset fencing-enabled". Nothing was changed.`,
    });
  });

  test("overrides an existing value under the old name only with adopt", () => {
    const [found, values] = [{ "stonith-enabled": "false" }, { "fencing-enabled": "true" }];
    assert.throws(() => plan(found, values), {
      message:
        `ours: fencing-enabled=true would override stonith-enabled=false, which the cluster has. Both are names of one ` +
        `property. Change the program to that value, or set adopt to "update" to change the cluster. Nothing was changed.`,
    });
    assert.deepEqual(plan(found, values, true), ["property set fencing-enabled=true"]);
  });

  test("switches between a property's two names with one pcs command", () => {
    const [old, current] = [{ "stonith-enabled": "false" }, { "fencing-enabled": "true" }];
    assert.deepEqual(plan(old, current, false, old), ["property set fencing-enabled=true stonith-enabled="]);
    assert.deepEqual(plan(current, old, false, current), ["property set stonith-enabled=false fencing-enabled="]);
  });
});
