"""Explores the states of small clusters.

exploration.py and gates.py in simulation/ have the promises, and tests/README.md has the bounds.
"""

import gc
import math
from types import SimpleNamespace

import pytest
from simulation import gates, segment
from simulation.agent import Setup
from simulation.exploration import Broken, check
from simulation.faults import KEPT_OUT
from simulation.partitions import KINDS

from pulumi_pacemaker.decision import gate, reach, situation
from pulumi_pacemaker.decision.facts import Settings
from pulumi_pacemaker.decision.grades import Grade, combined

SLOW = ("hidden", "table", "queue", "submission")
LOST_AS_REMOTE = SimpleNamespace(**{**Grade.__members__, "LOST": Grade.REMOTE})

each_standby = pytest.mark.parametrize("is_hot", [False, True], ids=["cold", "hot"])
each_placement = pytest.mark.parametrize("has_preference", [False, True], ids=["sticky", "preferred"])


@pytest.fixture(autouse=True)
def without_collector():
    """It would scan the states again and again."""
    gc.disable()
    yield
    gc.enable()
    gc.collect()


@each_standby
@each_placement
@pytest.mark.parametrize("kind", [pytest.param(one, marks=[pytest.mark.slow] * (one in SLOW)) for one in KEPT_OUT])
def test_two_nodes_with_any_events_of_one_kind(is_hot, has_preference, kind):
    assert check(Setup(2, is_hot, has_preference), [kind]) > 1


@each_standby
@each_placement
def test_two_nodes_with_any_two_faults(is_hot, has_preference):
    assert check(Setup(2, is_hot, has_preference), KEPT_OUT, most_faults=2) > 1


@each_standby
@each_placement
def test_three_nodes_with_one_fault(is_hot, has_preference):
    assert check(Setup(3, is_hot, has_preference), ["hang", "cable", "branch route"], most_faults=1) > 1


@each_standby
@each_placement
def test_three_nodes_with_two_faults_in_one_order_of_the_reactions(is_hot, has_preference):
    kinds = ["hidden", "table", "cable"]
    assert check(Setup(3, is_hot, has_preference), kinds, most_faults=2, has_one_order=True) > 1


def with_doubt_as_failure(published, network, files):
    return combined(published, Grade.GREETING if network == Grade.DOUBTED else network, files)


@each_standby
@pytest.mark.parametrize(
    "owner, name, value, kinds, promise",
    [
        pytest.param(
            situation,
            "combined",
            with_doubt_as_failure,
            ["dead VPN", "hidden"],
            2,
            id="a dead route cuts a standby off",
        ),
        pytest.param(Settings, "fresh_seconds", lambda _: 487, ["corosync"], 2, id="the watcher outlives Pacemaker"),
        pytest.param(
            reach, "Grade", LOST_AS_REMOTE, ["unused route"], 1, id="any lost route moves the address at once"
        ),
    ],
)
def test_a_wrong_rule_is_found(monkeypatch, is_hot, owner, name, value, kinds, promise):
    monkeypatch.setattr(owner, name, value)
    with pytest.raises(Broken) as broken:
        check(Setup(2, is_hot, False), kinds, most_faults=2)
    assert broken.value.promise == promise


@pytest.mark.parametrize(
    "macs, kinds, most_faults, most_events",
    [
        ((1, 2), KINDS, math.inf, 1),
        ((1, 2), KINDS, 1, 2),
        ((2, 1), KINDS, 1, 2),
        ((2, 1), ["split", "dead", "hang", "cable", "off"], 2, 2),
        ((3, 2, 1), KINDS, 2, 1),
        ((1, 2, 3), ["split", "hang", "off"], 1, 2),
    ],
    ids=lambda one: str(one if isinstance(one, (tuple, int, float)) else len(one)),
)
def test_nodes_with_a_gate(macs, kinds, most_faults, most_events):
    assert gates.check(segment.Setup(macs), kinds, most_faults, most_events) > 1


def test_nodes_with_a_gate_that_cannot_notice_a_silent_port():
    assert gates.check(segment.Setup((1, 2), has_witness=False), KINDS, 2, 1) > 1


def with_sight(rule, **fields):
    return lambda sight, *rest: rule(sight._replace(**fields), *rest)


@pytest.mark.parametrize(
    "owner, name, value, kinds, promise",
    [
        pytest.param(gate, "decide_gate", with_sight(gate.decide_gate, has_network=True), ["cable"], 1, id="no test"),
        pytest.param(gate, "QUIET_SECONDS", 0, ["cable"], 2, id="a returning holder announces at once"),
        pytest.param(gate.Gate, "attribute", lambda one: one.reason, ["cable"], 2, id="a later holder has no score"),
        pytest.param(gate, "decide_gate", with_sight(gate.decide_gate, was_paused=False), ["pause"], 2, id="no pause"),
        pytest.param(
            gate, "announces", with_sight(gate.announces, serves=True), ["hang"], 3, id="any holder announces"
        ),
        pytest.param(gate, "FRESH_FAILURE_SECONDS", 2, ["hang"], 3, id="each start tests a failed holder again"),
        pytest.param(gate, "patience_of", lambda *_: math.inf, ["port"], 4, id="no holder gives way"),
        pytest.param(gate, "PROBE_SECONDS", math.inf, ["off"], 5, id="the score stays"),
    ],
)
def test_a_wrong_rule_is_found_with_a_gate(monkeypatch, owner, name, value, kinds, promise):
    monkeypatch.setattr(owner, name, value)
    with pytest.raises(Broken) as broken:
        gates.check(segment.Setup((2, 1)), ["split", *kinds], most_faults=1, most_events=1)
    assert broken.value.promise == promise
