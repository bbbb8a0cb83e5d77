"""What the gatekeeper's sensors make of the frames at the address."""

import socket
import struct
from unittest.mock import Mock

import pytest
from wire import (
    ADDRESS,
    CLIENT,
    GATEWAY,
    GATEWAY_MAC,
    GREATER_MAC,
    LINK,
    ORDERS,
    OWN,
    OWN_MAC,
    PEER,
    SECOND,
    SMALLER_MAC,
    Wire,
    announcement,
    answer,
    arp,
    request,
)

from pulumi_pacemaker.check.sights import Pace, Sights
from pulumi_pacemaker.decision.gate import Rival
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.announcer import Announcer
from pulumi_pacemaker.network.frames import packed
from pulumi_pacemaker.network.lookout import Frame, Lookout, frame_of

MAC, ADDRESS6 = GREATER_MAC, "2001:db8::25"
TARGET6, OTHER6 = "20010db8000000000000000000000025", "20010db8000000000000000000000001"
REQUEST, ANSWER = Frame(MAC, is_request=True), Frame(MAC, is_answer=True)
ANNOUNCEMENT, OTHER = Frame(MAC, is_announcement=True), Frame(MAC)
PACE, PATIENCE, NOW = Pace(1, 2, 4), 6, 100


@pytest.fixture
def wire(monkeypatch):
    return Wire(monkeypatch)


@pytest.mark.parametrize(
    "operation, sender, target, expected",
    [
        pytest.param("0001", "c633640c", "000000000000 c6336419", REQUEST, id="a request"),
        pytest.param("0001", "00000000", "000000000000 c6336419", REQUEST, id="a probe"),
        pytest.param("0002", "c6336419", "020000000002 c633640b", ANSWER, id="a reply"),
        pytest.param("0001", "c6336419", "ffffffffffff c6336419", ANNOUNCEMENT, id="a gratuitous request"),
        pytest.param("0002", "c6336419", "020000000003 c6336419", ANNOUNCEMENT, id="a gratuitous reply"),
        pytest.param("0002", "c6336419", "ffffffffffff c6336419", ANNOUNCEMENT, id="a gratuitous reply to all"),
        pytest.param("0002", "c6336419", "020000000002 c6336419", ANSWER, id="a proxy replies to an announcement"),
        pytest.param("0001", "c6336419", "000000000000 c6336401", OTHER, id="the holder asks for a client"),
        pytest.param("0002", "c6336401", "020000000002 c6336419", OTHER, id="a client replies to the holder"),
        pytest.param("0001", "c633641a", "000000000000 c633641a", OTHER, id="another address is announced"),
    ],
)
def test_a_padded_arp_packet(operation, sender, target, expected):
    packet = bytes.fromhex(f"0001 0800 06 04 {operation} 020000000003 {sender} {target}") + bytes(18)
    assert frame_of(packet, packed(ADDRESS)) == expected


@pytest.mark.parametrize(
    "packet, expected",
    [
        pytest.param(f"8700 1c2d 00000000 {TARGET6} 0101 020000000003", REQUEST, id="a solicitation"),
        pytest.param(f"8800 1c2d 60000000 {TARGET6} 0201 020000000003", ANSWER, id="a solicited advertisement"),
        pytest.param(f"8800 1c2d 20000000 {TARGET6} 0201 020000000003", ANNOUNCEMENT, id="an unsolicited one"),
        pytest.param(f"8800 1c2d 40000000 {TARGET6}", ANSWER._replace(mac=b""), id="one without an option"),
        pytest.param(f"8800 1c2d e0000000 {OTHER6} 0201 020000000003", OTHER, id="that of a router"),
        pytest.param(f"8700 1c2d 00000000 {OTHER6} 0101 020000000003", OTHER, id="a solicitation for a router"),
    ],
)
def test_a_packet_of_neighbour_discovery(packet, expected):
    assert frame_of(bytes.fromhex(packet), packed(ADDRESS6)) == expected


