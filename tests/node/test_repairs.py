"""When the decision repairs an address."""

import pytest
from scene import HELD, NOW, SOUND, STRAY, VANISHED, facts_with

from pulumi_pacemaker.decision.actions import Do
from pulumi_pacemaker.decision.facts import Settings
from pulumi_pacemaker.decision.repairs import Repairs, note_faults, repair, repair_of

ABSENT = STRAY._replace(is_held=False)
BLOCKED = ABSENT._replace(has_failed=True)


@pytest.mark.parametrize(
    "address, is_aftermath, kind",
    [
        (STRAY, False, Do.REMOVE),
        (ABSENT, False, None),
        (STRAY._replace(is_placed=True), False, None),
        (STRAY._replace(runs_elsewhere=False), False, None),
        (VANISHED, False, Do.RESTART),
        (VANISHED._replace(has_link=False), False, None),
        (VANISHED._replace(is_findable=False), False, None),
        (BLOCKED, True, Do.CLEAN_UP_ALONE),
        (BLOCKED, False, None),
        (ABSENT, True, None),
    ],
)
def test_which_repair_an_address_needs(address, is_aftermath, kind):
    action = repair_of(address, is_aftermath)
    assert (action and action.kind) == kind


@pytest.mark.parametrize(
    "repairs, fields, expected",
    [
        (Repairs(), dict(network=None), False),
        (Repairs(), dict(network=SOUND._replace(changes=2)), True),
        (Repairs(changes=(("a", 2),)), dict(network=SOUND._replace(changes=2)), False),
        (Repairs(), dict(b={"report": {"ip": SOUND._replace(changes=1)}}), True),
        (Repairs(), dict(addresses=(VANISHED,)), True),
        (Repairs(), dict(addresses=(VANISHED._replace(is_changing=True),)), False),
        (Repairs(), dict(addresses=(ABSENT,)), False),
        (Repairs(were_all_online=False), dict(), True),
        (Repairs(were_all_online=False), dict(are_all_online=False), False),
    ],
)
def test_after_which_news_a_failed_address_is_put_down_to_the_network(repairs, fields, expected):
    assert (note_faults(repairs, facts_with(**fields), NOW).aftermath_until > NOW) == expected


@pytest.mark.parametrize(
    "address, is_banned, kinds",
    [
        (HELD._replace(is_findable=False), True, [Do.REMOVE]),
        (HELD._replace(is_findable=False), False, [Do.ANNOUNCE]),
        (VANISHED._replace(is_findable=False), True, []),
        (HELD, True, []),
    ],
)
def test_a_banned_node_announces_nothing_and_removes_an_address_that_the_stop_would_leave(address, is_banned, kinds):
    _, actions = repair(Repairs(), facts_with(addresses=(address,)), is_banned, NOW)
    assert [one.kind for one in actions] == kinds


@pytest.mark.parametrize("has_gate, kinds", [(False, [Do.ANNOUNCE]), (True, [])])
def test_the_announcements_are_left_to_a_gatekeeper(has_gate, kinds):
    facts = facts_with(addresses=(HELD,))
    _, actions = repair(Repairs(), facts._replace(settings=facts.settings._replace(has_gate=has_gate)), False, NOW)
    assert [one.kind for one in actions] == kinds


@pytest.mark.parametrize(
    "interval, timeout, has_gate, seconds",
    [(2, 1, False, 0.5), (2, 1, True, 0.25), (2, 5, True, 0.5), (10, 5, True, 1)],
)
def test_only_with_a_gate_a_short_timeout_shortens_the_rounds(interval, timeout, has_gate, seconds):
    assert Settings("mx", "ip", interval, timeout, 2, True, True, has_gate).round_seconds() == seconds


def test_a_node_without_the_address_plans_no_announcement():
    assert repair(Repairs(announce_at=NOW + 1), facts_with(addresses=(ABSENT,)), False, NOW)[0].announce_at is None
