"""Tests the decisions of the network's sensor and bans on a simulated network."""

import os
import tempfile
import unittest
from types import SimpleNamespace
from typing import Any, Dict, Iterable, List, Set
from unittest.mock import patch

from pulumi_pacemaker.check import bans
from pulumi_pacemaker.network import attachment, kernel, sensor
from pulumi_pacemaker.network.attachment import Attachment
from pulumi_pacemaker.network.kernel import Route

ADDRESS, GATEWAY, OWN, PEER, CLIENT = (f"198.51.100.{host}" for host in (25, 1, 11, 12, 99))
SUBNET = Route("198.51.100.0/24", "eth1", "", OWN)
DEFAULT = Route("0.0.0.0/0", "eth1", GATEWAY, "")
FLAT_PEER = Attachment("", "eth1", PEER, SUBNET.destination)
ROUTED_PEER = FLAT_PEER._replace(gateways=[GATEWAY], routes=[DEFAULT.destination])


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
        patch("pulumi_pacemaker.network.kernel.read_tables").start()
        self.sensor = sensor.Sensor(3, 10)

    def fault(self, routes: List[Any], peer: Any, rounds: int = 12, nic: str = "", **link: Any) -> Any:
        eth1 = kernel.Link("eth1", 2, ["UP"], b"123456", {OWN: 24})._replace(**link)
        self.sensor.tables = kernel.Tables({"eth1": eth1}, routes)
        self.sensor.update(attachment.Scope({ADDRESS: nic}, [ADDRESS], ["10.9.0.0/16"]), [{ADDRESS: peer}])
        for _ in range(rounds):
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

    def test_silence_proves_nothing_without_a_host_to_ask(self) -> None:
        self.alive.clear()
        self.assertEqual(self.fault([SUBNET], FLAT_PEER._replace(fault="no-carrier")), "")
        self.assertEqual(self.fault([SUBNET, DEFAULT], ROUTED_PEER, mac=b""), "")


class BansTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(patch.stopall)
        patch.dict(
            os.environ,
            HA_RSCTMP=folder.name,
            OCF_RESKEY_CRM_meta_on_node="a",
            OCF_RESKEY_address="ip",
            OCF_RESKEY_service="mx",
        ).start()
        self.now, self.can_serve = 1000.0, True
        self.results: Dict[str, str] = {}
        patch(
            "pulumi_pacemaker.pacemaker.cluster.publish",
            lambda _, node, result: self.results.update({node: result or ""}),
        ).start()
        patch("pulumi_pacemaker.pacemaker.cluster.would_serve", lambda *_: self.can_serve).start()
        patch("time.monotonic", lambda: self.now).start()
        patch("syslog.syslog").start()
        self.bans = bans.Bans("check", 1)

    def banned_seconds(self, seconds: int, own: str, other: str, reporting: Iterable[str] = "b") -> int:
        count = 0
        for _ in range(seconds):
            self.now += 1
            status: Any = SimpleNamespace(
                online={"a", "b"}, nodes={"a", "b"}, results=dict(self.results), read=self.now
            )
            others = {node: {ADDRESS: Attachment(other)} for node in reporting}
            self.bans.review(status, {ADDRESS: Attachment(own)}, others, self.now)
            count += self.results.get("a") == "banned"
        return count

    def test_the_ban_outlasts_the_fault(self) -> None:
        self.assertEqual(self.banned_seconds(10, "no-carrier", ""), 8)
        self.assertEqual(self.banned_seconds(100, "", ""), 9)

    def test_a_shared_fault_bans_nothing_although_the_nodes_notice_it_in_turn(self) -> None:
        steps = [(2, "silent", ""), (30, "silent", "silent"), (3, "silent", ""), (30, "", "")]
        self.assertEqual([self.banned_seconds(*step) for step in steps], [0, 0, 0, 0])

    def test_a_link_that_flaps_stays_banned(self) -> None:
        self.banned_seconds(3, "no-carrier", "")
        for pause in (8, 15, 30, 50, 50):
            self.assertEqual(self.banned_seconds(pause, "", "") + self.banned_seconds(1, "no-carrier", ""), pause + 1)
        self.assertEqual(self.banned_seconds(120, "", ""), 59)

    def test_the_ban_ends_as_soon_as_the_node_is_needed(self) -> None:
        self.assertTrue(self.banned_seconds(10, "no-route", ""))
        self.assertEqual(self.banned_seconds(1, "no-route", "no-carrier"), 0)
        self.assertTrue(self.banned_seconds(10, "no-route", ""))
        self.can_serve = False
        self.assertEqual(self.banned_seconds(10, "no-route", ""), 0)

    def test_a_node_without_a_report_is_not_better(self) -> None:
        self.assertEqual(self.banned_seconds(10, "down", "", ()), 0)

    def test_a_node_whose_postfix_fails_is_better_only_than_one_that_is_cut_off(self) -> None:
        self.results["b"] = "failed"
        self.assertEqual(self.banned_seconds(10, "no-address", ""), 0)
        self.assertTrue(self.banned_seconds(10, "down", ""))

    def test_an_earlier_ban_for_postfix_stays(self) -> None:
        self.results["a"] = "banned"
        self.banned_seconds(10, "down", "")
        self.assertEqual(self.banned_seconds(100, "", ""), 100)
        self.assertFalse(bans.ban_file("check").exists())
