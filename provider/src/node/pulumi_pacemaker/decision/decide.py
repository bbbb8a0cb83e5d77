"""Turns the facts of all nodes, this node's memory and the time into actions.

README.md in this folder has the states and their transitions. tests/node/simulation runs this function in a model
of a small cluster, and tests/README.md says what that model leaves out.
"""

from typing import List, NamedTuple, Optional

from pulumi_pacemaker.decision import bans, restarts
from pulumi_pacemaker.decision.actions import Action, Do
from pulumi_pacemaker.decision.bans import Delays, Inquiry, has_come, is_before
from pulumi_pacemaker.decision.evidence import Evidence, State, after_foreign_verdict, weigh
from pulumi_pacemaker.decision.facts import Facts, Fault, Role
from pulumi_pacemaker.decision.grades import Grade, Standing, combined, fails, implied_by
from pulumi_pacemaker.decision.reach import has_link_fault
from pulumi_pacemaker.decision.repairs import Repairs, repair
from pulumi_pacemaker.decision.restarts import Tries
from pulumi_pacemaker.decision.situation import Situation, situation_of
from pulumi_pacemaker.decision.verdicts import Verdict

# A verdict that the CIB does not show after this time has been changed by somebody else.
WRITE_SECONDS = 2
# The pause between two looks at the cluster while this node's network fails, or while it may be needed.
LOOK_SECONDS = 1


class Memory(NamedTuple):
    # The last verdict, and the end of the wait for the CIB to show it.
    verdict: Verdict = Verdict.NONE
    written_by: Optional[float] = None
    evidence: Evidence = Evidence()
    inquiry: Inquiry = Inquiry()
    delays: Delays = Delays()
    repairs: Repairs = Repairs()
    restarts: Tries = Tries()
    cleanups: Tries = Tries()


class Decision(NamedTuple):
    memory: Memory
    actions: List[Action]
    # Whether the monitor must go on: with another attempt, or with a wait for the other nodes.
    needs_attempt: bool = False
    is_waiting: bool = False
    # When to decide again even if no sensor has news.
    wake_at: Optional[float] = None
    # The same for the next announcement, for which a recent status is enough.
    announce_at: Optional[float] = None


def decide(facts: Facts, memory: Memory, now: float) -> Decision:
    if now > facts.read_at + facts.settings.fresh_seconds() or not facts.has_quorum:
        return Decision(memory, [], wake_at=now + LOOK_SECONDS)
    is_shown = facts.own.verdict is memory.verdict
    is_in_flight = not is_shown and is_before(now, memory.written_by)
    is_pass = facts.attempt is not None and facts.attempt.fault is None
    if not is_in_flight:
        is_asked = not is_shown and memory.verdict is Verdict.PASSED
        memory = accept_verdict(memory, facts, now)
        # A pass that has begun before another node has asked for one is no answer.
        if is_asked and is_pass:
            return Decision(memory, [], needs_attempt=True)
    situation = situation_of(facts)
    held_grade = situation.grades.get(facts.holder, Grade.SOUND)
    is_served = facts.is_held_by_peer_with(Verdict.PASSED) and not fails(held_grade)
    evidence, proven = weigh(memory.evidence, facts, is_served, held_grade > Grade.SOUND, now)
    memory = memory._replace(evidence=evidence)
    if is_pass:
        memory = memory._replace(restarts=Tries(), cleanups=Tries())
    if is_in_flight:
        return Decision(memory, [], evidence.misses > 0, memory.verdict is Verdict.FAILING, now + LOOK_SECONDS / 4)
    return with_remedies(judge(situation, memory, now), situation, proven, now)


