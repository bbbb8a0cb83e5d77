/** What `explain` advises on the last living nodes of a fenced cluster. soak/scenarios/siteOutage.test.ts runs the commands. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { diagnoseLastNodes } from "../../../provider/src/inspect/diagnosis/fencing";
import { joinReports, type HostReport } from "../../../provider/src/pacemaker/model/jointView";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import { statusXml } from "../../inspect/onCall/fakeHosts";

/** The report of the first of the members, which have no quorum. */
function report(nodes: string[], members: string[], needed = Math.floor(nodes.length / 2) + 1): HostReport {
  return {
    address: members[0]!,
    node: members[0],
    status: parseStatus(statusXml(nodes, { members, isQuorate: false })),
    quorum: `Quorate: No\nTotal votes: ${members.length}\nQuorum: ${needed} Activity blocked\n`,
  };
}

function advice(...reports: HostReport[]) {
  const view = joinReports(reports)!;
  return diagnoseLastNodes({ status: view.source.status, view });
}

const commands = (...reports: HostReport[]) => advice(...reports).flatMap(({ remedy }) => remedy?.commands);
const three = ["a", "b", "c"];

test("the dead nodes are confirmed before the living ones get quorum", () => {
  const [last] = advice(report(three, ["a"]), { address: "b" });
  assert.deepEqual(last?.remedy?.commands, [
    "stonith_admin --confirm b",
    "stonith_admin --confirm c",
    "corosync-quorumtool -e 1",
  ]);
  assert.match(last.text, /only if you have made sure that they have no power.*To go back.*on a, in this order$/);
  assert.equal(commands(report([...three, "d", "e"], ["a", "b"])).at(-1), "corosync-quorumtool -e 2");
});

test("a node that answers is never taken for dead", () => {
  assert.deepEqual(commands(report(three, ["a"]), { address: "b", hostName: "b", addresses: [] }), [
    "pcs cluster start",
  ]);
  assert.deepEqual(commands(report(three, ["a"]), report(three, ["b"])), []);
});

test("one of two nodes needs the commands only if it lacks a vote", () => {
  assert.deepEqual(commands(report(["a", "b"], ["a"], 1)), []);
  assert.deepEqual(commands(report(["a", "b"], ["a"], 2)), ["stonith_admin --confirm b", "corosync-quorumtool -e 1"]);
});
