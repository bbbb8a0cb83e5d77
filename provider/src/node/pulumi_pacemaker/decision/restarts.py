"""The restarts that the check asks of Pacemaker. Each is limited in number."""

from typing import List, NamedTuple, Optional, Tuple

from pulumi_pacemaker.decision.actions import Action, Do
from pulumi_pacemaker.decision.facts import Fault
from pulumi_pacemaker.decision.grades import Grade
from pulumi_pacemaker.decision.situation import Situation
from pulumi_pacemaker.decision.verdicts import Verdict

# How often the check tries one remedy without a pass in between, and how long it then pauses.
MOST_TRIES = 3
PAUSE_SECONDS = 600


class Tries(NamedTuple):
    made: int = 0
    forgotten_at: float = 0

    def spend(self, now: float) -> Optional["Tries"]:
        """Returns None if the remedy has been tried too often."""
        made = self.made if now < self.forgotten_at else 0
        return Tries(made + 1, now + PAUSE_SECONDS) if made < MOST_TRIES else None


def limited(tries: Tries, actions: List[Action], now: float) -> Tuple[Tries, List[Action]]:
    spent = tries.spend(now) if actions else None
    return (spent, actions) if spent else (tries, [])


def restarts_postfix(situation: Situation, verdict: Verdict, fault: Fault) -> bool:
    """A Postfix that is not at fault goes on delivering, which may be what empties a full queue."""
    if verdict is Verdict.BANNED:
        return fault.is_in_postfix and situation.facts.is_hot
    # Without the test of the network, Postfix would have moved to the node without a link, and so have ended its hang.
    has_peer_without_link = Grade.LINK in situation.grades.values()
    return fault.is_in_postfix and verdict is Verdict.FAILED and not fault.causes and has_peer_without_link


def restart_hung(fault: Optional[Fault]) -> List[Action]:
    return [Action(Do.RESTART, one, fault.reason) for one in fault.hung] if fault else []


def retry_crashed(situation: Situation) -> List[Action]:
    """A crashed resource waits for its failure-timeout so that the address moves. That needs another node."""
    if not situation.facts.crashed:
        return []
    grades, own = situation.grades, situation.network.grade
    reachable = [one for one in situation.open_nodes() if grades[one.name] < Grade.REMOTE or grades[one.name] <= own]
    if situation.could_serve(one for one in reachable if one.verdict is not Verdict.FAILED):
        return []
    return [Action(Do.CLEAN_UP, one, "no other node can serve") for one in situation.facts.crashed]
