import assert from "node:assert/strict";
import { suite, test } from "node:test";
import {
  disruptionOf,
  parseRestartDurations,
  computeEffects,
  exceedsLimit,
  formatEffect,
} from "../../../provider/src/engine/preview/effects";
import type { SimulatedAction } from "../../../provider/src/pacemaker/model/simulation";
import type { ResourceStatus } from "../../../provider/src/pacemaker/model/status";

const resources = (places: Record<string, string[]>) =>
  new Map(
    Object.entries(places).map(([id, nodes]) => [
      id,
      {
        id,
        agent: "",
        role: "Started",
        active: nodes.length > 0,
        orphaned: false,
        blocked: false,
        managed: true,
        failed: false,
        nodes,
      } satisfies ResourceStatus,
    ]),
  );

const action = (words: string, more: Partial<SimulatedAction> = {}): SimulatedAction => {
  const [resource = "", name = "", node] = words.split(" ");
  return { resource, action: name, blocked: false, ...(node === undefined ? {} : { node }), ...more };
};

const effectLines = (
  before: Record<string, string[]>,
  after: Record<string, string[]>,
  ...actions: SimulatedAction[]
) =>
  computeEffects(resources(before), resources(after), actions).map(
    (effect) => `${effect.resource} ${formatEffect(effect)}`,
  );

suite("the effects on each resource", () => {
  test("combines several transitions", () => {
    assert.deepEqual(
      effectLines(
        { a: ["one"], b: ["one"], c: ["two"], e: [] },
        { a: ["one"], b: ["two"], d: ["one"], e: [] },
        action("a stop one"),
        action("a start one"),
        action("b stop one"),
        action("b start two"),
        action("c stop two"),
        action("d start one"),
      ),
      ["a restarts on one", "b moves from one to two", "c stops on two", "d starts on one"],
    );
  });

  test("ignores a blocked start, and reports a blocked stop", () => {
    const blocked = { blocked: true };
    assert.deepEqual(
      effectLines(
        { a: [], b: ["one"], c: ["one"] },
        { a: [], b: ["two"], c: ["one"] },
        action("a start one", blocked),
        action("b stop one"),
        action("b start one", blocked),
        action("b start two"),
        action("c stop one", blocked),
      ),
      ["b moves from one to two", "c is blocked on one"],
    );
  });

  test("reports a resource that returns to its node as restarted, with the number of stops", () => {
    assert.deepEqual(
      effectLines(
        { a: ["one"] },
        { a: ["one"] },
        action("a stop one"),
        action("a start two"),
        action("a stop two"),
        action("a start one"),
      ),
      ["a restarts on one (stopped 2 times during the update)"],
    );
  });

  test("reports only the nodes on which a clone changes", () => {
    assert.deepEqual(
      effectLines(
        { web: ["one", "two"] },
        { web: ["three", "two"] },
        action("web stop one"),
        action("web start three"),
      ),
      ["web stops on one", "web starts on three"],
    );
    assert.deepEqual(
      effectLines(
        { web: ["one", "two"] },
        { web: ["one", "two"] },
        { ...action("web restart"), source: "two", target: "two" },
      ),
      ["web restarts on two"],
    );
  });

  test("reports a demotion when another instance is promoted", () => {
    const both = { db: ["one", "two"] };
    const [demoted, promoted] = [action("db demote", { source: "one" }), action("db promote", { source: "two" })];
    assert.deepEqual(effectLines(both, both, demoted, promoted), ["db is demoted on one", "db is promoted on two"]);
    assert.deepEqual(effectLines(both, both, promoted), ["db is promoted on two"]);
  });

  test("reports a demotion when a newly started instance is promoted", () => {
    assert.deepEqual(
      effectLines(
        { db: ["two", "three"] },
        { db: ["one", "two", "three"] },
        action("db promote", { node: "one" }),
        action("db demote", { source: "two" }),
      ),
      ["db starts on one", "db is demoted on two"],
    );
  });

  test("reports a temporary demotion and a recovery as disruptions", () => {
    const places = { db: ["one"] };
    assert.deepEqual(effectLines(places, places, action("db re-promote", { source: "one" })), [
      "db is demoted on one",
      "db is promoted on one",
    ]);
    assert.deepEqual(effectLines(places, places, action("db recover one")), ["db restarts on one"]);
  });

  test("reports an action that Pacemaker cannot run as blocked", () => {
    assert.deepEqual(effectLines({ a: ["one"] }, { a: ["one"] }, action("a stop one", { blocked: true })), [
      "a is blocked on one",
    ]);
  });

  test("distinguishes a reload from a restart", () => {
    assert.deepEqual(effectLines({ a: ["one"] }, { a: ["one"] }, action("a reload one")), ["a reloads on one"]);
  });

  test("maps each effect to its disruption level", () => {
    const effect = (what: Parameters<typeof disruptionOf>[0]["what"]) => ({
      resource: "a",
      what,
      from: ["one"],
      to: ["one"],
    });
    assert.deepEqual(
      (["starts", "reloads", "restarts", "moves", "stops", "is blocked"] as const).map((what) =>
        disruptionOf(effect(what)),
      ),
      ["none", "reload", "restart", "move", "stop", "stop"],
    );
    assert.ok(exceedsLimit(effect("restarts"), "reload"));
    assert.ok(!exceedsLimit(effect("restarts"), "restart"));
    assert.ok(!exceedsLimit(effect("starts"), "none"));
  });

  test("estimates a restart from the last stop and start that Pacemaker recorded", () => {
    const operation = (task: string, took: number, at: number, code = 0) =>
      `<lrm_rsc_op id="x" operation="${task}" rc-code="${code}" exec-time="${took}" last-rc-change="${at}"/>`;
    const cib =
      `<cib><configuration/><status><lrm_resource id="a" type="Dummy">` +
      `${operation("start", 900, 5)}${operation("start", 100, 9)}${operation("stop", 50, 7)}${operation("stop", 999, 8, 1)}` +
      `</lrm_resource><lrm_resource id="b" type="Dummy">${operation("start", 1, 1)}</lrm_resource>` +
      `<lrm_resource id="none"/></status></cib>`;
    const took = parseRestartDurations(cib);
    assert.deepEqual(
      [...took],
      [
        ["a", { took: 150 }],
        ["b", { took: 1, isStartAlone: true }],
      ],
    );
    const [effect] = computeEffects(
      resources({ a: ["one"] }),
      resources({ a: ["one"] }),
      [action("a restart", { source: "one", target: "one" })],
      took,
    );
    assert.equal(formatEffect(effect!), "restarts on one (its last stop and start took 0.1 s)");
    assert.equal(
      formatEffect({ resource: "a", what: "moves", from: ["one"], to: ["two"], orTo: ["one", "three"] }),
      "moves from one to two (or back to one or three)",
    );
    assert.equal(formatEffect({ ...effect!, isStartAlone: true }), "restarts on one (its last start took 0.1 s)");
  });
});
