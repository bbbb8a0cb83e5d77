"""Decides whether the address must stay off this node. A ban needs another node that is better and could serve."""

from typing import List, NamedTuple, Optional, Tuple

from pulumi_pacemaker.decision.evidence import Evidence
from pulumi_pacemaker.decision.facts import Fault, Node, Role
from pulumi_pacemaker.decision.grades import Grade, combined, fails, serves_nobody
from pulumi_pacemaker.decision.reach import has_link_fault
from pulumi_pacemaker.decision.situation import Situation
from pulumi_pacemaker.decision.verdicts import Verdict

# How much longer than usual another node may take to answer.
SLOW_NODE_SECONDS = 20
# The time that another node takes to publish the same fault of the network.
PUBLISH_SECONDS = 0.3
# How much later than another node this one may recover from a fault that they share.
LAG_SECONDS = 3
# The time that an operator has to make the same change on all nodes.
PATIENCE_SECONDS = 300
# A ban outlasts a fault of the network by this time, which doubles whenever the fault comes back.
FIRST_HOLD_SECONDS = 10
LONGEST_HOLD_SECONDS = 60
# After this time without a fault, a link no longer counts as flapping.
STEADY_SECONDS = 300


class Inquiry(NamedTuple):
    """The search for a node that does not have the fault of this node's Postfix."""

    # The end of the wait for the nodes that have not answered.
    answers_by: Optional[float] = None
    # Until then, the first failure needs no further attempt.
    fresh_until: Optional[float] = None
    # Since when a better node is known.
    found_at: Optional[float] = None


class Delays(NamedTuple):
    """The times of the rules for the network."""

    has_report: bool = False
    # Whether the link has failed while no node was better.
    was_shared: bool = False
    # When this node gives way for a failure, and for a loss.
    settled_at: Optional[float] = None
    patient_until: Optional[float] = None
    held_until: Optional[float] = None
    hold_seconds: int = 0
    steady_at: Optional[float] = None


def is_before(now: float, moment: Optional[float]) -> bool:
    return moment is not None and now < moment


def has_come(now: float, moment: Optional[float]) -> bool:
    return moment is not None and now >= moment


def kept_or(moment: Optional[float], new: float) -> float:
    return new if moment is None else moment


def nodes_without(fault: Fault, situation: Situation, grade: int) -> Tuple[List[Node], bool]:
    """Returns the better nodes that do not have the fault, and whether an answer is missing."""
    facts = situation.facts
    rivals = [] if fault.moves_along else situation.rivals(grade)
    if facts.is_hot:
        rivals = [one for one in rivals if one.runs_postfix]
        # This verdict was published after the deletion of the earlier passes.
        if facts.own.verdict not in (Verdict.FAILING, Verdict.FAILED):
            return [], True
    untested = [one for one in rivals if facts.is_hot and one.verdict is Verdict.NONE]
    free = [one for one in rivals if one not in untested and not set(fault.marks) & (one.findings or set())]
    lacks_findings = facts.role is Role.RUNNING and bool(fault.marks) and any(one.findings is None for one in rivals)
    return free, lacks_findings or (bool(untested) and not situation.could_serve(free))


def inquire(inquiry: Inquiry, situation: Situation, evidence: Evidence, grade: int, now: float) -> Tuple[Inquiry, bool]:
    """Also returns whether this node gives way for its Postfix."""
    facts, fault = situation.facts, evidence.proven_fault()
    if not fault or facts.own.verdict is Verdict.BANNED:
        return Inquiry(), False
    seconds = facts.settings.interval + facts.settings.timeout
    is_first = facts.own.verdict is not Verdict.FAILED and not fault.marks
    fresh_until = kept_or(inquiry.fresh_until, now + seconds) if is_first else None
    better, is_unanswered = nodes_without(fault, situation, grade)
    answers_by = kept_or(inquiry.answers_by, now + seconds + SLOW_NODE_SECONDS) if is_unanswered else None
    if is_before(now, answers_by) or not situation.could_serve(better):
        return Inquiry(answers_by, fresh_until), False
    if facts.role is not Role.RUNNING:
        return Inquiry(), not facts.has_address()
    # If a server that all nodes share is back, the other node may only have been the first to notice.
    is_confirmed = facts.attempt is not None and has_come(facts.attempt.began, inquiry.found_at)
    if is_confirmed or is_before(now, fresh_until):
        return Inquiry(), True
    return Inquiry(answers_by, fresh_until, kept_or(inquiry.found_at, now)), False


def has_better_network(situation: Situation, evidence: Evidence, grade: int) -> bool:
    """Whether a node is better even if it turns out to have the fault of this node's Postfix."""
    grades, failure = situation.grades, evidence.failure().grade
    return situation.could_serve(
        one
        for one in situation.rivals(grade)
        if one.report and (grades[one.name] < situation.network.grade or combined(grades[one.name], failure) < grade)
    )


