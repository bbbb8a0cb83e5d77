import assert from "node:assert/strict";
import { suite, test } from "node:test";
import { explainQuorumLoss, parseVotes } from "../../../provider/src/pacemaker/model/votes";

const quorumtoolOutput = (total: number, quorum: number, flags: string, rows: string[]) =>
  `Quorum information
------------------
Nodes:            ${rows.length}
Quorate:          Yes

Votequorum information
----------------------
Expected votes:   ${total}
Highest expected: ${total}
Total votes:      ${total}
Quorum:           ${quorum}  
Flags:            ${flags} 

Membership information
----------------------
${rows.join("\n")}
`;

const three = quorumtoolOutput(3, 2, "Quorate", [
  "    Nodeid      Votes Name",
  "         1          1 node-01 (local)",
  "         2          1 node-02",
  "         3          1 node-03",
]);
const two = quorumtoolOutput(2, 1, "2Node Quorate WaitForAll", [
  "         1          1 one (local)",
  "         2          1 two",
]);
const withDevice = quorumtoolOutput(3, 2, "Quorate Qdevice", [
  "    Nodeid      Votes    Qdevice Name",
  "         1          1    A,V,NMW one (local)",
  "         2          1    A,V,NMW two",
  "         0          1            Qdevice",
]);

suite("votes", () => {
  test("reads the votes of each node and of a quorum device", () => {
    assert.deepEqual(parseVotes(three), {
      total: 3,
      needed: 2,
      flags: ["Quorate"],
      byNode: new Map([
        ["node-01", 1],
        ["node-02", 1],
        ["node-03", 1],
      ]),
    });
    assert.deepEqual(
      [...parseVotes(withDevice)!.byNode],
      [
        ["one", 1],
        ["two", 1],
        ["Qdevice", 1],
      ],
    );
    assert.equal(parseVotes(""), undefined);
  });

  test("mentions the options that may keep quorum only if they apply", () => {
    const four = parseVotes(quorumtoolOutput(4, 3, "Quorate LastManStanding AutoTieBreaker", []));
    assert.equal(explainQuorumLoss(four, ["a"]), undefined);
    assert.equal(
      explainQuorumLoss(four, ["a", "b"]),
      "quorum needs 3 of 4 votes, and 2 would be lost; auto_tie_breaker is not taken into account, and may keep quorum for the remaining half; " +
        "last_man_standing is not taken into account, and may keep quorum if the nodes are lost one at a time",
    );
    assert.doesNotMatch(explainQuorumLoss(four, ["a", "b", "c"])!, /tie/);
  });

  test("explains why the remaining nodes would lose quorum, if they would", () => {
    const without = (text: string, ...lost: string[]) => explainQuorumLoss(parseVotes(text), lost);
    assert.equal(without(three, "node-02"), undefined);
    assert.equal(without(three, "node-01", "node-02"), "quorum needs 2 of 3 votes, and 2 would be lost");
    assert.equal(without(two, "one"), undefined);
    assert.equal(without(withDevice, "two"), undefined);
    const heavy = three.replace("2          1 node-02", "2          2 node-02");
    assert.equal(without(heavy, "node-02"), "quorum needs 2 of 3 votes, and 2 would be lost");
    assert.equal(
      without(quorumtoolOutput(2, 2, "Quorate", []), "known by another name"),
      "quorum needs 2 of 2 votes, and one would be lost",
    );
    assert.match(without("", "one")!, /cannot be read/);
  });
});
