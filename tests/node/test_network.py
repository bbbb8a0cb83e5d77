"""Tests the network's sensor, and the grades of its reports, on a simulated network."""

import unittest
from types import SimpleNamespace
from typing import Any, List, Set
from unittest.mock import patch

import pytest

from pulumi_pacemaker.decision.grades import Grade
from pulumi_pacemaker.decision.reach import grade_network
from pulumi_pacemaker.network import attachment, kernel, sensor
from pulumi_pacemaker.network.allowance import Allowance
from pulumi_pacemaker.network.attachment import Attachment
from pulumi_pacemaker.network.kernel import Route

ADDRESS, GATEWAY, OWN, PEER, CLIENT = (f"198.51.100.{host}" for host in (25, 1, 11, 12, 99))
SUBNET = Route("198.51.100.0/24", "eth1", "", OWN)
DEFAULT = Route("0.0.0.0/0", "eth1", GATEWAY, "")
FLAT_PEER = Attachment("", "eth1", PEER, SUBNET.destination)
ROUTED_PEER = FLAT_PEER._replace(gateways=[GATEWAY], routes=[DEFAULT.destination])
SECOND = "198.51.100.2"
BRANCH = Route("10.1.0.0/16", "eth1", SECOND, "")
VIAS = {DEFAULT.destination: [GATEWAY], BRANCH.destination: [SECOND]}
BRANCH_PEER = FLAT_PEER._replace(gateways=[GATEWAY, SECOND], routes=list(VIAS), vias=VIAS)
ACTIVE = {OWN: 24, ADDRESS: 24}


