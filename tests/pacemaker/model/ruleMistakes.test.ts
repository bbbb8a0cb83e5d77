import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { parseRule, formatRule } from "../../../provider/src/pacemaker/model/ruleLanguage";
import { validateRuleValues } from "../../../provider/src/pacemaker/model/ruleMistakes";
import { invalidRules, misreadDates, validRules } from "./ruleCases";

describe("validateRuleValues", () => {
  for (const rule of validRules) test(`accepts ${rule}`, () => assert.deepEqual(validateRuleValues(rule), []));

  for (const [rule, mistake] of Object.entries(invalidRules))
    test(`refuses ${rule}`, () => assert.deepEqual(validateRuleValues(rule), [mistake]));

  for (const date of misreadDates)
    test(`refuses the date ${date}, which Pacemaker does not read as pcs does`, () =>
      assert.match(validateRuleValues(`date gt ${date}`).join(), /is not an ISO 8601 date/));
});

test("keywords are written to the CIB in lower case, and names and values as they are", () => {
  assert.equal(
    formatRule(parseRule("Rack EQ STRING A AND (NOT_DEFINED X Or State eq OR) AND DATE GT 2027-01-01")),
    "Rack eq string A and (not_defined X or State eq OR) and date gt 2027-01-01",
  );
});

test("a rule may be nested 64 deep, and no deeper", () => {
  const nested = (depth: number) =>
    Array.from({ length: depth }, (_, at) => `defined a ${at % 2 ? "or" : "and"} (`).join("") +
    `defined b or defined c${")".repeat(depth)}`;
  assert.deepEqual(validateRuleValues(nested(64)), []);
  for (const depth of [65, 5000])
    assert.throws(() => parseRule(nested(depth)), { message: "has parentheses nested more than 64 deep" });
});
