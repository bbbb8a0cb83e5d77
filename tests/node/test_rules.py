"""Each rule of the decision alone, with the cases on both sides of its conditions. The node is "a"."""

import pytest
from scene import (
    CABLE,
    DOVECOT,
    HANG,
    HELD,
    NO_DEFAULT,
    NO_SUBNET,
    NOW,
    SILENT,
    SOUND,
    TABLE,
    VANISHED,
    facts_with,
)

from pulumi_pacemaker.decision import bans, restarts
from pulumi_pacemaker.decision.actions import Do
from pulumi_pacemaker.decision.bans import Delays, Inquiry
from pulumi_pacemaker.decision.decide import Decision, Memory, decide, earliest, publish, verdict_of, with_remedies
from pulumi_pacemaker.decision.evidence import Evidence, State
from pulumi_pacemaker.decision.facts import Attempt, Node, Role, Settings
from pulumi_pacemaker.decision.grades import Grade, Standing, combined
from pulumi_pacemaker.decision.reach import grade_attachment, grade_network
from pulumi_pacemaker.decision.situation import situation_of
from pulumi_pacemaker.decision.verdicts import Verdict, read_verdict

HUNG = Evidence(State.FAILED, HANG)
DOUBTED = Evidence(inferred=Standing(Grade.DOUBTED, "a part fails"))
BAD_QUEUE = Evidence(inferred=Standing(Grade.INTAKE, "full"))

UNTESTED, PASSED, SUSPECTED = {"verdict": ""}, {"verdict": "passed"}, {"verdict": "suspected"}
FAILING, FAILED, BANNED = {"verdict": "failing"}, {"verdict": "failed"}, {"verdict": "banned"}
HAS_TABLE, NO_LINK = {"findings": {"configuration"}}, {"report": {"ip": CABLE}}


def situation(**fields):
    return situation_of(facts_with(**fields))


def test_the_published_values_are_permanent():
    assert [one.value for one in Grade] == [0, 1, 2, 3, 4, 8, 12, 16, 20, 32, 64, 128]
    words = ["", "passed", "suspected", "failing", "failed", "banned", "anything else"]
    assert [read_verdict(one) for one in words] == list(Verdict)


@pytest.mark.parametrize(
    "grades, expected",
    [
        ((Grade.LOST, Grade.ADDRESS), Grade.ADDRESS),
        ((Grade.PORT, Grade.OUTDATED), Grade.PORT),
        ((Grade.PORT, Grade.ADDRESS), Grade.ADDRESS_AND_PORT),
        ((Grade.PORT, Grade.REMOTE), Grade.REMOTE_AND_PORT),
        ((Grade.ADDRESS_AND_PORT, Grade.REMOTE), Grade.REMOTE_AND_PORT),
        ((Grade.PORT, Grade.INTAKE), Grade.INTAKE),
    ],
)
def test_only_a_failed_port_makes_another_failure_worse(grades, expected):
    assert combined(*grades) == expected


@pytest.mark.parametrize(
    "own, peer_routes, grade",
    [(NO_SUBNET, [], Grade.REMOTE), (NO_DEFAULT, ["0.0.0.0/0"], Grade.REMOTE), (NO_DEFAULT, [], Grade.LOST)],
)
def test_a_node_fails_without_its_subnet_or_a_default_route_that_another_has(own, peer_routes, grade):
    assert grade_attachment(own, [SOUND._replace(routes=peer_routes)]).grade == grade


def test_a_report_may_lack_the_interface_or_an_address():
    standing = grade_network({"ip": SILENT._replace(interface="")}, [{"other ip": SOUND}])
    assert standing == (Grade.DOUBTED, "no host answers on this node")


@pytest.mark.parametrize("is_outdated, grade", [(False, Grade.OUTDATED), (True, Grade.SOUND)])
def test_old_files_count_only_against_current_ones(is_outdated, grade):
    assert situation(a={"is_outdated": is_outdated}, b={"is_outdated": True}).grades["b"] == grade


@pytest.mark.parametrize("peer, count", [({}, 1), ({"runs_check": False}, 0), (FAILING, 0), (BANNED, 0)])
def test_a_rival_needs_a_check_that_vouches_for_it(peer, count):
    assert len(situation(b=peer).rivals(Grade.LINK)) == count


@pytest.mark.parametrize("fields", [dict(b={"runs_check": False}), dict(order="a")])
def test_a_node_without_a_check_or_that_the_scheduler_excludes_is_no_standby(fields):
    assert not situation(**fields).has_standby()


