"""Which address the check makes the source of mail. tests/cluster/postfix/sourceAddress.test.ts sends real mail."""

import socket
import time
from xml.etree import ElementTree

import pytest

from pulumi_pacemaker.check import sending
from pulumi_pacemaker.check.notes import Notes
from pulumi_pacemaker.network import sources
from pulumi_pacemaker.network.sources import Entry, Interfaces

OWN, HELD, SECOND = (Entry(f"198.51.100.{host}", 24, "eth1") for host in (11, 25, 26))
OWN6, HELD6 = (Entry(f"2001:db8:1::{host}", 64, "eth1") for host in (11, 25))
FLOATING = [HELD.ip, SECOND.ip, HELD6.ip]


@pytest.mark.parametrize(
    "entries, held, own",
    [
        ([HELD, SECOND, OWN], HELD, OWN),
        ([OWN], HELD, OWN),
        ([OWN._replace(ip="198.51.100.9", interface="eth0"), HELD, OWN], HELD, OWN),
        ([HELD, SECOND, Entry("192.0.2.11", 24, "eth1"), OWN6], HELD, None),
        ([HELD6, OWN6._replace(ip="2001:db8:1::9", is_deprecated=True), OWN6], HELD6, OWN6),
        ([HELD6, Entry("fe80::1", 64, "eth1"), Entry("fd00::11", 64, "eth1")], HELD6, None),
    ],
)
def test_the_own_address_is_a_fixed_one_of_the_same_subnet(entries, held, own):
    assert sources.own_entry(entries, held.ip, FLOATING) == own


@pytest.mark.parametrize(
    "entries, is_preferred",
    [
        ([HELD, OWN], True),
        ([OWN, HELD], False),
        ([HELD._replace(bits=32), OWN], False),
        ([HELD._replace(interface="lo"), OWN], False),
        ([OWN6, HELD6], True),
        ([HELD6._replace(is_deprecated=True), OWN6], False),
    ],
)
def test_an_address_is_demoted_only_where_that_changes_the_source(entries, is_preferred):
    held, own = sorted(entries, key=lambda one: one.ip not in FLOATING)
    assert sources.is_preferred(entries, held, own) == is_preferred


def test_a_missing_own_address_is_kept_until_it_has_been_absent_for_long_with_a_carrier(monkeypatch):
    notes = Notes({})

    def at(seconds, entries, with_carrier):
        monkeypatch.setattr(time, "monotonic", lambda: seconds)
        return sending.remember_own(notes, Interfaces(entries, with_carrier), [HELD.ip]).get(HELD.ip)

    assert at(0, [OWN, HELD], ["eth1"]) == OWN.cidr()
    assert at(1000, [HELD], []) == OWN.cidr()
    assert at(1299, [HELD], ["eth1"]) == OWN.cidr()
    assert at(1300, [HELD], ["eth1"]) is None
    assert at(1301, [HELD, OWN._replace(ip="198.51.100.9")], ["eth1"]) == "198.51.100.9/24"


@pytest.mark.parametrize(
    "agent, options, is_chosen",
    [
        ("IPsrcaddr", {"ipaddress": HELD6.ip}, True),
        ("Route", {"source": "2001:db8:1:0::25"}, True),
        ("IPaddr2", {"ip": HELD6.ip, "preferred_lft": "forever"}, True),
        ("IPaddr2", {"ip": HELD6.ip, "preferred_lft": "0"}, False),
        ("IPaddr2", {"ip": HELD6.ip}, False),
    ],
)
def test_a_resource_can_choose_the_floating_address(agent, options, is_chosen):
    pairs = "".join(f'<nvpair name="{name}" value="{value}"/>' for name, value in options.items())
    cib = f'<cib><primitive type="{agent}"><instance_attributes>{pairs}</instance_attributes></primitive></cib>'
    assert (HELD6.ip in sending.chosen_sources(ElementTree.fromstring(cib))) == is_chosen


def test_the_parity_of_a_port_tells_a_bound_socket_from_an_unbound_one():
    with socket.socket() as bound, socket.socket() as unbound:
        bound.bind(("127.0.0.1", 0))
        bound.listen(1)
        unbound.connect(bound.getsockname())
        assert unbound.getsockname()[1] % 2 == sources.unbound_parity() != bound.getsockname()[1] % 2