class SensorTest(unittest.TestCase):
    def setUp(self) -> None:
        self.alive: Set[str] = {GATEWAY, PEER, CLIENT}
        self.asked: Set[str] = set()
        self.addCleanup(patch.stopall)
        patch(
            "pulumi_pacemaker.network.frames.Port.ask", lambda _, hosts, floating: setattr(self, "asked", set(hosts))
        ).start()
        patch("pulumi_pacemaker.network.frames.Port.answers", lambda _: self.asked & self.alive).start()
        patch("pulumi_pacemaker.network.kernel.neighbours", lambda _: []).start()
        self.now = 0.0
        patch("pulumi_pacemaker.network.allowance.time", SimpleNamespace(monotonic=lambda: self.now)).start()
        self.sensor = sensor.Sensor(kernel.Tables({}, []), Allowance(), 3, 10)

    def fault(self, routes: List[Any], peer: Any, rounds: int = 12, nic: str = "", **link: Any) -> Any:
        eth1 = kernel.Link("eth1", 2, ["UP"], b"123456", {OWN: 24})._replace(**link)
        self.sensor.tables = kernel.Tables({"eth1": eth1}, routes)
        self.sensor.update(attachment.Scope({ADDRESS: nic}, [ADDRESS], ["10.9.0.0/16"]), [{ADDRESS: peer}])
        for _ in range(rounds):
            self.now += 0.25
            self.sensor.next_round()
        return self.sensor.report()[ADDRESS].fault

    def test_only_the_gateway_is_asked_while_it_answers(self) -> None:
        self.assertEqual(self.fault([SUBNET, DEFAULT], ROUTED_PEER), "")
        self.assertEqual(self.asked, {GATEWAY})

    def test_link(self) -> None:
        for nic in ("", "eth1"):
            self.assertEqual(self.fault([], ROUTED_PEER, nic=nic, flags=[]), "down")
            self.assertEqual(self.fault([SUBNET], FLAT_PEER, nic=nic, flags=["UP", "NO-CARRIER"]), "no-carrier")
        self.assertEqual(self.fault([SUBNET], FLAT_PEER, nic="eth9"), "down")

    def test_lost_routes_and_address(self) -> None:
        self.assertEqual(self.fault([SUBNET], ROUTED_PEER), "no-default-route")
        self.assertEqual(self.fault([DEFAULT], ROUTED_PEER), "no-route")
        self.assertEqual(self.fault([SUBNET, DEFAULT], ROUTED_PEER, addresses={ADDRESS: 24}), "no-address")

    def test_a_route_by_another_interface_is_lost_only_if_the_node_has_had_it(self) -> None:
        other = Route("0.0.0.0/0", "eth0", "192.0.2.1", "")
        self.assertEqual(self.fault([SUBNET, other], ROUTED_PEER), "")
        self.assertEqual(self.fault([SUBNET, DEFAULT, other], ROUTED_PEER), "")
        self.assertEqual(self.fault([SUBNET, other], ROUTED_PEER), "no-default-route")

    def test_nodes_may_differ(self) -> None:
        self.assertEqual(self.fault([], FLAT_PEER, nic="eth1", addresses={}), "")
        self.assertEqual(self.fault([SUBNET, DEFAULT], ROUTED_PEER._replace(routes=["10.0.0.0/8"])), "")

    def test_routes_that_move_with_the_address_are_not_published(self) -> None:
        moving = [Route("10.9.0.0/16", "eth1", GATEWAY, ""), Route("10.8.0.0/16", "eth1", GATEWAY, ADDRESS)]
        self.fault([SUBNET, DEFAULT._replace(source=ADDRESS), *moving], ROUTED_PEER)
        self.assertEqual(self.sensor.report()[ADDRESS].routes, ["0.0.0.0/0"])

    def test_a_dead_router_is_no_dead_port(self) -> None:
        self.alive.remove(GATEWAY)
        self.assertEqual(self.fault([SUBNET, DEFAULT], ROUTED_PEER, 5), "")
        self.assertFalse(self.sensor.is_conclusive())
        self.assertEqual(self.fault([SUBNET, DEFAULT], ROUTED_PEER), "no-gateway")

    def test_without_a_gateway_a_witness_tells_whose_port_is_dead(self) -> None:
        self.assertEqual(self.fault([SUBNET], FLAT_PEER), "")
        self.alive.remove(PEER)
        self.assertEqual(self.fault([SUBNET], FLAT_PEER, 2), "")
        self.assertEqual(self.fault([SUBNET], FLAT_PEER, 1), "silent")
        self.assertEqual(self.fault([SUBNET], FLAT_PEER._replace(fault="silent", witnesses=[CLIENT])), "")

    def test_many_silent_hosts_take_turns_within_the_allowance(self):
        witnesses = [f"198.51.100.{host}" for host in range(101, 113)]
        self.alive, rounds = {witnesses[-1]}, []
        for _ in range(20):
            spent = list(self.sensor.allowance.times)
            fault = self.fault([SUBNET, DEFAULT], ROUTED_PEER._replace(witnesses=witnesses), 1)
            rounds.append(len(self.asked) * (spent != list(self.sensor.allowance.times)))
        self.assertLessEqual(max(sum(rounds[first : first + 4]) for first in range(20)), 9)
        self.assertEqual((fault, self.sensor.hearings["eth1"].silence), ("", 0))

    def test_a_round_is_counted_although_the_next_one_has_no_room(self):
        self.alive.clear()
        self.assertEqual(self.fault([SUBNET, DEFAULT], ROUTED_PEER, 3), "")
        self.sensor.allowance.reserved = 9
        self.assertEqual(self.fault([SUBNET, DEFAULT], ROUTED_PEER, 1), "silent")

    def test_silence_proves_nothing_without_a_host_to_ask(self) -> None:
        self.alive.clear()
        self.assertEqual(self.fault([SUBNET], FLAT_PEER._replace(fault="no-carrier")), "")
        self.assertEqual(self.fault([SUBNET, DEFAULT], ROUTED_PEER, mac=b""), "")

    def grade(self, peer):
        return grade_network(self.sensor.report(), [{ADDRESS: peer}]).grade

    def test_the_default_route_does_not_hide_the_loss_of_a_route_through_another_gateway(self):
        self.alive.add(SECOND)
        self.assertEqual(self.fault([SUBNET, DEFAULT, BRANCH], BRANCH_PEER, addresses=ACTIVE), "")
        self.assertEqual(self.fault([SUBNET, DEFAULT], BRANCH_PEER, addresses=ACTIVE), "no-route")
        self.assertEqual(self.grade(BRANCH_PEER), Grade.LOST)

    def test_a_route_that_another_node_has_got_is_no_loss_for_the_active_node(self):
        self.fault([SUBNET, DEFAULT], BRANCH_PEER, addresses=ACTIVE)
        self.assertEqual(self.grade(BRANCH_PEER), Grade.DOUBTED)

    def test_a_route_whose_gateway_has_never_answered_is_not_missed(self):
        self.assertEqual(self.fault([SUBNET, DEFAULT], BRANCH_PEER._replace(unheard=[SECOND])), "")

    def test_a_second_gateway_does_not_hide_the_death_of_the_default_one(self):
        self.alive = {SECOND}
        self.assertEqual(self.fault([SUBNET, DEFAULT, BRANCH], BRANCH_PEER), "no-gateway")
        self.assertEqual(self.grade(BRANCH_PEER), Grade.REMOTE)
        self.assertEqual(self.grade(BRANCH_PEER._replace(mute=[GATEWAY])), Grade.DOUBTED)

    def test_a_dead_static_route_is_only_a_doubt(self):
        self.assertEqual(self.fault([SUBNET, BRANCH], FLAT_PEER), "no-gateway")
        self.assertEqual(self.grade(FLAT_PEER), Grade.DOUBTED)

    def test_a_node_fails_only_for_a_default_route_that_it_has_had(self):
        self.fault([SUBNET], ROUTED_PEER)
        self.assertEqual(self.grade(ROUTED_PEER), Grade.LOST)
        self.fault([SUBNET, DEFAULT], ROUTED_PEER)
        self.fault([SUBNET], ROUTED_PEER)
        self.assertEqual(self.grade(ROUTED_PEER), Grade.REMOTE)
        self.fault([SUBNET], FLAT_PEER)
        self.fault([SUBNET], ROUTED_PEER)
        self.assertEqual(self.grade(ROUTED_PEER), Grade.LOST)

    def test_a_node_without_the_route_is_not_better_while_the_router_is_away(self):
        active = FLAT_PEER._replace(fault="no-gateway", gateways=[SECOND], routes=[BRANCH.destination], mute=[SECOND])
        self.fault([SUBNET, Route("0.0.0.0/0", "eth0", "192.0.2.1", "")], active)
        self.assertEqual(self.grade(active), Grade.LOST)
        self.assertEqual(grade_network({ADDRESS: active}, [self.sensor.report()]).grade, Grade.DOUBTED)

    def test_a_node_with_nothing_to_test_proves_no_dead_port(self):
        self.alive.clear()
        self.fault([SUBNET], FLAT_PEER)
        self.assertEqual(
            [self.grade(FLAT_PEER), self.grade(FLAT_PEER._replace(is_untested=True))], [Grade.LINK, Grade.DOUBTED]
        )


@pytest.mark.parametrize("name, holder", [("lom1", "lom1"), ("lo", ""), ("lo0", ""), ("dummy0", "")])
def test_only_a_loopback_or_dummy_interface_does_not_hold_an_address(name, holder):
    tables = kernel.Tables({name: kernel.Link(name, 2, ["UP"], b"", {ADDRESS: 24})}, [])
    assert attachment.holder_of(tables, ADDRESS) == holder