@pytest.mark.parametrize(
    "fault, fields, is_unanswered",
    [
        (TABLE, dict(), True),
        (TABLE, dict(b=HAS_TABLE), False),
        (TABLE, dict(holder="b"), False),
        (HANG, dict(is_hot=True, names="abc", a=FAILING, b=UNTESTED, c=UNTESTED), True),
        (HANG, dict(is_hot=True, names="abc", a=FAILING, b=PASSED, c=UNTESTED), False),
    ],
)
def test_for_which_answers_a_node_waits(fault, fields, is_unanswered):
    assert bans.nodes_without(fault, situation(**fields), Grade.GREETING)[1] == is_unanswered


@pytest.mark.parametrize(
    "fault, found_at, fields, gives_way",
    [
        (HANG, None, dict(a=FAILING), True),
        (HANG, None, dict(a=BANNED), False),
        (HANG, None, dict(a=FAILED), False),
        (TABLE, None, dict(a=FAILING, b=HAS_TABLE), False),
        (HANG, NOW, dict(a=FAILED, attempt=Attempt(NOW - 1, HANG)), False),
        (HANG, NOW, dict(a=FAILED, attempt=Attempt(NOW, HANG)), True),
        (TABLE, NOW, dict(a=FAILED, attempt=Attempt(NOW, TABLE), b=HAS_TABLE), True),
        (TABLE, NOW, dict(a=FAILED, attempt=Attempt(NOW, TABLE)), False),
    ],
)
def test_a_node_gives_way_for_a_fresh_or_a_confirmed_fault(fault, found_at, fields, gives_way):
    inquiry, evidence = Inquiry(found_at=found_at), Evidence(State.FAILED, fault)
    assert bans.inquire(inquiry, situation(**fields), evidence, Grade.GREETING, NOW)[1] == gives_way


@pytest.mark.parametrize(
    "evidence, grade, peer_network, expected",
    [
        (HUNG, Grade.GREETING, SOUND, True),
        (HUNG, Grade.GREETING, NO_SUBNET, False),
        (BAD_QUEUE, Grade.INTAKE, NO_SUBNET, True),
    ],
)
def test_a_node_is_better_only_if_it_stays_so_with_the_same_fault_of_postfix(evidence, grade, peer_network, expected):
    found = situation(network=NO_SUBNET, b={"report": {"ip": peer_network}})
    assert bans.has_better_network(found, evidence, grade) == expected


@pytest.mark.parametrize(
    "delays, network, is_worse, expected",
    [
        (Delays(), CABLE, True, dict(settled_at=NOW + 1 + bans.PUBLISH_SECONDS, hold_seconds=10, was_shared=False)),
        (Delays(), CABLE, False, dict(settled_at=None, hold_seconds=0, was_shared=True)),
        (Delays(was_shared=True), CABLE, True, dict(settled_at=NOW + 4)),
        (Delays(), NO_SUBNET, True, dict(settled_at=NOW + 4)),
        (Delays(), NO_DEFAULT, False, dict(patient_until=NOW, has_report=True)),
        (Delays(has_report=True), NO_DEFAULT, False, dict(patient_until=NOW + 300)),
        (Delays(has_report=True), None, False, dict(has_report=True)),
    ],
)
def test_which_delay_a_fault_of_the_network_begins(delays, network, is_worse, expected):
    later = bans.advance(delays, situation(network=network), is_worse, NOW)
    assert {name: getattr(later, name) for name in expected} == expected


@pytest.mark.parametrize(
    "network, is_banned, before, after",
    [
        (CABLE, True, None, NOW + 10),
        (CABLE, False, None, None),
        (SOUND, True, NOW + 1, NOW + 1),
        (SOUND, False, NOW + 1, None),
        (SOUND, True, NOW, None),
    ],
)
def test_a_hold_lasts_only_during_a_ban(network, is_banned, before, after):
    assert bans.with_hold(Delays(held_until=before), situation(network=network), is_banned, NOW).held_until == after


@pytest.mark.parametrize(
    "is_lasting, tests_network, is_held", [(True, True, True), (False, True, False), (True, False, False)]
)
def test_only_a_lasting_ban_waits_for_the_first_report(is_lasting, tests_network, is_held):
    settings = Settings("mx", "ip", 4, 1, 2, True, tests_network)
    found = situation(a={"has_lasting_ban": is_lasting}, network=None, settings=settings)
    assert bool(bans.hold_of(found, Evidence(), Delays(), NOW)) == is_held


@pytest.mark.parametrize("grade, expected", [(Grade.INTAKE, True), (Grade.GREETING, False)])
def test_a_node_is_needed_only_if_it_is_better_than_the_failed_one(grade, expected):
    assert bans.is_needed(situation(holder="b", b=FAILED), grade) == expected


