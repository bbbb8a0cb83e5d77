/** Asks the scheduler where a stack runs if its health check cannot run on every node. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import {
  bothSuites,
  configuration,
  makeProject,
  onEveryNode,
  onFileCluster,
  succeeded,
} from "../../../harness/cluster";
import { program } from "../../../harness/postfix/stack";
import { assertUpToDate, deploy } from "./helpers";
import { location, placementAfter, runningOn, standby, stickiness } from "./scheduler";

const stack = (inputs: object) => program({ listeningPorts: [], healthCheck: {}, ...inputs });

/** Records that the probe of the check on node-02 has found no agent. */
const withoutAgent = `cibadmin --replace --xpath "//node_state[@uname='node-02']//lrm_resource[@id='smtp_check']" --xml-text '
  <lrm_resource id="smtp_check" class="ocf" provider="pulumi-pacemaker" type="smtp_check">
    <lrm_rsc_op id="smtp_check_last_0" operation="monitor" operation_key="smtp_check_monitor_0" interval="0" call-id="1"
      rc-code="5" op-status="7" transition-key="1:1:7:x" transition-magic="7:5;1:1:7:x"/></lrm_resource>'`;

const placement = (lab: Lab, commands: readonly string[]) => placementAfter(lab, [...commands, withoutAgent]);

/** @param postfix the id by which a constraint names Postfix */
const situations = (postfix: string): Record<string, [commands: string[], node: string]> => ({
  "a preference for that node": [[stickiness(1), location("smtp_ip", "node-02", 100_000)], "node-01"],
  "a failover with infinite stickiness": [[stickiness("INFINITY"), standby("node-01")], "node-03"],
  "a stack that is on that node": [[...runningOn("node-02"), stickiness(1000), standby("node-03")], "node-01"],
  "a preference among the other nodes": [[stickiness(1), location("smtp_ip", "node-03", 100)], "node-03"],
  "no other node": [[standby("node-01"), standby("node-03")], "node-02"],
  "no other node for the address": [[standby("node-03"), location("smtp_ip", "node-01", "-INFINITY")], "node-02"],
  "no other node for Postfix": [[standby("node-03"), location(postfix, "node-01", "-INFINITY")], "node-02"],
  "a negative score on the other node": [[standby("node-03"), location("smtp_ip", "node-01", -5)], "node-02"],
  "an opt-in cluster that opens node-03 to the check only": [
    [
      "crm_attribute --name symmetric-cluster --update false",
      ...["smtp_ip", postfix, "smtp_check-clone"].map((id) => location(id, "node-02", 0)),
      location("smtp_check-clone", "node-03", 0),
    ],
    "node-02",
  ],
  "a check that is disabled": [
    [
      stickiness(1),
      "crm_resource --resource smtp_check-clone --meta --set-parameter target-role --parameter-value Stopped",
    ],
    "node-01",
  ],
  "an operator's move": [[location("smtp_ip", "node-02", "INFINITY")], "node-02"],
});

for (const suite of bothSuites("bookworm"))
  onFileCluster(suite, "a node on which the health check cannot run", (lab) => {
    async function assertPlacements(postfix: string): Promise<void> {
      for (const [situation, [commands, node]] of Object.entries(situations(postfix))) {
        const nodesOf = await placement(lab(), [...runningOn("node-01"), ...commands]);
        assert.deepEqual(nodesOf("smtp_ip"), [node], situation);
        assert.ok(nodesOf("smtp_service").includes(node), situation);
      }
      assert.deepEqual((await placement(lab(), []))("smtp_check"), ["node-01", "node-03"]);
    }

    test("is the last choice in cold and in hot standby", async (t) => {
      t.after(() => onEveryNode(lab(), "rm -rf /usr/lib/ocf/*/pulumi-pacemaker /etc/systemd/system/postfix*.d"));
      const empty = await configuration(lab());
      const project = await makeProject(t, lab(), { program: "" });
      await deploy(project, stack({}));
      await assertPlacements("smtp_service");

      await deploy(project, stack({ standby: "hot" }));
      await assertPlacements("smtp_service-clone");

      await deploy(project, stack({}));
      await assertUpToDate(project);
      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), empty);
    });
  });