@pytest.mark.parametrize("address", [ADDRESS, ADDRESS6])
def test_another_node_understands_the_requests_and_announcements_of_this_one(wire, address):
    lookout = Lookout(LINK._replace(mac=MAC), address)
    lookout.ask([], [address])
    lookout.port.announce(address)
    assert [frame_of(one, packed(address)) for one in wire.sent] == [REQUEST, ANNOUNCEMENT]


def test_the_lookout_joins_the_group_to_which_the_requests_for_an_ipv6_address_go(wire):
    Lookout(LINK, ADDRESS6)
    assert [one[:16] for one in wire.options] == [packed("ff02::1:ff00:25")]


def test_own_and_short_packets_are_no_sign_of_life(wire):
    lookout = Lookout(LINK, ADDRESS)
    wire.waiting += [announcement(OWN_MAC), announcement(MAC)[:23]]
    lookout.listen({OWN_MAC}, NOW)
    assert (lookout.has_heard, lookout.claimant) == (False, None)


def test_each_machine_that_has_answered_is_one_neighbour(monkeypatch):
    def entry(host, mac=b"", number=LINK.number, state=2):
        family = socket.AF_INET6 if ":" in host else socket.AF_INET
        values = [(1, socket.inet_pton(family, host)), (2, mac)][: 1 + bool(mac)]
        parts = [struct.pack("HH", 4 + len(one), kind) + one + bytes(-len(one) % 4) for kind, one in values]
        return struct.pack("B3xiH2x", family, number, state) + b"".join(parts)

    table = [entry(ADDRESS, b"aaaaaa"), entry(CLIENT, b"cccccc"), entry("2001:db8::12", b"dddddd")]
    table += [entry("198.51.100.12", b"aaaaaa"), entry("198.51.100.13", b"aaaaaa"), entry(GATEWAY, state=0x20)]
    table += [entry("203.0.113.1", b"eeeeee", number=1), entry("224.0.0.22", b"ffffff", state=0x40)]
    monkeypatch.setattr(kernel, "dump", lambda *_: table)
    assert sorted(kernel.known_neighbours(LINK, 4, [ADDRESS])) == ["198.51.100.13", CLIENT]


class Rounds:
    """Asks and listens once a second, like the gatekeeper."""

    def __init__(self, wire):
        self.wire, self.now, self.sights = wire, NOW, Sights(ADDRESS, PATIENCE, Announcer(Mock(room=lambda: 9)))
        self.change_link()
        self.sights.forget(self.now)

    def hear(self, *packets):
        self.now += 1
        self.sights.ask(PACE)
        self.wire.waiting += packets
        self.sights.listen(self.now)

    def rivals(self, *rounds):
        return [self.hear(*one) or self.sights.rival(PACE, self.now) for one in rounds]

    def networks(self, count, missing_nodes=1):
        return [self.hear() or self.sights.has_network(PACE, missing_nodes, self.now) for _ in range(count)]

    def change_link(self, **fields):
        self.wire.link = self.wire.link._replace(**fields)
        self.sights.update(ORDERS.scope, self.wire.tables())


SOUND, HUNG = [answer(MAC), request(MAC), announcement(MAC)], [answer(MAC), request(MAC)]
ASKED_BY_OTHERS = [answer(MAC), request(GATEWAY_MAC), request(SMALLER_MAC)]


@pytest.mark.parametrize(
    "rounds, expected",
    [
        pytest.param([[]] * 3, "UNKNOWN UNKNOWN NONE", id="nobody is there"),
        pytest.param([[request(MAC)]] * 3, "UNKNOWN UNKNOWN NONE", id="others ask too"),
        pytest.param([SOUND, [], [], []], "ANNOUNCES ANNOUNCES ANSWERS NONE", id="the holder dies"),
        pytest.param([SOUND, HUNG, HUNG, SOUND], "ANNOUNCES ANNOUNCES FAILS ANNOUNCES", id="its Postfix hangs"),
        pytest.param([SOUND, HUNG, SOUND, HUNG, [answer(MAC)]], "ANNOUNCES " * 4 + "ANSWERS", id="frames are lost"),
        pytest.param([SOUND, ASKED_BY_OTHERS, ASKED_BY_OTHERS], "ANNOUNCES ANNOUNCES ANSWERS", id="clients ask"),
        pytest.param([HUNG] * 7, "ANSWERS " * 6 + "FAILS", id="no announcement has ever arrived"),
    ],
)
def test_what_another_machine_does_at_the_address(wire, rounds, expected):
    assert [one.name for one in Rounds(wire).rivals(*rounds)] == expected.split()


