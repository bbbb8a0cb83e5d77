import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { planClusterProperties } from "../../../provider/src/pacemaker/plan/clusterProperties";
import type { OwnedValues } from "../../../provider/src/pacemaker/plan/values";
import { cibWith } from "../model/fixtures";

const cibOf = (sets: string) =>
  parseCib(
    cibWith("").replace(/<crm_config\s*\/>|<crm_config>[\s\S]*<\/crm_config>/, `<crm_config>${sets}</crm_config>`),
  );

const pair = (id: string, name: string, value: string) => `<nvpair id="${id}" name="${name}" value="${value}"/>`;

const plain = cibOf(
  `<cluster_property_set id="cib-bootstrap-options">${pair("a", "batch-limit", "3")}${pair("b", "stonith-enabled", "false")}</cluster_property_set>`,
);

const declare = (values: Record<string, string>, adopts = false) => ({ what: "ours", values, adopts });

const plan = (...given: Parameters<typeof planClusterProperties>) => {
  const { commands, before, left } = planClusterProperties(...given);
  return { commands: commands.map((command) => command.join(" ")), before, left };
};

describe("cluster properties", () => {
  test("are set if missing, and the previous values are recorded", () => {
    assert.deepEqual(plan(plain, declare({ "no-quorum-policy": "freeze", "stonith-enabled": "no" })), {
      commands: ["property set no-quorum-policy=freeze"],
      before: { "stonith-enabled": "false" },
      left: [],
    });
  });

  test("are refused if someone else has set different values", () => {
    assert.throws(() => plan(plain, declare({ "batch-limit": "9" })), {
      kind: "conflict",
      message:
        `ours: the cluster's values differ from what is declared:\n- batch-limit is 3, but the program declares 9\n` +
        `Change the program to the values that the cluster has, or set adopt to "update" to change the cluster; deleting the resource then restores ` +
        `the old values. Nothing was changed.`,
    });
    assert.deepEqual(plan(plain, declare({ "batch-limit": "9" }, true)), {
      commands: ["property set batch-limit=9"],
      before: { "batch-limit": "3" },
      left: [],
    });
  });

  const owned: OwnedValues = {
    values: { "batch-limit": "3", "stonith-enabled": "true" },
    before: { "batch-limit": "7" },
  };

  test("are restored when removed, unless others have since changed or declared them", () => {
    assert.deepEqual(plan(plain, declare({}), owned), {
      commands: ["property set batch-limit=7"],
      before: {},
      left: ["stonith-enabled"],
    });
    assert.deepEqual(plan(plain, declare({}), owned, new Set(["batch-limit"])).commands, []);
    assert.deepEqual(plan(plain, declare({}), { values: { "batch-limit": "3" }, before: {} }).commands, [
      "property set batch-limit=",
    ]);
  });

  test("are set again after someone else changes them, and keep their recorded previous values", () => {
    assert.deepEqual(plan(plain, declare({ "batch-limit": "5" }), owned), {
      commands: ["property set batch-limit=5"],
      before: { "batch-limit": "7" },
      left: ["stonith-enabled"],
    });
  });

  test("are read from and written to the first of several sets", () => {
    const several = cibOf(
      `<cluster_property_set id="theirs" score="100">${pair("c", "batch-limit", "9")}</cluster_property_set>` +
        `<cluster_property_set id="cib-bootstrap-options">${pair("a", "batch-limit", "3")}</cluster_property_set>`,
    );
    assert.deepEqual(
      plan(several, declare({ "batch-limit": "4", "enable-acl": "true" }), {
        values: { "batch-limit": "3" },
        before: {},
      }).commands,
      [
        `cibadmin --modify --scope crm_config --xml-text <cluster_property_set id="cib-bootstrap-options">` +
          `<nvpair id="a" name="batch-limit" value="4"/>` +
          `<nvpair id="cib-bootstrap-options-enable-acl" name="enable-acl" value="true"/></cluster_property_set>`,
      ],
    );
    assert.deepEqual(plan(several, declare({}), { values: { "batch-limit": "3" }, before: {} }).commands, [
      `cibadmin --delete-all --force --xpath //cluster_property_set[@id="cib-bootstrap-options"]/nvpair[@name="batch-limit"]`,
    ]);
  });

  test("are written as XML if the value is a duration that pcs refuses", () => {
    for (const value of ["50ms", "PT2S", "2 s", "2seconds"])
      assert.deepEqual(plan(plain, declare({ "transition-delay": value, "dc-deadtime": "1min" })).commands, [
        "property set dc-deadtime=1min",
        `cibadmin --modify --scope crm_config --xml-text <cluster_property_set id="cib-bootstrap-options">` +
          `<nvpair id="cib-bootstrap-options-transition-delay" name="transition-delay" value="${value}"/>` +
          `</cluster_property_set>`,
      ]);
  });

  test("are left to pcs if the value is no duration, or is the watchdog timeout", () => {
    for (const [name, value] of [
      ["transition-delay", "soon"],
      ["placement-strategy", "50ms"],
      ["stonith-watchdog-timeout", "9000ms"],
      ["fencing-watchdog-timeout", "9000ms"],
    ] as const)
      assert.deepEqual(plan(plain, declare({ [name]: value })).commands, [`property set ${name}=${value}`]);
  });

  test("are refused if they are set under a rule or the first set is missing", () => {
    const ruled = `<cluster_property_set id="night"><rule id="r"><date_expression id="d" operation="lt" end="2026-01-01"/></rule>${pair("e", "maintenance-mode", "true")}</cluster_property_set>`;
    assert.throws(
      () => plan(cibOf(ruled), declare({ "maintenance-mode": "false" })),
      /maintenance-mode is also set under a rule, in the set night, and one value would override the other/,
    );
    assert.throws(
      () => plan(cibOf(ruled), declare({ "batch-limit": "1" })),
      /are in several sets \(night\), and there is no cib-bootstrap-options without a rule/,
    );
  });
});
