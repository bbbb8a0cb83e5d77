"""The times and the limits of the decision, which the simulation leaves out. The node is "a"."""

import pytest
from scene import CABLE, DOVECOT, HANG, HELD, NO_ROUTE, QUEUE, SILENT, SOUND, STRAY, TABLE, VANISHED, Scene

from pulumi_pacemaker.decision.actions import Do
from pulumi_pacemaker.decision.decide import Memory
from pulumi_pacemaker.decision.situation import situation_of


def test_hot_a_node_is_banned_until_it_passes_and_is_restarted_every_ten_minutes():
    scene = Scene(is_hot=True)
    assert scene.attempts(HANG, None, HANG, HANG) == "failing, passed, failing, banned, RESTART mx"
    assert [one.kind for one in scene.decision.actions] == [Do.SET_VERDICT, Do.RESTART]
    assert scene.skips_grace() and scene.nodes["a"].reason == "fails: no greeting"
    scene.move("b", "passed")
    assert [scene.attempts(HANG, seconds=400) for _ in range(2)] == ["", "RESTART mx"]
    assert scene.attempts(None) == "passed"


def test_hot_only_a_new_pass_of_another_node_counts():
    scene = Scene(is_hot=True)
    scene.attempts(HANG)
    assert scene.decision.actions[0][:2] == (Do.SET_VERDICT, "b")
    scene.set("b", verdict="")
    assert scene.attempts(HANG) == "" and scene.decision.is_waiting
    assert scene.step(25) == "failed, STAY mx"
    scene.set("b", verdict="passed")
    assert scene.step() == "" and scene.decision.needs_attempt
    assert scene.attempts(HANG) == "banned, RESTART mx"


def test_a_pass_that_has_begun_before_the_question_is_repeated():
    scene = Scene(is_hot=True)
    scene.attempts(None, None)
    scene.set("a", verdict="")
    assert scene.attempts(None) == "" and scene.decision.needs_attempt
    assert scene.attempts(None) == "passed"


def test_a_verdict_that_is_on_its_way_is_not_taken_for_lifted():
    scene = Scene()
    scene.attempts(HANG, HANG)
    scene.set("a", verdict="failing")
    assert scene.step(0.5) == "" and scene.memory.verdict == "banned"


@pytest.mark.parametrize("fault, events", [(QUEUE, "failing, banned"), (DOVECOT, "failing, banned, RESTART dovecot")])
def test_hot_postfix_goes_on_delivering_if_it_is_not_at_fault(fault, events):
    assert Scene(is_hot=True).attempts(fault, fault) == events


def test_a_hung_service_is_restarted_on_the_last_node_with_a_pause_if_that_does_not_help():
    scene = Scene(names="a")
    assert scene.attempts(*[DOVECOT] * 10).count("RESTART dovecot") == 3
    assert scene.attempts(DOVECOT, DOVECOT, seconds=330) == "STAY mx, RESTART dovecot"


def test_a_crash_is_cleared_only_if_no_other_node_can_serve():
    scene = Scene(is_hot=True)
    assert "CLEAN_UP" not in scene.step(crashed=("mx",))
    scene.set("b", report={"ip": CABLE})
    assert [scene.step(crashed=("mx",)) for _ in range(4)] == ["CLEAN_UP mx"] * 3 + [""]


def test_a_hung_postfix_is_restarted_once_if_the_standby_has_no_link():
    scene = Scene()
    scene.set("b", report={"ip": CABLE})
    assert scene.attempts(*[HANG] * 4) == "failing, failed, STAY mx, RESTART mx, STAY mx"


def test_a_full_spool_moves_nothing():
    assert Scene().attempts(*[QUEUE._replace(moves_along=True)] * 2) == "failing, failed, STAY mx"


