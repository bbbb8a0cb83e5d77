"""This node beside the others, and the questions that the rules ask about them."""

from typing import Dict, Iterable, List, NamedTuple

from pulumi_pacemaker.decision.facts import Facts, Node
from pulumi_pacemaker.decision.grades import Grade, Standing, combined, fails, implied_by
from pulumi_pacemaker.decision.hops import witnesses, worse_routes
from pulumi_pacemaker.decision.reach import grade_network
from pulumi_pacemaker.decision.verdicts import Verdict


class Situation(NamedTuple):
    facts: Facts
    network: Standing
    # The grade of each other node.
    grades: Dict[str, int]

    def open_nodes(self) -> List[Node]:
        """The other nodes that are not banned."""
        return [one for one in self.facts.peers if one.verdict is not Verdict.BANNED]

    def better_nodes(self, below: int) -> List[Node]:
        """Those of them that have a smaller grade than this."""
        return [one for one in self.open_nodes() if self.grades[one.name] < below]

    def rivals(self, below: int) -> List[Node]:
        """Those of them whose own check vouches for that grade. Only these are a reason to begin a ban."""
        return [one for one in self.better_nodes(below) if one.runs_check and one.verdict is not Verdict.FAILING]

    def could_serve(self, nodes: Iterable[Node]) -> bool:
        names = frozenset(one.name for one in nodes)
        return bool(names and self.facts.place(names))

    def would_attract(self) -> bool:
        """Whether the scheduler would choose this node if it had no ban."""
        own = self.facts.own.name
        return self.facts.place(frozenset([own, *(one.name for one in self.open_nodes())])) == own

    def has_standby(self) -> bool:
        verdict = Verdict.PASSED if self.facts.is_hot else Verdict.NONE
        ready = [one for one in self.facts.peers if one.runs_check and one.verdict is verdict]
        served = [one for one in ready if not worse_routes(one.hops, self.facts.own.hops)]
        return self.could_serve(one for one in served if not fails(self.grades[one.name]))

    def served_instead(self) -> List[str]:
        """The nodes that prove that a next hop refuses this node for its own sake."""
        return witnesses(self.facts.own.name, self.facts.own.hops, self.facts.hops_of_peers())

    def refusal(self) -> Standing:
        """Such a node still takes mail and keeps it, so it is better than one that fails."""
        served = " and ".join(self.served_instead())
        return Standing(Grade.LOST, f"a next hop refuses this node, and serves {served}") if served else Standing()


def situation_of(facts: Facts) -> Situation:
    def grade_of(node: Node) -> int:
        others = [facts.report, *(one.report for one in facts.peers if one is not node)]
        return combined(
            implied_by(node.verdict) if node.grade is None else node.grade,
            # The node may not have seen yet what the report of another one proves.
            grade_network(node.report, others).grade,
            Grade.OUTDATED if node.is_outdated and not facts.own.is_outdated else Grade.SOUND,
        )

    network = grade_network(facts.report, [one.report for one in facts.peers])
    return Situation(facts, network, {one.name: grade_of(one) for one in facts.peers})