def test_a_machine_that_appears_late_has_the_whole_time_to_show_that_it_serves(wire):
    rivals = Rounds(wire).rivals(*[[]] * 20, *[[answer(MAC)]] * 7)
    assert rivals[-2:] == [Rival.ANSWERS, Rival.FAILS]


def test_time_without_requests_finds_no_fault(wire):
    rounds = Rounds(wire)
    rounds.hear(answer(MAC))
    assert rounds.sights.rival(PACE, NOW + 5) is Rival.ANSWERS
    assert rounds.sights.has_network(PACE, 1, NOW + 1000) is True


def test_a_new_test_forgets_the_frames_that_have_waited(wire):
    rounds = Rounds(wire)
    wire.waiting += SOUND
    rounds.sights.forget(NOW)
    assert rounds.rivals([]) == [Rival.UNKNOWN]


@pytest.mark.parametrize("mac, expected", [(GREATER_MAC, True), (SMALLER_MAC, False)])
def test_the_greater_ethernet_address_outranks(wire, mac, expected):
    rounds = Rounds(wire)
    rounds.hear(announcement(mac))
    assert rounds.sights.is_outranked() == expected


@pytest.mark.parametrize(
    "has_gateway, neighbours, hosts, expected",
    [
        pytest.param(True, [], [GATEWAY], [True] * 5, id="the gateway answers"),
        pytest.param(True, [CLIENT], [CLIENT], [True] * 5, id="only a neighbour answers"),
        pytest.param(True, [], [], [None] * 4 + [False], id="the gateway is silent"),
        pytest.param(False, [PEER], [], [True] * 5, id="the only neighbour may be the missing node"),
        pytest.param(False, [PEER, CLIENT], [], [None] * 4 + [False], id="more neighbours are silent"),
    ],
)
def test_whether_the_node_reaches_its_network(wire, has_gateway, neighbours, hosts, expected):
    wire.has_gateway, wire.neighbours, wire.hosts = has_gateway, neighbours, dict.fromkeys(hosts, GATEWAY_MAC)
    assert Rounds(wire).networks(5) == expected


def test_after_a_lost_carrier_silence_counts_until_the_switch_must_be_forwarding(wire):
    wire.has_gateway = False
    rounds = Rounds(wire)
    rounds.change_link(flags=["UP", "NO-CARRIER"])
    assert rounds.networks(1) == [False]
    rounds.change_link(flags=["UP"])
    assert rounds.networks(35)[-2:] == [False, True]


def test_the_gateway_is_not_asked_while_another_machine_answers(wire):
    wire.hosts[ADDRESS] = MAC
    rounds = Rounds(wire)
    assert [rounds.hear() or wire.asked() for _ in range(2)] == [[ADDRESS, GATEWAY], [ADDRESS]]


def test_a_link_without_ethernet_addresses_keeps_the_gate_open(wire):
    wire.link = LINK._replace(mac=b"")
    rounds = Rounds(wire)
    assert (rounds.rivals([]), rounds.networks(1), wire.sent) == ([Rival.NONE], [True], [])


def test_the_holder_asks_from_its_own_address_and_announces_each_address_that_it_has(wire):
    wire.hold(ADDRESS)
    rounds = Rounds(wire)
    rounds.hear()
    wire.sent.clear()
    rounds.sights.ask(PACE)
    rounds.sights.announce()
    assert wire.sent == [arp(1, OWN_MAC, OWN, ADDRESS), announcement(OWN_MAC)]
    wire.hold(ADDRESS, SECOND)
    rounds.change_link()
    rounds.sights.announce()
    assert wire.sent[2:] == [announcement(OWN_MAC), announcement(OWN_MAC, SECOND)]
