import assert from "node:assert/strict";
import { suite, test } from "node:test";
import { explainSurvivorQuorumLoss, parseVotes } from "../../../provider/src/pacemaker/model/votes";
import { quorumtoolOn, type Membership } from "../../support/quorumtool";

const votesOf = (membership: Membership) =>
  new Map(membership.members.map((name) => [name, parseVotes(quorumtoolOn(name, membership))]));

suite("the votes of the survivors", () => {
  test("a node without the vote of the quorum device may be lost, but may not be left alone", () => {
    const votes = votesOf({ members: ["one", "two"], deviceVoters: ["one"] });
    assert.equal(explainSurvivorQuorumLoss(votes, ["two"]), undefined);
    assert.match(
      explainSurvivorQuorumLoss(votes, ["one"])!,
      /^two would lose quorum: quorum needs 2 of 2 votes, and one would be lost\. The quorum device gives no vote there\. Start corosync-qnetd/,
    );
    assert.equal(votes.get("two")!.byNode.get("Qdevice"), 0);
  });

  test("absent votes are named, and the order of the nodes does not matter", () => {
    const votes = votesOf({ members: ["a", "b", "c"], nodeCount: 5 });
    const reason = explainSurvivorQuorumLoss(votes, ["b"]);
    assert.match(reason!, /^a, c would lose quorum: .* 2 expected votes are absent there\. Start corosync on each/);
    assert.equal(explainSurvivorQuorumLoss(new Map([...votes].reverse()), ["b"]), reason);
  });

  test("unknown votes count against a survivor, and not against a lost node", () => {
    const votes = votesOf({ members: ["a", "b", "c"] }).set("c", undefined);
    assert.match(explainSurvivorQuorumLoss(votes, ["a"])!, /^the votes of c cannot be read/);
    assert.equal(explainSurvivorQuorumLoss(votes, ["c"]), undefined);
    assert.equal(explainSurvivorQuorumLoss(votes, ["a", "b", "c"]), "no node would remain");
  });
});
