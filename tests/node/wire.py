"""A node with one interface, whose sockets are queues. The packets are those of RFC 826."""

import socket
from typing import List

from pulumi_pacemaker.check.gatekeeper import Orders
from pulumi_pacemaker.intake.visit import Request
from pulumi_pacemaker.network import frames, kernel
from pulumi_pacemaker.network.attachment import Scope
from pulumi_pacemaker.network.kernel import Link, Route, Tables

ADDRESS, SECOND, GATEWAY, OWN, PEER, CLIENT = (f"198.51.100.{host}" for host in (25, 26, 1, 11, 12, 99))
SMALLER_MAC, OWN_MAC, GREATER_MAC, GATEWAY_MAC = (bytes([2, 0, 0, 0, 0, last]) for last in (1, 2, 3, 4))
LINK = Link("eth1", 2, ["UP"], OWN_MAC, {OWN: 24, "2001:db8::11": 64})
ORDERS = Orders(
    at=0,
    serves=True,
    published="",
    unit="postfix.service",
    request=Request(ADDRESS, 25, "running", [], [], 1, 1),
    scope=Scope({ADDRESS: "", SECOND: ""}, [ADDRESS, SECOND], []),
)


def arp(operation, mac, sender, target, receiver=bytes(6)):
    head = bytes.fromhex("0001 0800 06 04 00") + bytes([operation])
    return head + mac + socket.inet_aton(sender) + receiver + socket.inet_aton(target)


def request(mac):
    return arp(1, mac, PEER, ADDRESS)


def answer(mac, sender=ADDRESS):
    return arp(2, mac, sender, OWN, OWN_MAC)


def announcement(mac, address=ADDRESS):
    return arp(1, mac, address, address)


class Wire:
    """Takes the place of every socket, and of the kernel's tables."""

    def __init__(self, monkeypatch):
        self.link, self.has_gateway = LINK, True
        self.neighbours: List[str] = []
        self.waiting: List[bytes] = []
        self.sent: List[bytes] = []
        self.options: List[bytes] = []
        # The Ethernet address of the machine that answers for each IPv4 address.
        self.hosts = {GATEWAY: GATEWAY_MAC}
        monkeypatch.setattr(frames, "open_socket", lambda *_: self)
        monkeypatch.setattr(kernel, "read_tables", self.tables)
        monkeypatch.setattr(kernel, "known_neighbours", lambda *_: self.neighbours)

    def tables(self):
        routes = [Route("198.51.100.0/24", "eth1", "", OWN), Route("0.0.0.0/0", "eth1", GATEWAY, "")]
        return Tables({"eth1": self.link}, routes if self.has_gateway else routes[:1])

    def hold(self, *addresses):
        self.link = self.link._replace(addresses={**LINK.addresses, **dict.fromkeys(addresses, 24)})

    def recvfrom(self, _):
        if not self.waiting:
            raise BlockingIOError
        return self.waiting.pop(0), None

    def sendto(self, packet, _):
        self.sent.append(packet)
        sender, target = socket.inet_ntoa(packet[14:18]), socket.inet_ntoa(packet[24:28])
        if target in self.hosts and sender != target:
            self.waiting.append(answer(self.hosts[target], target))

    def sendmsg(self, parts, *_):
        self.sent.append(b"".join(parts))

    def setsockopt(self, _level, _name, value):
        self.options.append(value)

    def asked(self):
        """Returns the targets of the requests since the last call."""
        sent, self.sent = self.sent, []
        return [socket.inet_ntoa(one[24:28]) for one in sent if one[14:18] != one[24:28]]
