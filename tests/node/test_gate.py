"""Holds the gate's tables in the decision's README.md against gate.py, and tests the rules that they do not show."""

from typing import Any, Dict, List, NamedTuple, Sequence

import pytest
from readme import table_below
from scene import NOW

from pulumi_pacemaker.decision.gate import (
    CUT_OFF,
    SERVED,
    Gate,
    Membership,
    Position,
    Rival,
    Sight,
    announces,
    decide_gate,
    gate_from,
)

OPEN, ASKING, ADMITTED, CLOSED, HOLDING, TAKEN = Position
VALID = [
    Gate(OPEN),
    Gate(ASKING),
    Gate(ADMITTED, until=NOW + 100),
    Gate(CLOSED, SERVED),
    Gate(CLOSED, CUT_OFF, until=NOW),
    Gate(HOLDING),
    Gate(TAKEN),
]
TESTING, STANDBYS, HOLDERS = (ASKING, CLOSED), (OPEN, ASKING, ADMITTED, CLOSED), (HOLDING, TAKEN)

ALONE = Sight(membership=Membership.APART, rival=Rival.NONE, has_network=True)
HOLDS = ALONE._replace(is_held=True)
ANSWERED, ANNOUNCED = HOLDS._replace(rival=Rival.ANSWERS), HOLDS._replace(rival=Rival.ANNOUNCES)
NOT_APART = (Membership.WHOLE, Membership.PARTIAL)


class Example(NamedTuple):
    sight: Sight
    applies_to: Sequence[Position] = tuple(Position)
    # The fields of the gate that its position leaves open.
    fields: Dict[str, Any] = {}


def announced_for(seconds):
    return {"met_at": NOW - seconds, "announced_at": NOW - seconds}


EVENTS: Dict[str, List[Example]] = {
    "The node lacks the address, and no event below applies.": [
        Example(Sight()),
        Example(Sight(), [TAKEN], {"until": NOW + 1}),
        Example(ALONE._replace(membership=Membership.UNKNOWN)),
        Example(ALONE._replace(has_network=None)),
        Example(ALONE._replace(rival=Rival.UNKNOWN)),
        Example(ALONE, [CLOSED], {"until": NOW + 0.1}),
        Example(Sight(is_asked=True), [ADMITTED], {"fresh_until": NOW + 0.1}),
    ],
    "The gate starts without a fresh test.": [
        Example(Sight(is_asked=True)),
        Example(Sight(is_asked=True), [ADMITTED], {"fresh_until": NOW}),
        Example(Sight(is_asked=True, rival=Rival.ANNOUNCES), [ADMITTED], {"fresh_until": NOW + 1}),
    ],
    "The address has not started within two minutes.": [Example(Sight(), [ADMITTED], {"until": NOW})],
    "The node is not apart, and the start of the gate waits.": [
        Example(Sight(is_asked=True, membership=one, rival=Rival.ANNOUNCES), TESTING) for one in NOT_APART
    ],
    "The node is not apart, and no start waits.": [
        Example(Sight(membership=one, rival=Rival.ANNOUNCES), STANDBYS) for one in NOT_APART
    ],
    "Apart, it does not reach its network.": [Example(ALONE._replace(has_network=False), STANDBYS)],
    "Apart, it finds that another machine serves.": [
        Example(ALONE._replace(rival=one, has_network=None), STANDBYS) for one in (Rival.ANNOUNCES, Rival.ANSWERS)
    ],
    "Apart, it reaches its network, and no other machine serves.": [
        Example(ALONE, STANDBYS),
        Example(ALONE._replace(serves=False), STANDBYS),
        Example(ALONE._replace(rival=Rival.FAILS), STANDBYS),
    ],
    "The node has the address, and no event below applies.": [
        Example(HOLDS),
        Example(HOLDS._replace(membership=Membership.WHOLE)),
        Example(HOLDS._replace(rival=Rival.FAILS)),
        Example(HOLDS._replace(has_network=None), HOLDERS),
        *(
            Example(ANNOUNCED._replace(membership=one), HOLDERS, announced_for(10))
            for one in (*NOT_APART, Membership.UNKNOWN)
        ),
    ],
    "No host answers the holder, it has been paused, or its Postfix fails.": [
        Example(HOLDS._replace(is_heard=False), HOLDERS, {"until": NOW}),
        Example(ANSWERED._replace(serves=False), HOLDERS, {"met_at": NOW - 10}),
        *(Example(ANNOUNCED._replace(serves=False, membership=one), HOLDERS) for one in NOT_APART),
        Example(HOLDS._replace(was_paused=True), HOLDERS),
        Example(ANSWERED._replace(was_paused=True), HOLDERS, {"met_at": NOW - 10}),
    ],
    "Apart, the holder has served for 2 s, and has heard no other one.": [Example(HOLDS, HOLDERS, {"until": NOW})],
    "The cluster has been whole for 10 s.": [
        Example(HOLDS._replace(membership=Membership.WHOLE), HOLDERS, {"until": NOW})
    ],
    "Apart, the holder begins to hear answers of another machine.": [
        Example(ANSWERED, [CLOSED, *HOLDERS]),
        Example(ANSWERED, HOLDERS, {"met_at": NOW - 2.4}),
    ],
    "That machine has announced nothing for 2.5 s, and this one serves.": [
        Example(HOLDS._replace(rival=one), HOLDERS, {"met_at": NOW - 2.5}) for one in (Rival.ANSWERS, Rival.FAILS)
    ],
    "Apart, the holder begins to hear announcements.": [
        Example(ANNOUNCED, [CLOSED, *HOLDERS]),
        Example(ANNOUNCED, [TAKEN], announced_for(6.9)),
        Example(ANNOUNCED._replace(is_outranked=True), [TAKEN], announced_for(2.9)),
    ],
    "They last for 7 s, or 3 s from a greater MAC, or this Postfix fails.": [
        Example(ANNOUNCED, [CLOSED, *HOLDERS], announced_for(7)),
        Example(ANNOUNCED._replace(is_outranked=True), HOLDERS, announced_for(3)),
        Example(ANNOUNCED._replace(serves=False), HOLDERS),
    ],
}

