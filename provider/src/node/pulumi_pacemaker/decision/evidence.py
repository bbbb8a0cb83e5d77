"""What the attempts so far say of this node's Postfix. README.md in this folder has the table of the transitions."""

from enum import Enum
from typing import NamedTuple, Optional, Tuple

from pulumi_pacemaker.decision.facts import Attempt, Facts, Fault, Role
from pulumi_pacemaker.decision.grades import Grade, Standing
from pulumi_pacemaker.decision.restarts import PAUSE_SECONDS
from pulumi_pacemaker.decision.verdicts import Verdict

FIRST_RETRY_SECONDS = 600
# How long the check must pass on a node before its earlier retries are forgotten.
RECOVERY_SECONDS = 600


class State(str, Enum):
    # Nothing is known, or what was known no longer counts.
    UNTESTED = "untested"
    # The running Postfix has passed since another node has last asked.
    PASSED = "passed"
    # It has failed an attempt, but not yet `failures` in a row.
    FAILING = "failing"
    # `failures` attempts have shown the fault, and nothing suggests that it is over.
    FAILED = "failed"
    # Postfix has had a fault on this cold standby, which may be over. Only a start would show that.
    PROBATION = "probation"


class Probation(NamedTuple):
    """The reasons for which a cold standby remembers the fault of its stopped Postfix."""

    # When Postfix may be tried here again.
    retry_at: Optional[float] = None
    # Whether the parts still show the fault.
    is_reproduced: bool = False

    def lasts(self) -> bool:
        return self.retry_at is not None or self.is_reproduced


class History(NamedTuple):
    """What a cold standby keeps of the earlier runs of its Postfix."""

    # Whether Postfix has passed since it has last left this node.
    has_served: bool = False
    # Each retry doubles the wait for the next one. They are forgotten after a pass at `recovered_at`.
    retries: int = 0
    recovered_at: Optional[float] = None


class Evidence(NamedTuple):
    """The state determines which of `fault` and `probation` are set:

    UNTESTED, PASSED  neither
    FAILING           the fault
    FAILED            the fault, and a probation once Postfix has left a cold standby
    PROBATION         both

    The other fields count, or are the last result of a sensor. No state requires a value of them.
    """

    state: State = State.UNTESTED
    fault: Optional[Fault] = None
    probation: Probation = Probation()
    # The attempts that have failed in a row. It is zero again after `failures` of them.
    misses: int = 0
    # After a restart that has not helped, when the next one may follow.
    restart_at: Optional[float] = None
    # What the last attempt has inferred from the files and the parts.
    inferred: Standing = Standing()
    history: History = History()

    def proven_fault(self) -> Optional[Fault]:
        return self.fault if self.state is State.FAILED else None

    def failure(self) -> Standing:
        fault = self.proven_fault()
        return Standing(fault.grade, fault.reason) if fault else Standing()

    def recent_failure(self) -> Standing:
        """Only a node that fails gives way to a cold standby whose own failure may not be over."""
        fault = self.fault if self.probation.lasts() else None
        return Standing(Grade.LOST, f"Postfix has failed here ({fault.reason})") if fault else Standing()

    def without_fault(self) -> "Evidence":
        return Evidence(inferred=self.inferred, history=self.history)


def after_foreign_verdict(evidence: Evidence, facts: Facts, is_lifted: bool, now: float) -> Evidence:
    """The CIB has another verdict than this node has published. `is_lifted` if a ban or a failure was deleted."""
    if is_lifted:
        return evidence.without_fault()
    if facts.own.verdict in (Verdict.BANNED, Verdict.FAILED) and not facts.own.has_lasting_ban:
        fault = evidence.fault or Fault("the verdict was set by hand, or by an earlier agent")
        return evidence._replace(state=State.FAILED, fault=fault, restart_at=now + PAUSE_SECONDS)
    return evidence._replace(state=State.UNTESTED) if evidence.state is State.PASSED else evidence


def after_start(evidence: Evidence) -> Evidence:
    """A start ends a probation, but not a failure. Two nodes that fail could otherwise take turns without end."""
    if evidence.state is State.PROBATION:
        evidence = evidence._replace(state=State.UNTESTED, fault=None)
    return evidence._replace(probation=Probation())