@pytest.mark.parametrize(
    "grade, holder, peer, expected",
    [
        (Grade.DOUBTED, "b", {**PASSED, "grade": Grade.DOUBTED}, False),
        (Grade.DOUBTED, "b", SUSPECTED, True),
        (Grade.DOUBTED, "a", {**PASSED, "grade": Grade.OUTDATED}, True),
        (Grade.REMOTE, "a", {"grade": Grade.REMOTE}, True),
        (Grade.REMOTE, "a", {"grade": Grade.REMOTE_AND_PORT}, False),
        (Grade.INTAKE, "a", {"grade": Grade.INTAKE}, False),
    ],
)
def test_a_move_is_turned_round_only_if_no_other_node_is_as_good(grade, holder, peer, expected):
    assert bans.keeps_ban(situation(holder=holder, b=peer), grade, is_held=False) == expected


@pytest.mark.parametrize(
    "evidence, grade, fields, expected",
    [
        (BAD_QUEUE, Grade.INTAKE, dict(holder="b"), True),
        (BAD_QUEUE, Grade.INTAKE, dict(holder="b", b=BANNED), False),
        (BAD_QUEUE._replace(misses=1), Grade.INTAKE, dict(holder="b"), False),
        (Evidence(), Grade.LINK, dict(holder="b"), False),
        (Evidence(), Grade.LOST, dict(), True),
        (DOUBTED, Grade.DOUBTED, dict(), False),
        (Evidence(), Grade.SOUND, dict(holder="b", order="ab"), False),
    ],
)
def test_which_inferences_begin_a_ban(evidence, grade, fields, expected):
    assert bans.yields_by_inference(situation(**fields), evidence, Delays(patient_until=NOW), grade, NOW) == expected


@pytest.mark.parametrize("network, order, expected", [(CABLE, "ab", True), (SOUND, "ab", False), (CABLE, "ba", False)])
def test_only_a_preferred_node_with_a_bad_network_needs_a_lasting_ban(network, order, expected):
    assert bans.needs_lasting_ban(situation(holder="b", network=network, order=order)) == expected


@pytest.mark.parametrize(
    "holder, is_managed, verdict",
    [("a", False, Verdict.BANNED), ("b", False, Verdict.FAILED), ("b", True, Verdict.BANNED)],
)
def test_beside_an_unmanaged_resource_only_a_tested_postfix_begins_a_ban(holder, is_managed, verdict):
    assert (
        decide(facts_with(holder=holder, is_managed=is_managed), Memory(evidence=HUNG), NOW).memory.verdict is verdict
    )


@pytest.mark.parametrize(
    "evidence, fields, verdict",
    [
        (HUNG, dict(), Verdict.FAILING),
        (HUNG, dict(holder="b"), Verdict.FAILED),
        (BAD_QUEUE, dict(holder="b"), Verdict.FAILED),
        (DOUBTED, dict(holder="b"), Verdict.SUSPECTED),
        (DOUBTED, dict(is_hot=True), Verdict.NONE),
    ],
)
def test_the_verdict_during_an_inquiry_and_for_the_parts(evidence, fields, verdict):
    assert verdict_of(facts_with(**fields), evidence, is_inquiring=True) is verdict


@pytest.mark.parametrize(
    "evidence, fields, wake_at",
    [
        pytest.param(Evidence(), dict(addresses=(HELD,)), None, id="sound"),
        pytest.param(Evidence(), dict(names="a", network=NO_SUBNET), NOW + 1, id="the network fails"),
        pytest.param(Evidence(), dict(names="a", network=SILENT), NOW + 1, id="a silent link"),
        pytest.param(DOUBTED, dict(names="abc", holder="b"), NOW + 1, id="banned for a doubt"),
        pytest.param(HUNG, dict(), None, id="banned for a failure"),
        pytest.param(Evidence(), dict(addresses=(HELD._replace(is_changing=True),)), NOW + 1, id="an address changes"),
        pytest.param(Evidence(), dict(addresses=(VANISHED,)), NOW + 1, id="a repair is due"),
    ],
)
def test_when_a_node_decides_again_without_news(evidence, fields, wake_at):
    assert decide(facts_with(**fields), Memory(evidence=evidence), NOW).wake_at == wake_at


def test_a_moment_that_has_passed_wakes_nobody():
    assert earliest(NOW, [NOW - 1, None, NOW + 5]) == NOW + 5


@pytest.mark.parametrize("fault, expected", [(DOVECOT, True), (HANG, False), (None, False)])
def test_a_banned_node_repeats_an_attempt_only_for_a_hung_service(fault, expected):
    facts = facts_with(is_hot=True, a=BANNED, network=CABLE, attempt=Attempt(NOW, fault))
    decision = decide(facts, Memory(Verdict.BANNED), NOW)
    assert (decision.memory.verdict, decision.needs_attempt) == (Verdict.BANNED, expected)


@pytest.mark.parametrize("settled_at, is_waiting", [(NOW + 1, True), (NOW, False)])
def test_a_ban_for_the_network_ends_the_wait_for_answers(settled_at, is_waiting):
    memory = Memory(evidence=Evidence(State.FAILED, TABLE), delays=Delays(settled_at=settled_at))
    assert decide(facts_with(network=CABLE), memory, NOW).is_waiting == is_waiting


