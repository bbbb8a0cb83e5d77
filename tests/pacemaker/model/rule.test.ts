import test from "node:test";
import assert from "node:assert/strict";
import { evaluateRule } from "../../../provider/src/pacemaker/model/rule";
import { formatRule } from "../../../provider/src/pacemaker/model/ruleLanguage";
import type { NodeFacts } from "../../../provider/src/pacemaker/model/placement";
import { parseXml } from "../../../provider/src/pacemaker/model/xml";

const node: NodeFacts = {
  name: "node-01",
  id: "1",
  kind: "cluster",
  attributes: new Map([["ping", { value: "100", isTransient: true }]]),
  utilization: {},
};
const now = Date.parse("2026-06-01T12:00:00Z");
const expression = (attribute: string, operation: string, value = "") =>
  `<expression attribute="${attribute}" operation="${operation}" value="${value}"/>`;

for (const [inner, verdict, text] of [
  [expression("#kind", "eq", "Cluster"), true, "#kind eq Cluster"],
  [expression("#uname", "ne", "node-01"), false, "#uname ne node-01"],
  [expression("ping", "lt", "20"), false, "ping lt 20"],
  [expression("ping", "gte", "100"), true, "ping gte 100"],
  [expression("rack", "ne", "r1"), true, "rack ne r1"],
  [expression("rack", "lt", "1"), false, "rack lt 1"],
  [expression("rack", "not_defined"), true, "not_defined rack"],
  [expression("#is_dc", "eq", "true"), undefined, "#is_dc eq true"],
  [`<date_expression operation="lt" end="2026-01-01 00:00:00 +01:00"/>`, false, "date lt 2026-01-01T00:00:00+01:00"],
  [
    `<date_expression operation="in_range" start="2026-01-01" end="2027-01-01"/>`,
    true,
    "date in_range 2026-01-01 to 2027-01-01",
  ],
  [
    `<date_expression operation="date_spec"><date_spec hours="9-16"/></date_expression>`,
    undefined,
    "date-spec hours=9-16",
  ],
] as const)
  test(`evaluates and formats the rule "${text}"`, () => {
    const rule = parseXml(`<rule>${inner}</rule>`);
    assert.equal(evaluateRule(rule, { node, now }), verdict);
    assert.equal(formatRule(rule), text);
  });

test("a date without a time zone gives an unknown result if the node's time zone could change the result", () => {
  const verdict = (end: string, at: string) =>
    evaluateRule(parseXml(`<rule><date_expression operation="lt" end="${end}"/></rule>`), {
      node,
      now: Date.parse(at),
    });
  const soon = "2026-12-19T23:30:00Z";
  assert.equal(verdict("2026-12-19T23:00:00", soon), undefined);
  assert.equal(verdict("2026-12-19 23:00:00Z", soon), false);
  assert.equal(verdict("2026-12-19T23:00:00", "2026-12-25T00:00:00Z"), false);
});

test("an and/or rule with an unknown expression is unknown only if the other expression does not decide it", () => {
  const isDc = expression("#is_dc", "eq", "true");
  const [yes, no] = [expression("#uname", "defined"), expression("#uname", "not_defined")];
  for (const [operator, inner, verdict] of [
    ["and", isDc + no, false],
    ["and", isDc + yes, undefined],
    ["or", isDc + yes, true],
    ["or", isDc + no, undefined],
  ] as const)
    assert.equal(evaluateRule(parseXml(`<rule boolean-op="${operator}">${inner}</rule>`), { node, now }), verdict);
});
