import assert from "node:assert/strict";
import { test } from "node:test";
import { findFailedResources } from "../../../provider/src/engine/changes/member";
import { findCommonStartedNode } from "../../../provider/src/engine/waits/start";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";

test("a failed, unmanaged resource counts as started unless it is blocked", () => {
  const nodeOf = (blocked: boolean) =>
    findCommonStartedNode(
      parseStatus(
        `<pacemaker-result><summary/><resources><resource id="db" role="Started" active="true" blocked="${blocked}" ` +
          `managed="false" failed="true"><node name="node-01"/></resource></resources></pacemaker-result>`,
      ),
      ["db"],
    );
  assert.equal(nodeOf(true), undefined);
  assert.equal(nodeOf(false), "node-01");
});

test("a running resource in any role is not selected for cleanup, which could move it back to where it failed", () => {
  const failedAs = (role: string, active: boolean) =>
    findFailedResources(
      parseStatus(
        `<pacemaker-result><summary/><resources><clone id="db-clone">` +
          `<resource id="db" role="${role}" active="${active}" blocked="false" managed="true" failed="false"/></clone></resources>` +
          `<failures><failure op_key="db_monitor_10000" node="node-01" exitstatus="error" exitcode="1"/></failures></pacemaker-result>`,
      ),
      ["db"],
    );
  for (const role of ["Started", "Promoted", "Unpromoted", "Master", "Slave"])
    assert.deepEqual(failedAs(role, true), [], role);
  assert.deepEqual(failedAs("Stopped", false), ["db"]);
});
