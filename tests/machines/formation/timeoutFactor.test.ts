/** The connection's `timeoutFactor` in the state of a Cluster. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Connection } from "../../../provider/src/common/connection";
import type { ClusterRecord } from "../../../provider/src/machines/formation/plan/spec";
import { specOf, toOutputs } from "../../../provider/src/machines/cluster/handlers";

const outputsOf = (connection: Connection) =>
  toOutputs(specOf({ connection }), { trustedKeys: {}, membershipId: "1" } as ClusterRecord);

test("the output connection has the factor only if the input has it", () => {
  const hosts = ["127.0.0.1"];
  const expected = { hosts, hostKeys: {}, membershipId: "1" };
  assert.deepEqual(outputsOf({ hosts }).connection, expected);
  const slow = outputsOf({ hosts, timeoutFactor: 30 });
  assert.deepEqual(slow.connection, { ...expected, timeoutFactor: 30 });
  assert.equal(specOf(slow).connection.timeoutFactor, 30);
});
