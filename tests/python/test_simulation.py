"""Explores the states of small clusters. simulation/exploration.py has the promises, and tests/README.md the bounds."""

import gc
from types import SimpleNamespace

import pytest
from simulation.agent import Setup
from simulation.exploration import Broken, check
from simulation.faults import KEPT_OUT

from pulumi_pacemaker.decision import reach, situation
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