def accept_verdict(memory: Memory, facts: Facts, now: float) -> Memory:
    """An operator may set or lift a ban, a failing node deletes a pass, and a ban may be older than the memory."""
    found, evidence, delays = facts.own.verdict, memory.evidence, memory.delays
    if found is not memory.verdict:
        is_lifted = found is Verdict.NONE and memory.verdict in (Verdict.BANNED, Verdict.FAILED)
        evidence = after_foreign_verdict(evidence, facts, is_lifted, now)
        if is_lifted:
            delays = delays._replace(held_until=None)
    return memory._replace(verdict=found, written_by=None, evidence=evidence, delays=delays)


def judge(situation: Situation, memory: Memory, now: float) -> Decision:
    facts, evidence, network = situation.facts, memory.evidence, situation.network
    standings = [evidence.failure(), network, evidence.inferred, evidence.recent_failure(), situation.refusal()]
    grade = combined(*(one.grade for one in standings))
    inquiry, has_worse_postfix = bans.inquire(memory.inquiry, situation, evidence, grade, now)
    has_worse_network = fails(network.grade) and bans.has_better_network(situation, evidence, grade)
    delays = bans.advance(memory.delays, situation, has_worse_network, now)
    hold = bans.hold_of(situation, evidence, delays, now)
    if bans.is_needed(situation, grade):
        is_banned, inquiry = False, Inquiry()
    elif memory.verdict is Verdict.BANNED:
        is_banned = bans.keeps_ban(situation, grade, bool(hold))
    else:
        is_inferred = bans.yields_by_inference(situation, evidence, delays, grade, now)
        # A Postfix that is tested is managed, whatever an operator does with a further address.
        may_ban = facts.is_managed or (has_worse_postfix and facts.role is Role.RUNNING)
        is_banned = may_ban and (has_worse_postfix or has_come(now, delays.settled_at) or is_inferred)
    is_waiting, is_confirming = is_before(now, inquiry.answers_by), inquiry.found_at is not None
    verdict = Verdict.BANNED if is_banned else verdict_of(facts, evidence, is_waiting or is_confirming)
    worst = max(standings)
    open_fault = evidence.fault if verdict is Verdict.FAILING else None
    if open_fault:
        # The other nodes act on the grade, so it shows a fault of Postfix only together with the outcome.
        reason, grade = f"fails: {open_fault.reason}", combined(network.grade, evidence.inferred.grade)
    elif worst.reason or (is_banned and hold):
        reason = f"{'fails' if fails(grade) else 'doubted'}: {worst.reason or hold}"
    else:
        reason = ""
    actions = publish(facts, verdict, Standing(grade, reason), is_banned and bans.needs_lasting_ban(situation))
    memory = memory._replace(
        verdict=verdict,
        written_by=None if verdict is memory.verdict else now + WRITE_SECONDS,
        inquiry=Inquiry() if is_banned else inquiry,
        delays=bans.with_hold(delays, situation, is_banned, now),
    )
    is_watchful = fails(network.grade) or has_link_fault(facts.report) or (is_banned and not fails(grade))
    moments = [now + LOOK_SECONDS if is_watchful else None, delays.settled_at, delays.patient_until]
    # A banned node is in no hurry, unless a hung service waits for its restart.
    is_urgent = not is_banned or bool(facts.attempt and facts.attempt.fault and facts.attempt.fault.hung)
    needs_attempt = is_urgent and (evidence.misses > 0 or is_confirming)
    return Decision(memory, actions, needs_attempt, is_waiting and not is_banned, earliest(now, moments))


def verdict_of(facts: Facts, evidence: Evidence, is_inquiring: bool) -> Verdict:
    """The verdict of a node that is not banned."""
    if evidence.state is State.FAILING:
        return Verdict.FAILING
    if evidence.state is State.FAILED:
        is_open = is_inquiring and facts.role is Role.RUNNING and facts.own.verdict is not Verdict.FAILED
        return Verdict.FAILING if is_open else Verdict.FAILED
    if fails(evidence.inferred.grade):
        return Verdict.FAILED
    if evidence.state is State.PASSED:
        return Verdict.PASSED
    return Verdict.SUSPECTED if evidence.inferred.grade > Grade.SOUND and not facts.is_hot else Verdict.NONE


