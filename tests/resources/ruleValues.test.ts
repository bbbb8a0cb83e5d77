import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import test from "node:test";
import { PacemakerError } from "../../provider/src/common/errors";
import { locationConstraint, resourceDefaults } from "../support/provider";

const stderr = captureStderr();

const night = { resourceId: "night", resource: "job", rule: "date-spec hours=22-6", score: "-INFINITY" };

const mistake =
  "- hours=22-6 must go from the lower number to the higher one: to wrap around, write " +
  "(date-spec hours=22-23 or date-spec hours=0-6)";
const refusal = `[validation] night: the rule "date-spec hours=22-6" is not valid:\n${mistake}\nCorrect "rule". Nothing was changed.`;
const warning = `warning: night: the rule "date-spec hours=22-6" stays in the cluster, but it is not valid and may not apply when you expect it to:\n${mistake}\n`;

function setUp(hasRule = false) {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create job ocf:pacemaker:Dummy");
  if (hasRule)
    cluster.constraints =
      `<rsc_location id="night" rsc="job"><rule id="r" score="-INFINITY"><date_expression id="e" operation="date_spec">` +
      `<date_spec id="s" hours="22-6"/></date_expression></rule></rsc_location>`;
  return { cluster, inputs: { connection, ...night } };
}

const reasons = async (olds: object, news: object) =>
  (await locationConstraint.check({ ...olds }, { ...news })).failures.map(({ reason }) => reason);

test("a new rule with an invalid value is refused", async () => {
  assert.deepEqual(await reasons({}, setUp().inputs), [refusal]);
});

test("a new rule with an invalid value is refused even if no node is reachable", async () => {
  const { cluster, inputs } = setUp();
  for (const node of cluster.nodes) node.openFails = new PacemakerError("connect", "nobody is there");
  assert.deepEqual(await reasons({}, inputs), [refusal]);
});

test("a change from one invalid rule to another is refused", async () => {
  const { inputs } = setUp();
  assert.deepEqual(await reasons({ ...inputs, rule: "date-spec hours=23-6" }, inputs), [refusal]);
});

test("an invalid rule in the state gets a warning, and no node is contacted", async () => {
  const { cluster, inputs } = setUp(true);
  assert.deepEqual(await reasons(inputs, inputs), []);
  assert.equal(stderr.text, warning);
  assert.deepEqual(cluster.log, []);
});

test("a constraint with an invalid rule accepts a change of its score, and a corrected rule", async () => {
  const { inputs } = setUp(true);
  assert.deepEqual(await reasons(inputs, { ...inputs, score: "-5" }), []);
  assert.deepEqual(await reasons(inputs, { ...inputs, rule: "date-spec hours=22-23 OR date-spec hours=0-6" }), []);
});

test("an invalid rule in the CIB is adopted with a warning", async () => {
  assert.deepEqual(await reasons({}, setUp(true).inputs), []);
  assert.ok(stderr.text.includes(warning), stderr.text);
});

test("a rule nested 5,000 deep is refused with an error that states the nesting limit", async () => {
  const { inputs } = setUp();
  const rule = `${"(".repeat(5000)}defined a${")".repeat(5000)}`;
  assert.deepEqual(await reasons({}, { ...inputs, rule }), [
    `[validation] rule "${"(".repeat(200)}…" has parentheses nested more than 64 deep`,
  ]);
  const { failures } = await resourceDefaults.check(
    {},
    { connection: inputs.connection, resourceId: "deep", values: { priority: 1 }, rule },
  );
  assert.deepEqual(
    failures.map(({ reason }) => reason),
    ["[validation] rule has parentheses nested more than 64 deep"],
  );
});