def advance(delays: Delays, situation: Situation, is_worse: bool, now: float) -> Delays:
    """`is_worse` tells whether the network of this node fails while another node is better."""
    facts, network = situation.facts, situation.network
    if not facts.settings.tests_network:
        return Delays()
    is_link = has_link_fault(facts.report)
    if is_worse and delays.settled_at is None:
        # The other nodes notice a fault of the switch within one round. Other faults and repairs are less prompt.
        lag = PUBLISH_SECONDS if is_link and not delays.was_shared else LAG_SECONDS
        doubled = 2 * delays.hold_seconds if is_before(now, delays.steady_at) else 0
        delays = delays._replace(
            settled_at=now + facts.settings.round_seconds() + lag,
            hold_seconds=min(max(doubled, FIRST_HOLD_SECONDS), LONGEST_HOLD_SECONDS),
        )
    # Nobody is in the middle of a change if a node comes up without a default route.
    is_new = not delays.has_report and any(one.fault == "no-default-route" for one in (facts.report or {}).values())
    patient_until = kept_or(delays.patient_until, now if is_new else now + PATIENCE_SECONDS)
    return delays._replace(
        has_report=delays.has_report or facts.report is not None,
        was_shared=is_link and not is_worse,
        settled_at=delays.settled_at if is_worse else None,
        patient_until=patient_until if network.grade == Grade.LOST else None,
        steady_at=now + STEADY_SECONDS if is_worse else delays.steady_at,
    )


def with_hold(delays: Delays, situation: Situation, is_banned: bool, now: float) -> Delays:
    if is_banned and fails(situation.network.grade):
        return delays._replace(held_until=now + max(delays.hold_seconds, FIRST_HOLD_SECONDS))
    return delays if is_banned and is_before(now, delays.held_until) else delays._replace(held_until=None)


def hold_of(situation: Situation, evidence: Evidence, delays: Delays, now: float) -> str:
    """Why a ban may outlast the failure for which it was set."""
    facts = situation.facts
    if evidence.recent_failure().reason:
        return evidence.recent_failure().reason
    is_untested = facts.own.has_lasting_ban and facts.settings.tests_network and facts.report is None
    return "the network has failed here" if is_untested or is_before(now, delays.held_until) else ""


def is_needed(situation: Situation, grade: int) -> bool:
    """Whether the node with the address is worse than this one, and has found no other to give way to."""
    facts = situation.facts
    return facts.is_held_by_peer_with(Verdict.FAILED) and situation.grades[facts.holder] > grade


def steps_back(situation: Situation, better: List[Node]) -> bool:
    """A ban delays a takeover, so a doubted standby has one only if the scheduler could prefer it to a better node."""
    spare = [one for one in better if one.name != situation.facts.holder]
    return situation.could_serve(spare) or (situation.could_serve(better) and situation.would_attract())


def is_good_enough(other: int, own: int) -> bool:
    """Whether a node with the grade `other` justifies a ban that is held. An equal one must serve somebody."""
    if not fails(other):
        return True
    return other < own if serves_nobody(own) else other <= own


def keeps_ban(situation: Situation, grade: int, is_held: bool) -> bool:
    """A move is turned round only if no other node is as good. That to a suspected node ends with its first attempt."""
    facts = situation.facts
    is_on_trial = facts.is_held_by_peer_with(Verdict.SUSPECTED)
    if is_held or is_on_trial or facts.has_address():
        return situation.could_serve(
            one for one in situation.open_nodes() if is_good_enough(situation.grades[one.name], grade)
        )
    better = situation.better_nodes(grade)
    return situation.could_serve(better) if fails(grade) else steps_back(situation, better)


def yields_by_inference(situation: Situation, evidence: Evidence, delays: Delays, grade: int, now: float) -> bool:
    """Whether this node begins a ban although neither its running Postfix nor its network fails."""
    if evidence.misses:
        return False
    rivals = situation.rivals(grade)
    if situation.facts.has_address():
        is_due = grade == Grade.LOST and has_come(now, delays.patient_until)
        served = situation.served_instead()
        return situation.could_serve(one for one in rivals if (is_due and one.report) or one.name in served)
    if fails(grade):
        return fails(evidence.inferred.grade) and situation.could_serve(rivals)
    return steps_back(situation, rivals)


def needs_lasting_ban(situation: Situation) -> bool:
    """After a reboot, the scheduler would move the stack to a preferred node before its network has been tested."""
    facts = situation.facts
    if facts.own.has_lasting_ban:
        return facts.settings.tests_network
    return situation.network.grade >= Grade.LOST and facts.has_address_elsewhere() and situation.would_attract()
