"""What the decision makes of a next hop that refuses a node. The node is "a"."""

import pytest
from scene import HANG, Scene

from pulumi_pacemaker.decision.grades import Grade
from pulumi_pacemaker.decision.hops import Admission, Answer, callers, is_called, refused_routes, witnesses
from pulumi_pacemaker.decision.situation import situation_of

both_modes = pytest.mark.parametrize("is_hot", [False, True], ids=["cold", "hot"])


def served(*after):
    return {"relayhost": Answer(Admission.FULL, after=after)}


def refused(*after, is_certain=True):
    return {"relayhost": Answer(Admission.NONE, is_certain, after)}


def scene_with(is_hot, own, other, holder="a"):
    scene = Scene(is_hot)
    scene.holder = holder
    scene.attempts(None)
    scene.set("a", hops=own)
    scene.set("b", hops=other)
    return scene


def settle(hops, admissions):
    """Lets each node try for as long as it is called. Returns the nodes in the order of their trials."""
    order = []
    for node in "abab":
        others = {name: one for name, one in hops.items() if name != node}
        if is_called(node, hops[node], others):
            after = callers(node, "relayhost", admissions[node], others)
            hops[node] = {"relayhost": Answer(admissions[node], after=after)}
            order.append(node)
    return "".join(order)


def test_a_refusal_is_proven_by_a_later_trial_of_each_node():
    hops = {"a": refused(), "b": served()}
    assert witnesses("a", hops["a"], {"b": hops["b"]}) == []
    assert settle(hops, {"a": Admission.NONE, "b": Admission.FULL}) == "ba"
    assert witnesses("a", hops["a"], {"b": hops["b"]}) == ["b"]
    assert witnesses("b", hops["b"], {"a": hops["a"]}) == []


@pytest.mark.parametrize("admission, order", [(Admission.NONE, "b"), (Admission.FULL, "ba")], ids=["lasts", "ends"])
def test_an_outage_that_one_node_has_noticed_first_proves_nothing(admission, order):
    hops = {"a": refused(), "b": served()}
    assert settle(hops, dict.fromkeys("ab", admission)) == order
    assert witnesses("a", hops["a"], {"b": hops["b"]}) == []


@both_modes
def test_the_active_node_gives_way_by_a_planned_move(is_hot):
    scene = scene_with(is_hot, refused("b"), served("a"))
    assert scene.step() == "banned" and not scene.skips_grace()
    assert scene.nodes["a"].reason == "doubted: a next hop refuses this node, and serves b"


@both_modes
@pytest.mark.parametrize(
    "own, other",
    [(refused(), served("a")), (refused("b"), served()), (refused("b"), refused("a")), (refused("b"), {})],
    ids=["unconfirmed", "an old pass", "all refused", "the other cannot try"],
)
def test_it_stays_without_a_proof(is_hot, own, other):
    scene = scene_with(is_hot, own, other)
    assert scene.step() == "" and scene.nodes["a"].grade is None


@both_modes
@pytest.mark.parametrize(
    "fields", [{"verdict": "failed"}, {"grade": Grade.LOST}, {"is_outdated": True}, {"runs_check": False}], ids=str
)
def test_it_stays_if_the_served_node_is_not_better(is_hot, fields):
    scene = scene_with(is_hot, refused("b"), served("a"))
    scene.set("b", **fields)
    assert scene.step() == ""


@both_modes
@pytest.mark.parametrize("end", [lambda scene: scene.nodes.pop("b"), lambda scene: scene.set("a", hops=served())])
def test_its_ban_ends_when_it_is_the_last_node_or_is_served_again(is_hot, end):
    scene = scene_with(is_hot, refused("b"), served("a"))
    scene.order = "ab"
    scene.step()
    scene.move("b", "passed")
    assert scene.step(5) == "" and scene.nodes["a"].verdict == "banned"
    end(scene)
    assert scene.step() == ("passed" if is_hot else "cleared") and scene.nodes["a"].reason == ""


@both_modes
def test_a_refused_standby_has_no_ban_that_would_delay_a_takeover(is_hot):
    scene = scene_with(is_hot, refused("b"), served("a"), holder="b")
    assert scene.step() == "" and scene.nodes["a"].grade == Grade.LOST


def test_a_node_that_takes_no_mail_gives_way_to_a_refused_one():
    scene = scene_with(False, served("b"), refused("a"))
    scene.set("b", grade=Grade.LOST)
    assert scene.attempts(HANG, HANG) == "failing, banned"


@both_modes
@pytest.mark.parametrize("own, expected", [(served(), False), (refused(), True)])
def test_a_refused_node_is_no_standby_for_one_that_is_served(is_hot, own, expected):
    assert situation_of(scene_with(is_hot, own, refused()).facts()).has_standby() == expected


def test_a_refusal_that_may_mean_the_addresses_is_an_alert_only_beside_a_served_node():
    doubtful = refused(is_certain=False)
    assert refused_routes(doubtful, {"b": doubtful}) == []
    assert refused_routes(doubtful, {"b": served()}) == refused_routes(refused(), {}) == ["relayhost"]
