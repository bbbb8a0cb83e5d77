"""Runs the gatekeeper's steps with its real sensors, on a fake clock, network, Pacemaker and Postfix.

Each test is a generator that changes the world, and yields the seconds for which the gatekeeper then runs.
"""

from concurrent.futures import Future
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from wire import (
    ADDRESS,
    GATEWAY,
    GATEWAY_MAC,
    GREATER_MAC,
    ORDERS,
    OWN,
    OWN_MAC,
    SMALLER_MAC,
    Wire,
    announcement,
    arp,
    request,
)

from pulumi_pacemaker.base import children
from pulumi_pacemaker.check import gatekeeper
from pulumi_pacemaker.decision.facts import Settings
from pulumi_pacemaker.network import allowance
from pulumi_pacemaker.network.announcer import Announcer

SETTINGS = Settings("mx", "ip", 2, 1, 2, True, True, True)
TICK_SECONDS = 0.05


def at_once(_children, work, _seconds):
    future: Future[object] = Future()
    future.set_result(work())
    return future


class World:
    def __init__(self, monkeypatch, folder):
        self.wire, self.now, self.request = Wire(monkeypatch), 1000.0, folder / "check.gate-request"
        self.published, self.missing_nodes, self.exchanges = "", 1, 0
        self.has_pacemaker = self.serves = self.other_greets = True
        # What the gatekeeper of the other machine sends once a second.
        self.others_frames = []
        self.orders, self.duplicates = ORDERS, Mock()
        self.kill_hung_daemons = Mock()
        clock = SimpleNamespace(monotonic=lambda: self.now)
        monkeypatch.setenv("OCF_RESKEY_CRM_meta_on_node", "a")
        monkeypatch.setenv("HA_RSCTMP", str(folder))
        monkeypatch.setattr(children, "time", clock)
        monkeypatch.setattr(allowance, "time", clock)
        monkeypatch.setattr(children.Children, "start", at_once)
        for name, value in dict(
            time=clock,
            log=Mock(),
            duplicates=self.duplicates,
            kill_hung_daemons=self.kill_hung_daemons,
            exchange_with_pacemaker=self.exchange,
            takes_mail=lambda request, _: self.other_greets if request.role == "remote" else self.serves,
        ).items():
            monkeypatch.setattr(gatekeeper, name, value)

    def wait(self, seconds):
        if int(self.now + seconds) > int(self.now):
            self.wire.waiting += self.others_frames
        self.now += seconds

    def exchange(self, _attribute, _node, value, _address):
        self.exchanges += 1
        if not self.has_pacemaker:
            return children.Failure()
        self.published = value
        return [value, self.missing_nodes, False]

    def other_holds(self, announces):
        self.wire.hosts[ADDRESS] = GREATER_MAC
        self.others_frames = [request(GREATER_MAC), *[announcement(GREATER_MAC)] * announces]

    def other_dies(self):
        del self.wire.hosts[ADDRESS]
        self.others_frames = []

    def announcements(self):
        """Returns their number since the last call."""
        sent, self.wire.sent = self.wire.sent, []
        return sent.count(announcement(OWN_MAC))

    def run(self, story):
        until, keeper = self.now, None
        while True:
            if self.now >= until:
                seconds = next(story, None)
                if seconds is None:
                    return
                until = self.now + seconds
            if self.has_pacemaker and self.now >= self.orders.at + SETTINGS.interval:
                self.orders = ORDERS._replace(at=self.now, serves=self.serves, published=self.published)
            announcer = Announcer(allowance.Allowance())
            keeper = keeper or gatekeeper.Gatekeeper("check", SETTINGS, self.orders, self.wire.tables(), announcer)
            self.keeper = keeper
            keeper.follow(self.orders)
            keeper.follow_tables(self.wire.tables())
            self.wait(min(max(0, keeper.step() - self.now), TICK_SECONDS) + 1e-6)


