import "./fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import { parseCib } from "../../provider/src/pacemaker/model/cib";
import { planConstraint } from "../../provider/src/pacemaker/plan/constraint";
import { declaredConstraint } from "../../provider/src/resources/constraints/inputs";
import { schemaFailures } from "../../provider/src/engine/lifecycle/schema";
import { dummy } from "../cli/adopt/primitives";
import { cibWith } from "../pacemaker/model/fixtures";
import { resourceTypes } from "../../provider/src/registry";

const kind = resourceTypes.get("locationConstraint")!;

const inputs = (more: object) =>
  kind.normalize({ connection: { hosts: ["localhost"] }, resourceId: "near", resource: "app", ...more });

const fixed = { rule: "defined pingd" };
const byAttribute = { ...fixed, scoreAttribute: "pingd" };

/** Returns the constraint's XML after the change, or undefined if nothing is written. */
function written(constraints: string, now: object, before?: object) {
  const [command] = planConstraint(
    parseCib(cibWith(dummy("app"), { constraints })),
    declaredConstraint("location", inputs(now)),
    before && declaredConstraint("location", inputs(before)),
  );
  return command?.at(-1);
}

test("a rule gets a score attribute instead of the default score, and can change between the two", () => {
  const created = written("", byAttribute)!;
  assert.match(created, /<rule [^>]*score-attribute="pingd"/);
  assert.doesNotMatch(created, / score=/);
  assert.equal(written(created, byAttribute), undefined);
  const withScore = written(created, fixed, byAttribute)!;
  assert.equal(withScore, created.replace(`score-attribute="pingd"`, `score="INFINITY"`));
  assert.equal(written(withScore, byAttribute, fixed), created);
  // Drift: the score attribute was replaced with a score outside Pulumi.
  assert.equal(written(withScore, byAttribute, byAttribute), created);
});

test("scoreAttribute is refused together with score, and without a rule", () => {
  const failures = (more: object) => schemaFailures(kind.schema, inputs(more)).map(({ reason }) => reason);
  assert.deepEqual(failures(byAttribute), []);
  assert.deepEqual(failures({ ...byAttribute, score: "INFINITY" }), [
    "scoreAttribute cannot be combined with score: a rule has either a fixed score or a score attribute",
  ]);
  assert.deepEqual(failures({ node: "node-01", scoreAttribute: "pingd" }), [
    `scoreAttribute needs a rule that selects the nodes, such as "defined pingd"`,
  ]);
});
