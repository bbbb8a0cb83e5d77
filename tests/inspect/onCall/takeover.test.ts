/**
 * A stack with requires=quorum has moved from node-01 to node-02, and the fencing of node-01 has not ended. The fixtures
 * are from a lab: cold standby on bookworm, and hot standby on trixie.
 */
import { newCluster } from "../../resources/fakeSsh";
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test, { describe } from "node:test";
import { findActiveNode } from "../../../provider/src/engine/waits/activeNode";
import { findCloneInstances } from "../../../provider/src/engine/waits/clone";
import { explainResources, requestedPrimitives } from "../../../provider/src/cli/explain/answer";
import { judge } from "../../../provider/src/cli/explain/check";
import { findFailovers } from "../../../provider/src/cli/status/failovers";
import { parseInspection, type ClusterInspection } from "../../../provider/src/inspect/diagnosis/inspectCluster";
import { diagnoseNetwork } from "../../../provider/src/mail/diagnosis/network";
import { parseSchedulerSnapshot } from "../../../provider/src/pacemaker/model/simulation";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import type { QueueStatus } from "../../../provider/src/mail/queues/model/queues";
import { findSmtpTargets } from "../../../provider/src/mail/intake/intake";
import { findUnmanagedServices } from "../../../provider/src/mail/service/unmanaged";
import { sessionFor } from "../../support/deployment";
import { explainAsJson, suites, type Suite } from "./situations";

type Edit = (seen: string) => string;

const ip = "192.0.2.25";

const fixture = (suite: Suite, name: string): string =>
  readFileSync(join(__dirname, "fixtures", suite, `${name}.xml`), "utf8");

function inspect(suite: Suite, edit: Edit = (seen) => seen, name = "takeover"): ClusterInspection {
  const [mon, cib, sim] = ["mon", "cib", "sim"].map((what) => fixture(suite, `${name}-${what}`));
  return parseInspection("node-02", parseStatus(edit(mon!)), cib!, edit(sim!));
}

const bothNodes = /(<node name="node-01"[^>]*\/>)(\s*)(<node name="node-02"[^>]*cached[^>]*\/>)/g;
const swapped: Edit = (seen) => seen.replace(bothNodes, "$3$2$1");
const notYetMoved: Edit = (seen) => seen.replace(bothNodes, "$1");
const stillOnline: Edit = (seen) => seen.replace(/(name="node-01" id="1") online="false"/, '$1 online="true"');

/** The result of `explain --check`, if Postfix answers wherever it is tested. */
async function check(inspection: ClusterInspection): Promise<string> {
  const probes = findSmtpTargets(inspection).map((one) => ({ ...one, from: one.node, outcome: "answered" as const }));
  const explanation = explainResources(inspection, [], { smtp: probes });
  const subject = { inspection, explanation, requested: requestedPrimitives(inspection, []), missing: [], unread: [] };
  const { state, summary } = await judge(subject, async () => []);
  return `${state} ${summary}`;
}

function adviceIfBothHaveTheAddress(inspection: ClusterInspection): string[] {
  const survey = { report: { [ip]: { interface: "eth0" } }, held: [ip] };
  const surveys = new Map(["node-02", "node-01"].map((node) => [node, survey]));
  const view = { addresses: [{ id: "smtp_ip", ip, nic: "" }], surveys };
  return diagnoseNetwork(inspection, view).map(({ text }) => text);
}

for (const suite of suites)
  describe(`a takeover that does not wait for fencing (${suite})`, () => {
    for (const [variant, edit] of [
      ["is listed first", undefined],
      ["is listed last", swapped],
      ["is still online", stillOnline],
    ] as const) {
      test(`the new node is the active one if the unclean node ${variant}`, () => {
        const inspection = inspect(suite, edit);
        const { status } = inspection;
        assert.equal(findActiveNode(status, ["smtp_ip", "smtp_grace"]), "node-02");
        assert.deepEqual(
          findSmtpTargets(inspection).map(({ node }) => node),
          ["node-02"],
        );
        assert.deepEqual(findCloneInstances(status, ["smtp_check"]).nodes, ["node-02", "node-03"]);
        const { from, to } = findFailovers(inspection).find(({ id }) => /^smtp(_ip|-stack)$/.test(id)) ?? {};
        if (edit !== stillOnline) assert.deepEqual([from, to], ["node-01", "node-02"]);
        assert.deepEqual(adviceIfBothHaveTheAddress(inspection), [
          `${ip} is on node-02 and node-01 at once. Remove it on node-01`,
        ]);
      });

      test(`the check warns of an unclean node that ${variant}`, async () => {
        assert.match(
          await check(inspect(suite, edit)),
          /^WARNING node-01 has to be fenced \(UNCLEAN\)\. Resources have moved to node-02 .* no second failover begins/,
        );
      });
    }

    test("the scheduler's status has the same places", () => {
      const { resources } = parseSchedulerSnapshot(fixture(suite, "takeover-sim"));
      assert.deepEqual(resources.get("smtp_ip")!.nodes, ["node-02"]);
    });

    test("an address that is only on the unclean node stays there, and is an outage", async () => {
      const inspection = inspect(suite, notYetMoved);
      assert.deepEqual(inspection.status.resources.get("smtp_ip")!.nodes, ["node-01"]);
      assert.match(await check(inspection), /^CRITICAL .*node-01 has to be fenced first/);
    });

    test("an address that is still starting is not to be removed from the new node", () => {
      const starting: Edit = (seen) => seen.replace('<resource id="smtp_ip"', '$& pending="Starting"');
      for (const edit of [starting, notYetMoved])
        assert.match(adviceIfBothHaveTheAddress(inspect(suite, edit)).at(-1)!, /Remove it on node-01$/);
    });
  });

describe("a takeover by node-01 after a failed stop on node-02, which is unclean and online", () => {
  const inspection = inspect("bookworm", undefined, "failed-stop");

  test("the failure does not count on the new node, and no cleanup is advised", async () => {
    assert.match(await check(inspection), /^WARNING node-02 has to be fenced .* moved to node-01 /);
    const failure = explainAsJson(inspection).remarks.find(({ why }) => why.includes("failed to stop on node-02"));
    assert.doesNotMatch(JSON.stringify(failure!), /cleanup/);
  });

  test("a failure on the new node does count", async () => {
    const failure = '<failure op_key="smtp_service_monitor_15000" node="node-01" task="monitor"/>';
    const failed = inspect("bookworm", (seen) => seen.replace("</failures>", `${failure}$&`), "failed-stop");
    assert.match(await check(failed), /^CRITICAL smtp_service does not run/);
  });

  test("the Postfix that has not stopped is not reported as started by somebody else", async () => {
    const session = sessionFor(newCluster().connection);
    const running = new Map(["node-02", "node-03"].map((node) => [node, { runs: true } as QueueStatus]));
    const queues = new Map([["smtp_service", { instance: "-", found: running, unknown: [] }]]);
    const found = await findUnmanagedServices(session, inspection, queues);
    assert.deepEqual(
      found.map(({ node }) => node),
      ["node-03"],
    );
  });
});
