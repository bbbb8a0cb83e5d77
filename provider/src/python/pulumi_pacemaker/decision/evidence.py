"""What the attempts so far say of this node's Postfix."""

from typing import NamedTuple, Optional, Tuple

from pulumi_pacemaker.decision.facts import Attempt, Facts, Fault
from pulumi_pacemaker.decision.grades import DOUBTED, INTAKE, LOST, Standing

FIRST_RETRY_SECONDS = 600
# How long the check must pass on a node before its earlier retries are forgotten.
RECOVERY_SECONDS = 600


class Evidence(NamedTuple):
    # Whether the running Postfix has passed since another node has last asked.
    has_passed: bool = False
    # Whether it has passed since it has last left this node.
    has_served: bool = False
    # The attempts that have failed in a row. It is zero again after `failures` of them.
    misses: int = 0
    # The fault of the running Postfix, from its first failed attempt on.
    fault: Optional[Fault] = None
    # Whether `failures` attempts have shown it, and nothing suggests that it is over.
    has_failed: bool = False
    # After a restart that has not helped, when the next one may follow.
    restart_at: Optional[float] = None
    # What the last attempt has inferred from the files and the parts.
    inferred: Standing = Standing()
    # Whether the parts of this cold standby still show the fault.
    is_reproduced: bool = False
    # Only a start shows whether the fault of a cold standby is over. This is when it may be tried again.
    retry_at: Optional[float] = None
    retries: int = 0
    recovered_at: Optional[float] = None

    def failure(self) -> Standing:
        return Standing(self.fault.grade, self.fault.reason) if self.fault and self.has_failed else Standing()

    def probation(self) -> Standing:
        """Only a node that fails gives way to a cold standby whose own failure may not be over."""
        is_recent = self.retry_at is not None or self.is_reproduced
        return (
            Standing(LOST, f"Postfix has failed here ({self.fault.reason})") if self.fault and is_recent else Standing()
        )

    def without_fault(self) -> "Evidence":
        return self._replace(
            misses=0, fault=None, has_failed=False, restart_at=None, is_reproduced=False, retry_at=None
        )


def after_dialogue(evidence: Evidence, attempt: Attempt, now: float) -> Evidence:
    if attempt.fault:
        evidence = evidence._replace(has_passed=False, fault=attempt.fault)
        is_proven = evidence.has_failed or evidence.misses == 0
        return evidence._replace(has_failed=True, inferred=Standing()) if is_proven else evidence
    passed = Evidence(True, True, inferred=Standing(DOUBTED, attempt.doubt) if attempt.doubt else Standing())
    recovered_at = now + RECOVERY_SECONDS if evidence.recovered_at is None else evidence.recovered_at
    is_recovering = evidence.retries > 0 and now < recovered_at
    return passed._replace(retries=evidence.retries, recovered_at=recovered_at) if is_recovering else passed


def after_inspection(evidence: Evidence, attempt: Attempt) -> Evidence:
    """A part may work once Postfix starts: its unit may build a table, and a server may want the floating address."""
    found, earlier = attempt.fault, evidence.fault
    is_reproduced = bool(found and earlier and set(found.causes) & set(earlier.causes))
    if evidence.is_reproduced and not is_reproduced:
        evidence = evidence.without_fault()
    reason = found.reason if found else attempt.doubt
    inferred = Standing(INTAKE if found and found.is_in_queue else DOUBTED, reason) if reason else Standing()
    return evidence._replace(inferred=inferred, is_reproduced=is_reproduced)


def after_leaving(evidence: Evidence, is_served_elsewhere: bool, now: float) -> Evidence:
    """In cold standby, the stop may have ended the fault. A pass elsewhere shows that it is not the check's own."""
    if evidence.retry_at is None and evidence.has_failed:
        retry_at = now + (FIRST_RETRY_SECONDS << evidence.retries)
        evidence = evidence._replace(retry_at=retry_at, has_served=False, recovered_at=None)
    if evidence.retry_at is not None and now >= evidence.retry_at:
        evidence = evidence._replace(has_failed=False, retry_at=None, retries=evidence.retries + 1)
    return evidence._replace(has_failed=False) if is_served_elsewhere else evidence


def weigh(
    evidence: Evidence, facts: Facts, is_served: bool, is_served_in_doubt: bool, now: float
) -> Tuple[Evidence, Optional[Fault]]:
    """Also returns the fault, if this attempt was the last of `failures` that have shown it.

    The flags tell whether the address is on another node that has passed, or on one that is not sound itself.
    """
    attempt, proven = facts.attempt, None
    if facts.own.runs_postfix and (evidence.retry_at is not None or evidence.is_reproduced):
        # A start does not end a failure. Two nodes that fail could otherwise take turns without end.
        kept = evidence.fault if evidence.has_failed else None
        evidence = evidence._replace(fault=kept, retry_at=None, is_reproduced=False)
    # The Postfix of a banned node is about to stop in cold standby, and a late pass must not turn that move round.
    is_stopping = not facts.is_hot and facts.own.runs_postfix and facts.own.verdict == "banned"
    if attempt and facts.role and not is_stopping:
        # A cold standby repeats an attempt only to prove that a service hangs.
        is_counted = attempt.fault and (facts.role == "running" or attempt.fault.hung)
        evidence = evidence._replace(misses=(evidence.misses + 1) % facts.settings.failures if is_counted else 0)
        proven = attempt.fault if is_counted and evidence.misses == 0 else None
        is_running = facts.role == "running"
        evidence = after_dialogue(evidence, attempt, now) if is_running else after_inspection(evidence, attempt)
    if facts.role == "running":
        return evidence, proven
    if not facts.is_hot and not facts.own.runs_postfix and not facts.has_address() and facts.holder:
        # A node that has served is tried once more if the next one turns out to fail.
        evidence = after_leaving(evidence, is_served or (is_served_in_doubt and evidence.has_served), now)
    if not facts.settings.tests_intake:
        evidence = evidence._replace(inferred=Standing(), is_reproduced=False)
    is_remembered = evidence.has_failed or evidence.retry_at is not None or evidence.is_reproduced
    evidence = evidence._replace(has_passed=False, misses=evidence.misses if facts.role else 0)
    return (evidence if is_remembered else evidence._replace(fault=None, has_served=False)), proven
