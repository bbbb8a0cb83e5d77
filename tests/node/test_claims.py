"""Tests which answers to ARP and neighbour discovery prove that another machine has an address."""

import socket
import struct
from types import SimpleNamespace
from unittest.mock import patch

import pytest

from pulumi_pacemaker.network import claims
from pulumi_pacemaker.network.kernel import Link, Route, Tables

ADDRESS, OWN, GATEWAY = "198.51.100.25", "198.51.100.11", "198.51.100.1"
LINK = Link("eth1", 2, ["UP", "LOWER_UP"], bytes([2, 0, 0, 0, 0, 1]), {OWN: 24})
TABLES = Tables({"eth1": LINK}, [Route("0.0.0.0/0", "eth1", GATEWAY, "")])
FIRST, SECOND, _ = claims.controls_of(LINK, ADDRESS, [])


def find(network, nic=""):
    """`network` has the addresses for which each machine answers."""

    def ask(_link, addresses, _floating, _rounds):
        answers = {one: {mac for mac, held in network.items() if one in held} for one in addresses}
        return {one: macs for one, macs in answers.items() if macs}

    with patch.object(claims, "ask", ask), patch("os.geteuid", lambda: 0):
        return claims.find_claims(TABLES, {ADDRESS: nic}, [], ["node"])


@pytest.mark.parametrize(
    "network, expected",
    [
        ({}, []),
        ({"old": [ADDRESS], "router": [GATEWAY]}, ["old"]),
        ({"old": [ADDRESS, FIRST], "other": [SECOND]}, ["old"]),
        ({"node": [ADDRESS]}, []),
        ({"router": [ADDRESS, GATEWAY]}, []),
        ({"cloud": [ADDRESS, FIRST, SECOND]}, []),
        ({"cloud": [ADDRESS, FIRST, SECOND], "old": [ADDRESS]}, ["old"]),
    ],
)
def test_only_a_machine_that_is_no_node_and_no_proxy_counts(network, expected):
    assert find(network).get(ADDRESS, []) == expected


def test_only_the_declared_interface_is_asked():
    assert find({"old": [ADDRESS]}, "eth2") == {}


@pytest.mark.parametrize("flags, expected", [(0x60, [("2001:db8::25", "02:00:00:00:00:99")]), (0x40, [])])
def test_an_advertisement_without_override_is_from_a_proxy(flags, expected):
    target = socket.inet_pton(socket.AF_INET6, "2001:db8::25")
    packet = struct.pack("B3xB3x16sBB6s", 136, flags, target, 2, 1, bytes([2, 0, 0, 0, 0, 0x99]))
    port = SimpleNamespace(sockets={6: None})
    with patch.object(claims, "packets_of", lambda _: [(packet, None)]):
        assert list(claims.answers_of(port)) == expected  # type: ignore[arg-type]
