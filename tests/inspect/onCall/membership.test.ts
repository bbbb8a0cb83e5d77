/** The losses of redundancy that `explain` and `status` read from corosync. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { diagnoseMembership } from "../../../provider/src/inspect/diagnosis/membership";
import { joinReports, type JointView } from "../../../provider/src/pacemaker/model/jointView";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import { statusXml } from "./fakeHosts";

const votes = (local: string, [first, second, device]: readonly string[], flags = "Qdevice") =>
  `Flags: Quorate ${flags}
    Nodeid      Votes    Qdevice Name
         1          1    ${first} n1
         2          1    ${second} n2
         0          ${device}\n`.replace(` ${local}\n`, ` ${local} (local)\n`);

/** @param outputs what corosync-quorumtool prints on node-01 and node-02, which corosync calls n1 and n2 */
function viewOf(...outputs: string[]): JointView {
  const nodes = ["node-01", "node-02"];
  const status = parseStatus(statusXml(nodes, { members: nodes, isQuorate: true }));
  return joinReports(outputs.map((quorum, index) => ({ address: `${index}`, node: nodes[index], status, quorum })))!;
}

const named = (...outputs: string[]) => diagnoseMembership(viewOf(...outputs), "").flatMap(({ nodes }) => nodes);
const complete = ["A,V,NMW", "A,V,NMW", "1 Qdevice"];

test("each node without the vote of the quorum device is named", () => {
  const onBoth = (...rows: string[]) => named(votes("n1", rows), votes("n2", rows));
  assert.deepEqual(onBoth(...complete), []);
  assert.deepEqual(onBoth("A,NV,NMW", "NA,NV,NMW", "0 Qdevice (votes 1)"), ["node-01", "node-02"]);
  assert.deepEqual(onBoth("A,V,NMW", "NR", "1 Qdevice"), ["node-02"]);
  assert.deepEqual(onBoth("NR", "NR", "0 Qdevice (votes 0)"), []);
});

test("a node speaks for its own vote of the quorum device, and another one only if it does not answer", () => {
  const lacking = ["A,V,NMW", "NR", "0 Qdevice (votes 1)"];
  assert.deepEqual(named(votes("n1", complete), votes("n2", lacking, "")), ["node-02"]);
  assert.deepEqual(named(votes("n1", complete), "Flags: Quorate\n"), ["node-02"]);
  assert.deepEqual(named(votes("n1", lacking), votes("n2", complete)), []);
  assert.deepEqual(named(votes("n1", lacking)), ["n2"]);
});

test("a link is down if it misses a node that another one reaches", () => {
  const down = (...states: string[]) => {
    const links = states.map(
      (state, link) => `LINK ID ${link} udp\n\tstatus:\n\t\tnodeid:   1:\tlocalhost\n\t\tnodeid:   2:\t${state}\n`,
    );
    return diagnoseMembership(viewOf(""), links.join("")).flatMap(({ details }) => details);
  };
  assert.deepEqual(down("connected", "disconnected"), ["1"]);
  assert.deepEqual([...down("connected", "connected"), ...down("disconnected", "disconnected")], []);
});
