/** The losses of redundancy that `explain` and `status` read from corosync. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { diagnoseMembership } from "../../provider/src/diagnosis/membership";

const votes = (first: string, second: string, device: string) => `    Nodeid      Votes    Qdevice Name
         1          1    ${first} n1 (local)
         2          1    ${second} n2
         0          ${device}\n`;

test("each node without the vote of the quorum device is named", () => {
  const named = (output: string) => diagnoseMembership("n1", output, "").flatMap(({ nodes }) => nodes);
  assert.deepEqual(named(votes("A,V,NMW", "A,V,NMW", "1 Qdevice")), []);
  assert.deepEqual(named(votes("A,NV,NMW", "NA,NV,NMW", "0 Qdevice (votes 1)")), ["n1", "n2"]);
  assert.deepEqual(named(votes("A,V,NMW", "NR", "1 Qdevice")), ["n2"]);
  assert.deepEqual(named(votes("NR", "NR", "0 Qdevice (votes 0)")), []);
});

test("a link is down if it misses a node that another one reaches", () => {
  const down = (...states: string[]) => {
    const links = states.map(
      (state, link) => `LINK ID ${link} udp\n\tstatus:\n\t\tnodeid:   1:\tlocalhost\n\t\tnodeid:   2:\t${state}\n`,
    );
    return diagnoseMembership("n1", "", links.join("")).flatMap(({ details }) => details);
  };
  assert.deepEqual(down("connected", "disconnected"), ["1"]);
  assert.deepEqual([...down("connected", "connected"), ...down("disconnected", "disconnected")], []);
});
