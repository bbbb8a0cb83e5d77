import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseSchedulerSnapshot, parseSimulatedActions } from "../../../provider/src/pacemaker/model/simulation";
import { hasOperationInProgress } from "../../../provider/src/pacemaker/model/status";
import { fixture, suites } from "./fixtures";

for (const suite of suites)
  describe(`parsing crm_simulate output from ${suite}`, () => {
    test("reads start actions", () => {
      assert.deepEqual(parseSimulatedActions(fixture(suite, "sim-start.xml")), [
        { resource: "smtp_ip", action: "start", node: "node-01", blocked: false },
        { resource: "smtp_service", action: "start", node: "node-01", blocked: false },
      ]);
    });

    test("reads a stop action and its reason", () => {
      assert.deepEqual(parseSimulatedActions(fixture(suite, "sim-stop.xml")), [
        { resource: "smtp_service", action: "stop", node: "node-01", reason: "node availability", blocked: false },
      ]);
    });

    test("reads the actions that delete a removed resource's history on each node", () => {
      const actions = parseSimulatedActions(fixture(suite, "sim-forget.xml"));
      assert.deepEqual(
        actions.map(({ action, resource, node }) => [action, resource, node]),
        ["node-03", "node-02", "node-01"].map((node) => ["delete", "smtp_ip", node]),
      );
    });

    test("returns no actions for an empty transition", () => {
      assert.deepEqual(parseSimulatedActions(fixture(suite, "sim-nothing.xml")), []);
    });
  });

test("a clone instance that is stopping is an operation in progress, not a scheduled action", () => {
  const text = fixture("trixie", "sim-under-way.xml");
  const { actions, resources } = parseSchedulerSnapshot(text);
  assert.deepEqual(
    actions.map(({ action, resource, node }) => [action, resource, node]),
    [
      ["start", "c", "node-03"],
      ["start", "c", "node-01"],
      ["delete", "gone", "node-03"],
    ],
  );
  assert.ok(hasOperationInProgress(resources.get("c")));
  assert.ok(!hasOperationInProgress(resources.get("d")));
});

test("reads a move and a blocked action", () => {
  assert.deepEqual(
    parseSimulatedActions(
      `<pacemaker-result><actions>
        <rsc_action action="Move" resource="a" source="n1" dest="n2"/>
        <rsc_action action="stop" resource="b" node="n1" blocked="true"/>
      </actions></pacemaker-result>`,
    ),
    [
      { resource: "a", action: "move", source: "n1", target: "n2", blocked: false },
      { resource: "b", action: "stop", node: "n1", blocked: true },
    ],
  );
});

test("output that is not XML is refused", () => {
  assert.throws(() => parseSimulatedActions("crm_simulate: could not connect"), Error);
});
