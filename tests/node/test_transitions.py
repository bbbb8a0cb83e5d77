"""Holds the tables of the decision's README.md against its code, from each valid combination of the evidence."""

from typing import Any, Callable, Dict, List, NamedTuple

import pytest
from readme import table_below
from scene import CABLE, DOVECOT, HANG, NOW, QUEUE, TABLE, facts_with

from pulumi_pacemaker.decision.decide import Memory, decide, verdict_of
from pulumi_pacemaker.decision.evidence import Evidence, History, Probation, State, weigh
from pulumi_pacemaker.decision.facts import Attempt, Facts, Node, Role
from pulumi_pacemaker.decision.verdicts import Verdict

RETRY_AT = NOW + 100
PROBATIONS = [Probation(RETRY_AT), Probation(is_reproduced=True), Probation(RETRY_AT, is_reproduced=True)]
VALID = [
    Evidence(State.UNTESTED),
    Evidence(State.PASSED),
    Evidence(State.FAILING, TABLE),
    Evidence(State.FAILED, TABLE),
    *(Evidence(State.FAILED, TABLE, one) for one in PROBATIONS),
    *(Evidence(State.PROBATION, TABLE, one) for one in PROBATIONS),
]


class Example(NamedTuple):
    facts: Facts
    applies_to: Callable[[Evidence], Any] = lambda _: True
    # The verdict that the node has published, and the fields of the evidence that the state leaves open.
    published: Verdict = Verdict.NONE
    fields: Dict[str, Any] = {}


PASS, FAILURE = Attempt(NOW), Attempt(NOW, TABLE)
HAS_SERVED = {"history": History(has_served=True)}
PASSED, SUSPECTED = {"verdict": "passed"}, {"verdict": "suspected"}
AT_RETRY = facts_with(holder="b", read_at=RETRY_AT)

EVENTS: Dict[str, List[Example]] = {
    "Postfix passes an attempt.": [Example(facts_with(attempt=PASS))],
    "Postfix fails an attempt, but not the last of `failures`.": [Example(facts_with(attempt=FAILURE))],
    "Postfix fails the last of `failures` attempts.": [Example(facts_with(attempt=FAILURE), fields={"misses": 1})],
    "Postfix runs, and no attempt counts.": [
        Example(facts_with()),
        Example(facts_with(a={"verdict": "banned"}, attempt=PASS), published=Verdict.BANNED),
        Example(facts_with(), lambda one: one.state is State.FAILING, Verdict.FAILING),
    ],
    "Postfix runs, and the check waits for another resource.": [
        Example(facts_with(role=Role.NONE)),
        Example(facts_with(role=Role.NONE, holder="b", b=PASSED, own=Node("a", runs_postfix=True))),
    ],
    "Postfix is stopped, and no event below applies.": [
        Example(facts_with(holder="b")),
        Example(facts_with(holder="b"), fields=HAS_SERVED),
        Example(facts_with(holder="b", b=SUSPECTED)),
        Example(facts_with(holder="b", b={**PASSED, "report": {"ip": CABLE}})),
        Example(facts_with(holder="b", names="abc", c=PASSED)),
        Example(facts_with(holder="b", is_hot=True, own=Node("a"), role=Role.NONE)),
        Example(facts_with(holder="b", attempt=FAILURE, role=Role.NONE)),
        Example(facts_with(holder="b", attempt=Attempt(NOW, QUEUE)), lambda one: not one.probation.is_reproduced),
    ],
    "The parts of a cold standby show the earlier fault.": [
        Example(facts_with(holder="b", attempt=FAILURE), lambda one: one.fault)
    ],
    "The parts have shown the fault, and no longer do.": [
        Example(facts_with(holder="b", attempt=PASS), lambda one: one.probation.is_reproduced)
    ],
    "A cold standby is excused by the node that has the address.": [
        Example(facts_with(holder="b", b=PASSED)),
        Example(facts_with(holder="b", b=SUSPECTED), fields=HAS_SERVED),
    ],
    "The wait for a retry ends, and the parts show the fault.": [
        Example(AT_RETRY, lambda one: one.probation == Probation(RETRY_AT, is_reproduced=True))
    ],
    "The wait for a retry ends, and the parts do not show it.": [
        Example(AT_RETRY, lambda one: one.probation == Probation(RETRY_AT))
    ],
    "Another node deletes the pass, to ask for a new one.": [
        Example(facts_with(), lambda one: one.state is State.PASSED, Verdict.PASSED)
    ],
    "An operator deletes the verdict `banned` or `failed`.": [
        Example(facts_with(), published=Verdict.FAILED),
        Example(facts_with(holder="b"), published=Verdict.BANNED),
    ],
    "An operator or an earlier agent has set one of these two.": [
        Example(facts_with(a={"verdict": "banned"})),
        Example(facts_with(a={"verdict": "failed"}), published=Verdict.BANNED),
    ],
}

HEADER, ROWS = table_below("Transitions")


def combination_of(evidence):
    probation = evidence.probation
    return evidence.state, evidence.fault is not None, probation.retry_at is not None, probation.is_reproduced


def test_the_table_has_each_state_and_each_event():
    assert HEADER[1:] == [f"`{one.name}`" for one in State]
    assert [event for event, *_ in ROWS] == list(EVENTS)


@pytest.mark.parametrize("row", ROWS, ids=lambda row: row[0])
def test_an_event_leads_to_the_state_in_the_table_and_to_valid_evidence(row):
    event, *cells = row
    found: Dict[State, Any] = {one: set() for one in State}
    for facts, applies_to, published, fields in EVENTS[event]:
        for before in filter(applies_to, VALID):
            memory = Memory(published, evidence=before._replace(**fields))
            after = decide(facts, memory, facts.read_at).memory.evidence
            assert combination_of(after) in map(combination_of, VALID)
            found[before.state].add(after.state.name)
    assert [" or ".join(sorted(found[one])) or "-" for one in State] == cells


def test_each_state_has_the_verdict_in_the_table():
    found = [(one.state.name, verdict_of(facts_with(), one, is_inquiring=False).value or "none") for one in VALID]
    assert set(found) == {(state.strip("`"), verdict.strip("`")) for state, _, verdict in table_below("States")[1]}


def test_a_verdict_that_is_set_by_hand_keeps_the_known_fault():
    memory = Memory(evidence=Evidence(State.FAILING, HANG))
    assert decide(facts_with(a={"verdict": "banned"}), memory, NOW).memory.evidence.fault == HANG


@pytest.mark.parametrize("holder, retry_at", [("", None), ("b", NOW + 600)])
def test_the_wait_for_a_retry_begins_when_another_node_has_the_address(holder, retry_at):
    evidence, _ = weigh(Evidence(State.FAILED, HANG), facts_with(holder=holder), False, False, NOW)
    assert evidence.probation.retry_at == retry_at


@pytest.mark.parametrize("fault, proven", [(TABLE, None), (DOVECOT, DOVECOT)])
def test_a_cold_standby_proves_only_that_a_service_hangs(fault, proven):
    facts = facts_with(holder="b", attempt=Attempt(NOW, fault))
    assert weigh(Evidence(misses=1), facts, False, False, NOW)[1] == proven
