import assert from "node:assert/strict";
import { test } from "node:test";
import { defaultToleratedPauseMs, timingOf } from "../../../provider/src/pacemaker/model/timing";

const timing = (toleratedPauseMs: number, nodes = 2, links = 1) => timingOf({ toleratedPauseMs, nodes, links });

test("the default on two nodes", () => {
  const { cluster, healthCheck } = timing(defaultToleratedPauseMs);
  assert.deepEqual([cluster.totem.token, cluster.totem.consensus], [500, 100]);
  assert.deepEqual(healthCheck, { interval: "4s", timeout: "1s", failures: 2 });
});

test("corosync with the gate, and the check, each outlast every pause that is to be tolerated", () => {
  for (const nodes of [2, 3, 5])
    for (let pauseMs = 600; pauseMs <= 60_000; pauseMs += 100) {
      const { cluster, healthCheck } = timing(pauseMs, nodes);
      const { token, consensus = 1.2 * token } = cluster.totem;
      assert.ok(token + consensus + 400 >= pauseMs - 1e-6, `${pauseMs} ms on ${nodes} nodes`);
      assert.ok(nodes === 2 ? consensus < token : consensus > token);
      assert.ok(healthCheck.failures * parseInt(healthCheck.timeout, 10) * 1000 >= pauseMs);
    }
});

test("a second link keeps corosync's times for a link", () => {
  assert.equal("transport" in timing(1000, 2, 2).cluster, false);
});

test("a pause outside of the limits is refused", () => {
  for (const pauseMs of [599, 60_001, NaN]) assert.throws(() => timing(pauseMs), /between 600 ms and 60 s/);
});