def story(tell):
    def test(monkeypatch, tmp_path):
        world = World(monkeypatch, tmp_path)
        world.run(tell(world))

    return test


def start_gate(world):
    """Returns the attribute that the CIB has at the moment at which the start ends."""
    world.request.touch()
    end = world.now + 3
    while world.request.exists():
        assert world.now < end
        yield 0
    return world.published


@story
def test_a_standby_sends_nothing_and_leaves_pacemaker_alone(world):
    world.other_holds(announces=True)
    yield 30
    assert (world.wire.sent, world.exchanges) == ([], 0)


@story
def test_a_holder_announces_once_a_second_and_leaves_pacemaker_alone(world):
    world.wire.hold(ADDRESS)
    yield 30
    assert (world.announcements(), world.exchanges) == (pytest.approx(30, abs=1), 0)


@story
def test_a_node_takes_over_from_a_dead_holder_and_has_a_score_until_the_cluster_is_whole(world):
    yield 1
    assert (yield from start_gate(world)) == ""
    assert world.duplicates.suspend_detection.called
    world.wire.hold(ADDRESS)
    yield 60
    assert world.published == "taken"
    world.missing_nodes = 0
    yield 20
    assert world.published == ""


@story
def test_the_start_ends_only_after_the_ban_and_the_gate_opens_when_the_holder_dies(world):
    world.other_holds(announces=True)
    yield 1
    assert (yield from start_gate(world)) == "served"
    world.other_greets = False
    yield 60
    assert (world.published, world.announcements()) == ("served", 0)
    world.other_dies()
    yield 2
    assert world.published == ""


@story
def test_the_gate_opens_for_good_when_the_holder_withholds_its_announcements(world):
    world.other_holds(announces=True)
    yield from start_gate(world)
    yield 5
    world.other_holds(announces=False)
    yield 3
    assert world.published == ""
    yield 10
    assert (yield from start_gate(world)) == ""


@story
def test_a_machine_without_a_gatekeeper_keeps_the_gate_closed_while_it_greets(world):
    world.wire.hosts[ADDRESS] = GREATER_MAC
    yield from start_gate(world)
    yield 60
    assert world.published == "served"
    world.other_greets = False
    yield 7
    assert world.published == ""


@story
def test_a_node_that_hears_no_host_is_cut_off_until_its_peers_return(world):
    world.wire.hosts.clear()
    assert (yield from start_gate(world)) == "cut-off"
    world.missing_nodes = 0
    yield 1
    assert world.published == ""


@story
def test_an_earlier_holder_gives_way_without_one_announcement(world):
    world.wire.hold(ADDRESS)
    yield 5
    world.announcements()
    world.other_holds(announces=True)
    yield 3
    assert (world.published, world.announcements()) == ("served", 0)


@story
def test_without_pacemaker_a_holder_tests_its_postfix_itself(world):
    world.wire.hold(ADDRESS)
    yield 5
    world.has_pacemaker = False
    for world.serves in (True, False, True):
        yield 10
        world.announcements()
        yield 10
        assert world.announcements() == pytest.approx(10 * world.serves, abs=1)


@story
def test_a_holder_whose_monitor_has_failed_asks_but_does_not_announce(world):
    world.wire.hold(ADDRESS)
    world.serves = False
    yield 3
    world.announcements()
    yield 5
    assert arp(1, OWN_MAC, OWN, ADDRESS) in world.wire.sent
    assert world.announcements() == 0


@story
def test_a_pause_ends_the_score(world):
    yield from start_gate(world)
    world.wire.hold(ADDRESS)
    yield 5
    world.wait(5)
    yield 1
    assert world.published == ""


@story
def test_a_new_gatekeeper_withdraws_the_ban_of_the_last_one_in_a_whole_cluster(world):
    world.published, world.missing_nodes = "served", 0
    yield 2
    assert world.published == ""


@story
def test_a_standby_looks_for_hung_daemons_only_after_the_announcements_have_ended(world):
    yield 30
    world.other_holds(announces=True)
    yield 30
    world.other_dies()
    yield 4
    assert not world.kill_hung_daemons.called
    yield 4
    assert world.kill_hung_daemons.called