def after_dialogue(evidence: Evidence, attempt: Attempt, now: float) -> Evidence:
    if attempt.fault:
        if evidence.state is State.FAILED or evidence.misses == 0:
            return evidence._replace(state=State.FAILED, fault=attempt.fault, inferred=Standing())
        return evidence._replace(state=State.FAILING, fault=attempt.fault)
    earlier = evidence.history
    recovered_at = now + RECOVERY_SECONDS if earlier.recovered_at is None else earlier.recovered_at
    history = earlier._replace(recovered_at=recovered_at) if now < recovered_at else History()
    inferred = Standing(Grade.DOUBTED, attempt.doubt) if attempt.doubt else Standing()
    return Evidence(State.PASSED, inferred=inferred, history=history._replace(has_served=True))


def after_inspection(evidence: Evidence, attempt: Attempt) -> Evidence:
    """A part may work once Postfix starts: its unit may build a table, and a server may want the floating address."""
    found, earlier = attempt.fault, evidence.fault
    if found and earlier and set(found.causes) & set(earlier.causes):
        evidence = evidence._replace(probation=evidence.probation._replace(is_reproduced=True))
    elif evidence.probation.is_reproduced:
        evidence = evidence.without_fault()
    reason = found.reason if found else attempt.doubt
    grade = Grade.INTAKE if found and found.is_in_queue else Grade.DOUBTED
    return evidence._replace(inferred=Standing(grade, reason) if reason else Standing())


def after_leaving(evidence: Evidence, is_excused: bool, now: float) -> Evidence:
    """In cold standby, the stop may have ended the fault. A pass elsewhere shows that it is not the check's own."""
    state, probation, history = evidence.state, evidence.probation, evidence.history
    if probation.retry_at is None:
        if state is State.FAILED:
            probation = probation._replace(retry_at=now + FIRST_RETRY_SECONDS * 2**history.retries)
            history = History(retries=history.retries)
    elif now >= probation.retry_at:
        state, probation = State.PROBATION, probation._replace(retry_at=None)
        history = history._replace(retries=history.retries + 1)
    return evidence._replace(state=State.PROBATION if is_excused else state, probation=probation, history=history)


def without_dialogue(evidence: Evidence) -> Evidence:
    """While Postfix cannot be asked, a pass no longer counts, and only a failure or a probation keeps the fault."""
    if evidence.state is State.FAILED:
        return evidence
    if evidence.probation.lasts():
        return evidence._replace(state=State.PROBATION)
    return evidence._replace(state=State.UNTESTED, fault=None, history=evidence.history._replace(has_served=False))


def weigh(
    evidence: Evidence, facts: Facts, is_served: bool, is_served_in_doubt: bool, now: float
) -> Tuple[Evidence, Optional[Fault]]:
    """Also returns the fault, if this attempt was the last of `failures` that have shown it.

    The flags tell whether the address is on another node that has passed, or on one that is not sound itself.
    """
    attempt, proven, is_running = facts.attempt, None, facts.role is Role.RUNNING
    if facts.own.runs_postfix:
        evidence = after_start(evidence)
    # The Postfix of a banned node is about to stop in cold standby, and a late pass must not turn that move round.
    is_stopping = not facts.is_hot and facts.own.runs_postfix and facts.own.verdict is Verdict.BANNED
    if attempt and facts.role is not Role.NONE and not is_stopping:
        # A cold standby repeats an attempt only to prove that a service hangs.
        is_counted = attempt.fault and (is_running or attempt.fault.hung)
        evidence = evidence._replace(misses=(evidence.misses + 1) % facts.settings.failures if is_counted else 0)
        proven = attempt.fault if is_counted and evidence.misses == 0 else None
        evidence = after_dialogue(evidence, attempt, now) if is_running else after_inspection(evidence, attempt)
    if is_running:
        return evidence, proven
    if not facts.is_hot and not facts.own.runs_postfix and facts.has_address_elsewhere():
        # A node that has served is tried once more if the next one turns out to fail.
        evidence = after_leaving(evidence, is_served or (is_served_in_doubt and evidence.history.has_served), now)
    if not facts.settings.tests_intake:
        evidence = evidence._replace(inferred=Standing(), probation=evidence.probation._replace(is_reproduced=False))
    if facts.role is Role.NONE:
        evidence = evidence._replace(misses=0)
    return without_dialogue(evidence), proven