def publish(facts: Facts, verdict: Verdict, standing: Standing, is_lasting: bool) -> List[Action]:
    """Each write makes the scheduler run, so only changes are written. A grade is there for as long as its verdict."""
    own, reason = facts.own, standing.reason
    grade = None if standing.grade == implied_by(verdict) else standing.grade
    is_new = verdict is not own.verdict
    ends_ban = is_new and own.verdict is Verdict.BANNED
    why = "no other node is better" if ends_ban and reason else reason
    lasting = Verdict.BANNED if is_lasting else Verdict.NONE
    asked = [one for one in facts.peers if is_new and verdict is Verdict.FAILING and one.verdict is Verdict.PASSED]
    abandoned = [one for one in facts.peers if one.has_lasting_ban and one.lacks_agent]
    writes = [
        *((True, Action(Do.SET_VERDICT, one.name, "its pass may be older than the fault")) for one in asked),
        (grade not in (None, own.grade), Action(Do.SET_GRADE, own.name, reason, str(int(standing.grade)))),
        (is_lasting != own.has_lasting_ban, Action(Do.SET_LASTING_BAN, own.name, why, lasting.value)),
        (is_new, Action(Do.SET_VERDICT, own.name, why or "it is sound", verdict.value)),
        (grade is None and own.grade is not None, Action(Do.SET_GRADE, own.name, reason)),
        (reason != own.reason, Action(Do.SET_REASON, own.name, reason, reason)),
        *((True, Action(Do.SET_LASTING_BAN, one.name, "it has no agent to lift its ban")) for one in abandoned),
    ]
    return [action for is_needed, action in writes if is_needed]


def with_remedies(decision: Decision, situation: Situation, proven: Optional[Fault], now: float) -> Decision:
    """`proven` is the fault that the last of `failures` attempts has just shown."""
    facts, memory, actions = situation.facts, decision.memory, list(decision.actions)
    evidence, service, is_banned = memory.evidence, facts.settings.service, memory.verdict is Verdict.BANNED
    is_running = facts.role is Role.RUNNING
    if memory.verdict is Verdict.FAILING:
        proven = None
    elif is_running and facts.own.verdict is Verdict.FAILING and evidence.state is State.FAILED:
        proven = evidence.fault
    if proven and is_running and not is_banned:
        actions.append(Action(Do.STAY, service, "no other node is better"))
    is_due = evidence.restart_at is None or (facts.attempt is not None and now >= evidence.restart_at)
    fault = evidence.proven_fault() if is_due else None
    if fault and is_running and restarts.restarts_postfix(situation, memory.verdict, fault):
        actions.append(Action(Do.RESTART, service, fault.reason))
        evidence = evidence._replace(restart_at=now + restarts.PAUSE_SECONDS)
    # In cold standby, the ban stops the whole group.
    is_stopping = is_running and is_banned and not facts.is_hot
    tried, hung = restarts.limited(memory.restarts, [] if is_stopping else restarts.restart_hung(proven), now)
    cleanups, retried = restarts.limited(memory.cleanups, restarts.retry_crashed(situation), now)
    repairs, repaired = repair(memory.repairs, facts, is_banned, now)
    is_unsettled = any(one.is_changing for one in facts.addresses) or repairs.due
    return decision._replace(
        memory=memory._replace(evidence=evidence, repairs=repairs, restarts=tried, cleanups=cleanups),
        actions=[*actions, *hung, *retried, *repaired],
        wake_at=earliest(now, [decision.wake_at, now + LOOK_SECONDS if is_unsettled else None]),
        announce_at=earliest(now, [repairs.announce_at]),
    )


def earliest(now: float, moments: List[Optional[float]]) -> Optional[float]:
    return min((one for one in moments if one is not None and one > now), default=None)