@pytest.mark.parametrize("is_hot", [False, True])
def test_a_fault_that_the_other_node_has_too_moves_nothing_until_it_is_rid_of_it(is_hot):
    scene = Scene(is_hot)
    assert scene.attempts(TABLE, TABLE) == "failing"
    scene.set("b", findings={"table"})
    assert scene.step() == "failed, STAY mx"
    scene.set("b", findings={"configuration"})
    assert [scene.step(), scene.attempts(TABLE)] == ["", "banned"]


def minutes_of_ban(scene):
    scene.move("a")
    assert scene.attempts(HANG, HANG) == "failing, banned"
    scene.move("b", "passed")
    scene.step()
    return next(minute for minute in range(1, 100) if scene.step(60) == "cleared")


def test_cold_each_ban_is_twice_as_long_until_the_check_has_passed_for_ten_minutes():
    scene = Scene()
    assert [minutes_of_ban(scene), minutes_of_ban(scene)] == [10, 20]
    for seconds, minutes in [(5, 40), (660, 10)]:
        scene.move("a")
        scene.attempts(None, None, seconds=seconds)
        assert minutes_of_ban(scene) == minutes


def test_cold_a_ban_that_an_operator_lifts_does_not_count():
    scene = Scene()
    scene.attempts(HANG, HANG)
    scene.move("b", "passed")
    scene.set("a", verdict="")
    assert scene.step(3) == "" and scene.nodes["a"].reason == ""
    assert minutes_of_ban(scene) == 10


@pytest.mark.parametrize("grade", [None, 2])
def test_cold_a_ban_outlasts_an_upgrade_of_the_agent(grade):
    scene = Scene()
    scene.move("b", "passed")
    scene.set("a", verdict="banned", grade=grade)
    assert [scene.step(), scene.step(590), scene.step(20)] == ["", "", "cleared"]


@pytest.mark.parametrize("fault", [TABLE, QUEUE])
def test_cold_a_ban_lasts_for_as_long_as_the_parts_show_its_fault(fault):
    scene = Scene()
    scene.set("b", findings={"configuration"})
    scene.attempts(fault, fault, fault)
    scene.move("b", "passed")
    assert scene.attempts(fault, fault, fault, seconds=3600) == ""
    assert scene.attempts(None) == "cleared"


@pytest.mark.parametrize(
    "names, order, verdict", [("ab", "", "suspected"), ("abc", "", "banned"), ("ab", "ab", "banned")]
)
def test_a_doubted_standby_is_banned_only_if_it_could_come_before_a_sound_node(names, order, verdict):
    scene = Scene(names=names)
    scene.move("b", "passed")
    scene.order = order
    assert scene.attempts(TABLE) == verdict
    scene.set("b", verdict="failed")
    scene.step()
    assert scene.nodes["a"].verdict == "suspected"


@pytest.mark.parametrize(
    "fields, expected",
    [({}, True), ({"verdict": "suspected"}, False), ({"verdict": "banned"}, False), ({"report": {"ip": CABLE}}, False)],
)
def test_the_alerts_count_only_a_standby_that_would_serve(fields, expected):
    scene = Scene()
    scene.set("b", **fields)
    assert situation_of(scene.facts()).has_standby() == expected


def test_a_ban_outlasts_a_fault_of_the_network():
    scene = Scene()
    assert scene.banned_seconds(10, CABLE) == 8 and scene.skips_grace()
    assert scene.banned_seconds(100, SOUND) == 9


def test_a_link_that_flaps_stays_banned():
    scene = Scene()
    scene.banned_seconds(3, CABLE)
    for pause in (8, 15, 30, 50, 50):
        assert scene.banned_seconds(pause, SOUND) + scene.banned_seconds(1, CABLE) == pause + 1
    assert scene.banned_seconds(120, SOUND) == 59


def test_a_shared_fault_bans_nothing_although_the_nodes_notice_it_in_turn():
    scene, steps = Scene(), [(2, SILENT, SOUND), (30, SILENT, SILENT), (3, SILENT, SOUND), (30, SOUND, SOUND)]
    assert [scene.banned_seconds(*one) for one in steps] == [0, 0, 0, 0]