@story
def test_a_holder_looks_for_hung_daemons_only_while_it_does_not_serve(world):
    world.wire.hold(ADDRESS)
    yield 30
    assert not world.kill_hung_daemons.called
    world.serves = False
    yield 8
    assert world.kill_hung_daemons.called


@story
def test_a_new_gatekeeper_does_not_announce_a_postfix_that_has_failed(world):
    world.wire.hold(ADDRESS)
    world.serves = False
    world.orders = ORDERS._replace(at=world.now, serves=False)
    yield 1.9
    assert world.announcements() == 0


@story
def test_a_proxy_that_answers_for_a_dead_holder_does_not_close_the_gate(world):
    world.other_holds(announces=True)
    yield 5
    world.other_dies()
    world.wire.hosts[ADDRESS], world.other_greets = GATEWAY_MAC, False
    yield 1
    assert (yield from start_gate(world)) == ""


@story
def test_a_holder_that_only_a_proxy_has_ever_answered_for_keeps_the_gate_closed(world):
    world.wire.hosts[ADDRESS] = GATEWAY_MAC
    assert (yield from start_gate(world)) == "served"
    yield 60
    assert world.published == "served"


@story
def test_a_machine_that_has_taken_over_while_this_node_heard_nothing_keeps_the_gate_closed(world):
    world.other_holds(announces=True)
    yield 5
    world.other_dies()
    world.wire.hosts.clear()
    assert (yield from start_gate(world)) == "cut-off"
    world.wire.hosts.update({GATEWAY: GATEWAY_MAC, ADDRESS: SMALLER_MAC})
    yield 10
    assert world.published == "served"


@story
def test_the_last_node_keeps_the_address_although_a_proxy_replies_to_its_announcements(world):
    world.wire.hold(ADDRESS)
    world.wire.hosts[ADDRESS] = GREATER_MAC
    world.others_frames = [arp(2, GREATER_MAC, ADDRESS, ADDRESS, OWN_MAC)]
    for _ in range(30):
        yield 1
        assert world.published != "served"
    assert (world.published, world.announcements()) == ("taken", pytest.approx(28, abs=2))


@story
def test_a_move_in_a_whole_cluster_suspends_the_duplicate_address_detection_only_on_the_next_holder(world):
    yield 1
    world.keeper.expect_address()
    assert world.duplicates.suspend_detection.call_count == 1
    world.wire.hold(ADDRESS)
    yield 1
    world.keeper.expect_address()
    assert world.duplicates.suspend_detection.call_count == 1


NEIGHBOURS = [f"198.51.100.{host}" for host in range(101, 109)]


@pytest.mark.parametrize(
    "has_gateway, answering, expected",
    [
        pytest.param(True, [GATEWAY, *NEIGHBOURS], "", id="all hosts answer"),
        pytest.param(True, NEIGHBOURS[1:], "", id="the gateway is silent"),
        pytest.param(False, NEIGHBOURS[-1:], "", id="only the last neighbour answers"),
        pytest.param(True, [], "cut-off", id="nobody answers"),
    ],
)
def test_a_test_of_the_gate_sends_at_most_nine_frames_in_a_second(
    monkeypatch, tmp_path, has_gateway, answering, expected
):
    world, times = World(monkeypatch, tmp_path), []
    wire, send = world.wire, world.wire.sendto
    wire.has_gateway, wire.neighbours, wire.hosts = has_gateway, NEIGHBOURS, dict.fromkeys(answering, GATEWAY_MAC)

    def send_and_note(*arguments):
        times.append(world.now)
        return send(*arguments)

    monkeypatch.setattr(wire, "sendto", send_and_note)

    def tell():
        assert (yield from start_gate(world)) == expected
        yield 10

    world.run(tell())
    assert max(sum(first <= one < first + 1 for one in times) for first in times) <= 9
