import assert from "node:assert/strict";
import { test } from "node:test";
import { formatEffect, type Effect } from "../../../provider/src/engine/preview/effects";
import { withAssumedScores, withAwaitedPromotions } from "../../../provider/src/engine/preview/shadow/promotion";
import { parsePlacement } from "../../../provider/src/pacemaker/model/placement";
import type { ShadowState } from "../../../provider/src/engine/preview/shadow/state";

const cib = (attributes = "") => `<cib><configuration>
  <nodes><node id="1" uname="one"/><node id="2" uname="two"/></nodes>
  <resources>
    <clone id="db-clone"><primitive id="db"/></clone>
    <group id="web"><primitive id="early"/><primitive id="vip"/><primitive id="later"/></group>
    <primitive id="job"/><primitive id="beside"/>
  </resources>
  <constraints>
    <rsc_colocation id="a" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
    <rsc_order id="b" first="later" then="job"/>
    <rsc_colocation id="c" rsc="beside" with-rsc="db-clone" score="INFINITY"/>
  </constraints>
</configuration><status>
  <node_state id="1" uname="one"><transient_attributes id="1"><instance_attributes id="s">${attributes}</instance_attributes></transient_attributes></node_state>
  <node_state id="2" uname="two"><lrm id="2"/></node_state>
</status></cib>`;

/** @param roles the role of each resource that runs, all on the node "one" */
const moment = (text: string, roles: Record<string, string> = {}) =>
  ({
    text,
    status: {
      nodes: ["one", "two"].map((name) => ({ name, online: true })),
      resources: new Map(Object.entries(roles).map(([id, role]) => [id, { role, nodes: ["one"] }])),
    },
  }) as unknown as ShadowState;

const running = { db: "Unpromoted" };

const scores = (text = "") => parsePlacement(text).nodes.map(({ attributes }) => attributes.get("master-db")?.value);

test("a clone that the dry run starts gets a promotion score on each node, once", () => {
  const text = withAssumedScores(moment(cib()), moment(cib(), running))!;
  assert.deepEqual(scores(text), ["10000", "10000"]);
  assert.equal(withAssumedScores(moment(cib()), moment(text, { db: "Promoted" })), undefined);
});

test("the node that currently runs a dependent resource gets the lowest score", () => {
  const equal = withAssumedScores(moment(cib()), moment(cib(), running))!;
  const first = moment(cib(), { vip: "Started" });
  assert.deepEqual(scores(withAssumedScores(first, moment(equal, running))), ["1", "10000"]);
});

test("no score is assumed for a clone that runs already, or that has a score", () => {
  assert.equal(withAssumedScores(moment(cib(), running), moment(cib(), running)), undefined);
  const scored = cib(`<nvpair id="n" name="master-db" value="-1"/>`);
  assert.equal(withAssumedScores(moment(scored), moment(scored, running)), undefined);
});

test("resources that depend on a promotion, directly or indirectly, are reported to start after it", () => {
  const effects = ["early", "vip", "later", "job", "beside"].map((resource): Effect => ({
    resource,
    what: "starts",
    from: [],
    to: ["one"],
  }));
  const after = "starts after the promotion of db-clone";
  assert.deepEqual(withAwaitedPromotions(moment(cib()), moment(cib(), { db: "Promoted" }), effects).map(formatEffect), [
    "starts on one",
    after,
    after,
    after,
    "starts on one",
  ]);
});
