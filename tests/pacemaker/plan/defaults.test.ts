import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { sameRuleText, formatRule } from "../../../provider/src/pacemaker/model/ruleLanguage";
import { parseXml } from "../../../provider/src/pacemaker/model/xml";
import {
  originalDefaultValues,
  planDefaults,
  planDefaultsDeletion,
  type DeclaredDefaults,
  type PreviousDefaults,
} from "../../../provider/src/pacemaker/plan/defaults";
import { cibWith } from "../model/fixtures";

const rule = `<rule id="r" boolean-op="and" score="INFINITY"><rsc_expression id="x" class="ocf" provider="heartbeat" type="IPaddr2"/></rule>`;
const cib = parseCib(
  cibWith(`<primitive id="taken" class="ocf" provider="p" type="t"/>`).replace(
    "</configuration>",
    `<rsc_defaults><meta_attributes id="ours" score="5">${rule}<nvpair id="n1" name="priority" value="1"/><nvpair id="n2" name="theirs" value="2"/></meta_attributes></rsc_defaults></configuration>`,
  ),
);

const declared: DeclaredDefaults = {
  of: "resources",
  id: "ours",
  values: { priority: "1" },
  rule: "resource ocf:heartbeat:IPaddr2",
  score: "5",
};
const plan = (given: Partial<DeclaredDefaults>, previous?: PreviousDefaults, adopts = false) =>
  planDefaults(cib, { ...declared, ...given }, previous, adopts).map((command) => command.join(" "));

describe("a set of defaults", () => {
  test("is created if it does not exist", () => {
    assert.deepEqual(plan({ id: "new", of: "operations" }), [
      "resource op defaults set create id=new score=5 meta priority=1 rule resource ocf:heartbeat:IPaddr2",
    ]);
  });

  test("is adopted if it matches, and otherwise refused with each difference", () => {
    assert.deepEqual(plan({}), []);
    assert.deepEqual(plan({ score: undefined }), []);
    assert.throws(() => plan({ values: { priority: "2" }, rule: undefined, score: "6" }), {
      kind: "conflict",
      message:
        `ours exists in the cluster and differs from what is declared:\n- its priority is 1, but the program declares 2\n` +
        `- its rule is resource ocf:heartbeat:IPaddr2, but the program declares none\n- its score is 5, but the program declares 6\n` +
        `Declare what the cluster has, choose another resourceId, or set adopt to "update" to adopt and change it. Nothing was changed.`,
    });
    assert.throws(
      () => plan({ id: "taken" }),
      /taken: the cluster's configuration already uses this id for a <primitive>/,
    );
  });

  test("is updated in place, and recreated only for a new rule, keeping other people's values and its score", () => {
    assert.deepEqual(plan({ values: { critical: "no" }, score: "6" }, declared), [
      "resource defaults set update ours meta critical=no priority=",
      `cibadmin --modify --scope rsc_defaults --xml-text <meta_attributes id="ours" score="6"/>`,
    ]);
    assert.deepEqual(plan({ rule: "resource ::Dummy", score: undefined }, { ...declared, score: undefined }), [
      "resource defaults set delete ours",
      "resource defaults set create id=ours score=5 meta priority=1 theirs=2 rule resource ::Dummy",
    ]);
  });

  test("is deleted with its declared values, and is kept if it contains other people's values", () => {
    assert.deepEqual(planDefaultsDeletion(cib, declared), {
      commands: [["resource", "defaults", "set", "update", "ours", "meta", "priority="]],
      kept: ["theirs"],
    });
    // What is set no more needs no word.
    assert.deepEqual(planDefaultsDeletion(cib, { ...declared, values: { critical: "no" } }), {
      commands: [],
      kept: ["priority", "theirs"],
    });
    assert.deepEqual(planDefaultsDeletion(cib, { ...declared, values: { priority: "1", theirs: "2" } }), {
      commands: [["resource", "defaults", "set", "delete", "ours"]],
      kept: [],
    });
    assert.deepEqual(planDefaultsDeletion(cib, { ...declared, id: "none" }), { commands: [], kept: [] });
  });

  test("restores the previous values, except those that someone has changed since", () => {
    const before = { priority: "0" };
    assert.deepEqual(plan({ values: {} }, { ...declared, before }), [
      "resource defaults set update ours meta priority=0",
    ]);
    assert.deepEqual(planDefaultsDeletion(cib, { ...declared, before }), {
      commands: [["resource", "defaults", "set", "update", "ours", "meta", "priority=0"]],
      kept: ["priority", "theirs"],
    });
    const changed = { ...declared, values: { priority: "5" } };
    assert.deepEqual(planDefaultsDeletion(cib, changed), { commands: [], kept: ["priority", "theirs"] });
    assert.deepEqual(plan({ values: {} }, changed), []);
    assert.deepEqual(originalDefaultValues(cib, declared, undefined), { priority: "1" });
    const known = { ...declared, before };
    assert.deepEqual(originalDefaultValues(cib, declared, known), before);
  });

  test("matches the rule that pcs generated from the declaration", () => {
    const spelling = { rule: "RESOURCE ocf:heartbeat:IPaddr2" };
    const before = { ...declared, ...spelling };
    assert.deepEqual(plan(spelling, { ...before, spelledRule: declared.rule }), []);
    assert.equal(plan(spelling, { ...before, spelledRule: "resource ::Dummy" }).length, 2);
  });
});

test("a rule is formatted as pcs formats it", () => {
  const text = formatRule(
    parseXml(
      `<rule id="a" boolean-op="or"><op_expression id="b" name="monitor" interval="10s"/>` +
        `<rule id="c"><expression id="d" attribute="#uname" operation="eq" value="a b" type="string"/>` +
        `<expression id="e" attribute="rack" operation="defined"/></rule>` +
        `<date_expression id="f" operation="in_range" start="2026-01-01 12:00:00 +01:00"><duration id="g" months="1" hours="2"/></date_expression>` +
        `<date_expression id="h" operation="date_spec"><date_spec id="i" weekdays="1-5" hours="8-17"/></date_expression>` +
        `<date_expression id="j" operation="gt" start="2026-01-01"/></rule>`,
    ),
  );
  assert.equal(
    text,
    `op monitor interval=10s or (#uname eq string "a b" and defined rack) or ` +
      `date in_range 2026-01-01T12:00:00+01:00 to duration hours=2 months=1 or date-spec hours=8-17 weekdays=1-5 or date gt 2026-01-01`,
  );
  assert.ok(sameRuleText("( op  monitor AND defined x )", "(op monitor and defined x)"));
  assert.ok(!sameRuleText("op monitor", undefined));
});