def test_a_node_without_a_report_is_not_better():
    assert Scene().banned_seconds(10, CABLE, None) == 0


def test_a_lost_route_leads_to_a_planned_move_after_five_minutes():
    scene = Scene()
    assert [scene.banned_seconds(300, NO_ROUTE), scene.banned_seconds(1, NO_ROUTE)] == [0, 1]
    assert [one.kind for one in scene.decision.actions] == [Do.SET_VERDICT] and not scene.skips_grace()
    assert scene.nodes["a"].reason == "doubted: eth1 lacks the route to 10.0.0.0/8"


def test_only_a_node_that_fails_gives_way_to_one_with_old_files():
    scene = Scene()
    scene.set("b", is_outdated=True)
    assert [scene.banned_seconds(400, NO_ROUTE), scene.banned_seconds(3, CABLE)] == [0, 1]


def test_the_ban_of_a_preferred_node_lasts_until_its_first_report_after_a_reboot():
    scene = Scene()
    scene.order = "ab"
    scene.banned_seconds(5, CABLE)
    assert scene.nodes["a"].has_lasting_ban
    scene.memory = Memory()
    scene.set("a", grade=None)
    assert [scene.banned_seconds(60, None), scene.banned_seconds(1, SOUND)] == [60, 0]
    assert not scene.nodes["a"].has_lasting_ban


def test_another_node_lifts_the_lasting_ban_of_one_that_has_lost_its_agent():
    scene = Scene()
    scene.set("b", has_lasting_ban=True, lacks_agent=True)
    scene.step()
    assert [(one.kind, one.subject, one.value) for one in scene.decision.actions] == [(Do.SET_LASTING_BAN, "b", "")]


def test_the_address_is_announced_each_second_after_a_move_and_then_every_ten():
    scene = Scene()
    assert [second for second in range(55) if scene.step(addresses=(HELD,))] == [*range(31), 40, 50]


def test_the_address_is_announced_each_second_until_30_seconds_after_the_fencing():
    scene = Scene()
    steps = [
        scene.step(addresses=(HELD,), are_all_online=False, has_unclean_node=second < 100) for second in range(160)
    ]
    assert [second for second, action in enumerate(steps) if action] == [*range(129)]


@pytest.mark.parametrize(
    "address, action",
    [(VANISHED, "RESTART ip"), (VANISHED._replace(is_changing=True), ""), (STRAY, "REMOVE 192.0.2.25")],
)
def test_a_repair_waits_two_seconds(address, action):
    scene = Scene()
    assert [scene.step(addresses=(address,)) for _ in range(4)] == ["", "", action, ""]


@pytest.mark.parametrize("address", [HELD, VANISHED, STRAY])
@pytest.mark.parametrize("fields", [{"read_at": 980}, {"has_quorum": False}, {"is_managed": False}])
def test_nothing_is_announced_removed_or_failed_without_pacemaker(address, fields):
    scene = Scene()
    assert {scene.step(addresses=(address,), network=CABLE, **fields) for _ in range(5)} == {""}


def test_only_the_deletion_of_a_pass_makes_an_attempt_void_and_only_one_that_has_passed():
    scene = Scene(is_hot=True)
    scene.attempts(None, None)
    scene.set("a", verdict="")
    assert scene.attempts(HANG) == "failing"
    scene.set("a", verdict="")
    assert scene.attempts(None) == "passed"


def test_a_node_is_failing_until_a_further_attempt_confirms_a_fault_that_nodes_can_share():
    scene = Scene()
    scene.set("b", findings={"configuration"})
    assert [scene.attempts(TABLE) for _ in range(3)] == ["failing", "", "banned"]


def test_a_ban_that_is_only_held_has_a_reason_which_ends_with_it():
    scene = Scene()
    scene.banned_seconds(5, CABLE)
    scene.banned_seconds(1, SOUND)
    assert scene.nodes["a"].reason == "doubted: the network has failed here"
    scene.set("b", verdict="failed")
    assert scene.step() == "cleared" and scene.nodes["a"].reason == ""