HEADER, ROWS = table_below("Transitions of the gate")


def test_the_table_has_each_state_and_each_event():
    assert HEADER[1:] == [f"`{one.name}`" for one in Position]
    assert [event for event, *_ in ROWS] == list(EVENTS)


@pytest.mark.parametrize("row", ROWS, ids=lambda row: row[0])
def test_an_event_leads_to_the_state_in_the_table(row):
    event, *cells = row
    found: Dict[Position, Any] = {one: set() for one in Position}
    for sight, applies_to, fields in EVENTS[event]:
        for before in (one for one in VALID if one.position in applies_to):
            after = decide_gate(sight, before._replace(**fields), NOW)
            assert (after.position, after.reason) in [(one.position, one.reason) for one in VALID]
            found[before.position].add(after.position.name)
    assert [" or ".join(sorted(found[one])) or "-" for one in Position] == cells


def test_each_state_has_the_attribute_in_the_table():
    rows = table_below("States of the gate")[1]
    listed = {(state.strip("`"), one.strip("`")) for state, _, values in rows for one in values.split(" or ")}
    assert {(one.position.name, one.attribute() or "none") for one in VALID} == listed


@pytest.mark.parametrize("gate", VALID, ids=lambda one: one.position.name)
def test_a_new_process_keeps_the_attribute(gate):
    assert gate_from(gate.attribute()).attribute() == gate.attribute()


def test_a_new_process_takes_an_unknown_attribute_for_an_open_gate():
    assert gate_from("other") == Gate()


@pytest.mark.parametrize(
    "sight, attribute",
    [
        (ALONE._replace(has_network=False, rival=Rival.ANNOUNCES), CUT_OFF),
        (ALONE._replace(rival=Rival.ANSWERS), SERVED),
        (ALONE._replace(rival=Rival.FAILS, serves=False), SERVED),
    ],
)
def test_why_a_gate_closes(sight, attribute):
    assert decide_gate(sight, Gate(ASKING), NOW).attribute() == attribute


@pytest.mark.parametrize(
    "start, first, then, seconds, before, after",
    [
        pytest.param(ASKING, ALONE._replace(has_network=False), ALONE, 3, CLOSED, ADMITTED, id="listening"),
        pytest.param(ASKING, ALONE, Sight(is_asked=True), 2, ADMITTED, ASKING, id="a fresh test"),
        pytest.param(
            CLOSED, ALONE._replace(rival=Rival.FAILS), Sight(is_asked=True), 30, ADMITTED, ASKING, id="a fresh failure"
        ),
        pytest.param(ASKING, ALONE, Sight(), 120, ADMITTED, OPEN, id="an admission"),
        pytest.param(TAKEN, *[HOLDS._replace(membership=Membership.WHOLE)] * 2, 10, TAKEN, HOLDING, id="the score"),
        pytest.param(HOLDING, HOLDS, HOLDS, 2, HOLDING, TAKEN, id="serving"),
        pytest.param(HOLDING, ANSWERED, ANSWERED, 2.5, HOLDING, TAKEN, id="silence"),
        pytest.param(TAKEN, ANNOUNCED, ANNOUNCED, 7, TAKEN, CLOSED, id="patience"),
    ],
)
def test_how_long_a_delay_lasts(start, first, then, seconds, before, after):
    gate = decide_gate(then, decide_gate(first, Gate(start), NOW), NOW + seconds - 0.1)
    assert (gate.position, decide_gate(then, gate, NOW + seconds).position) == (before, after)


@pytest.mark.parametrize(
    "first, between",
    [(HOLDS._replace(membership=Membership.WHOLE), HOLDS), (ANNOUNCED, ANSWERED)],
    ids=["a node leaves again", "the announcements end"],
)
def test_a_delay_of_a_later_holder_begins_anew(first, between):
    gate = decide_gate(between, decide_gate(first, Gate(TAKEN), NOW), NOW + 1)
    assert decide_gate(first, gate, NOW + 60).position is TAKEN


def test_the_time_in_which_a_holder_is_not_heard_does_not_count_as_service():
    gate = decide_gate(HOLDS._replace(is_heard=False), Gate(HOLDING), NOW)
    assert decide_gate(HOLDS, gate, NOW + 2).position is HOLDING


@pytest.mark.parametrize(
    "gate, serves, expected",
    [
        (Gate(HOLDING), True, True),
        (Gate(HOLDING), False, False),
        (Gate(HOLDING, met_at=NOW - 2.4), True, False),
        (Gate(HOLDING, met_at=NOW - 2.5), True, True),
        (Gate(TAKEN, met_at=NOW), True, True),
        (Gate(CLOSED, SERVED), True, False),
        (Gate(ADMITTED), True, False),
    ],
)
def test_who_announces_the_address(gate, serves, expected):
    assert announces(HOLDS._replace(serves=serves), gate, NOW) == expected