@pytest.mark.parametrize(
    "before, after, reason, logged",
    [
        (BANNED, Verdict.FAILED, "it hangs", "no other node is better"),
        (BANNED, Verdict.PASSED, "", "it is sound"),
        (FAILING, Verdict.FAILED, "it hangs", "it hangs"),
        (BANNED, Verdict.BANNED, "no carrier", "no carrier"),
    ],
)
def test_which_reason_is_logged_with_a_verdict(before, after, reason, logged):
    actions = publish(facts_with(a=before), after, Standing(Grade.GREETING, reason), after is Verdict.BANNED)
    assert [one.reason for one in actions if one.kind in (Do.SET_VERDICT, Do.SET_LASTING_BAN)] == [logged]


@pytest.mark.parametrize(
    "own, peer, kinds",
    [
        (PASSED, PASSED, [Do.SET_VERDICT]),
        (FAILING, PASSED, []),
        (PASSED, BANNED, []),
        (PASSED, {"has_lasting_ban": True}, []),
        (PASSED, {"lacks_agent": True}, []),
    ],
)
def test_a_node_that_begins_to_fail_deletes_only_the_pass_of_another(own, peer, kinds):
    actions = publish(facts_with(a=own, b=peer), Verdict.FAILING, Standing(), is_lasting=False)
    assert [one.kind for one in actions if one.subject == "b"] == kinds


def test_a_sound_node_has_no_reason_while_its_ban_waits_for_the_end_of_the_move():
    decision = decide(facts_with(a=BANNED), Memory(Verdict.BANNED), NOW)
    assert decision.memory.verdict is Verdict.BANNED
    assert Do.SET_REASON not in [one.kind for one in decision.actions]


def test_a_grade_is_published_as_a_number_and_a_verdict_as_a_word():
    actions = publish(facts_with(), Verdict.BANNED, Standing(Grade.LINK), is_lasting=True)
    assert [str(one.value) for one in actions] == ["128", "banned", "banned"]


HUNG_SERVICE = Evidence(State.FAILED, DOVECOT)
STOPPED_HOT = dict(is_hot=True, own=Node("a"), role=Role.NONE)


@pytest.mark.parametrize(
    "verdict, evidence, proven, fields, expected",
    [
        (Verdict.FAILED, HUNG_SERVICE, None, dict(a=FAILING), ["STAY mx", "RESTART dovecot"]),
        (Verdict.FAILED, HUNG_SERVICE, None, dict(a=FAILING, holder="b"), []),
        (Verdict.BANNED, Evidence(State.FAILING, DOVECOT), None, dict(a=FAILING, is_hot=True), []),
        (Verdict.SUSPECTED, DOUBTED, DOVECOT, dict(holder="b"), ["RESTART dovecot"]),
        (Verdict.BANNED, DOUBTED, DOVECOT, dict(holder="b"), ["RESTART dovecot"]),
        (Verdict.BANNED, HUNG_SERVICE, DOVECOT, dict(), []),
        (Verdict.BANNED, HUNG, None, dict(is_hot=True), ["RESTART mx"]),
        (Verdict.BANNED, HUNG, None, STOPPED_HOT, []),
        (Verdict.BANNED, HUNG._replace(restart_at=NOW), None, dict(is_hot=True), []),
    ],
)
def test_what_is_restarted(verdict, evidence, proven, fields, expected):
    decision = with_remedies(Decision(Memory(verdict, evidence=evidence), []), situation(**fields), proven, NOW)
    assert [f"{one.kind.name} {one.subject}" for one in decision.actions] == expected


@pytest.mark.parametrize(
    "verdict, fault, expected",
    [
        (Verdict.FAILED, HANG, True),
        (Verdict.FAILING, HANG, False),
        (Verdict.FAILED, HANG._replace(is_in_postfix=False), False),
        (Verdict.FAILED, HANG._replace(causes=("table",)), False),
    ],
)
def test_beside_a_node_without_a_link_only_a_proven_hang_restarts_postfix(verdict, fault, expected):
    assert restarts.restarts_postfix(situation(b=NO_LINK), verdict, fault) == expected


@pytest.mark.parametrize(
    "network, peer_grade, is_cleared",
    [(SOUND, Grade.ADDRESS, False), (SOUND, Grade.REMOTE, True), (NO_SUBNET, Grade.REMOTE, False)],
)
def test_a_crash_is_cleared_if_the_other_node_would_lose_the_remote_clients(network, peer_grade, is_cleared):
    found = situation(network=network, b={"grade": peer_grade}, crashed=("mx",))
    assert bool(restarts.retry_crashed(found)) == is_cleared
