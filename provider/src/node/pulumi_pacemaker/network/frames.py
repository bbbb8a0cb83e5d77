"""Tests whether an interface passes frames in both directions, with ARP and IPv6 neighbour discovery.

Every host answers these, also one that drops ping.
"""

import contextlib
import socket
import struct
from typing import Any, Dict, Iterable, Iterator, List, Set, Tuple

from pulumi_pacemaker.network.kernel import Link, covers, family_of

ETH_P_ARP = 0x0806
ARP_REQUEST, ARP_REPLY = (struct.pack("!HHBBH", 1, 0x0800, 6, 4, operation) for operation in (1, 2))
BROADCAST = b"\xff" * 6
SOLICITATION, ADVERTISEMENT = 135, 136
OVERRIDE_FLAG, SOLICITED_FLAG = 0x20, 0x40
ICMP6_FILTER = 1
MOST_PACKETS = 10000


def packets_of(source: socket.socket) -> Iterator[Tuple[bytes, Any]]:
    """Empties a socket that does not block. It reports an error once if its link went down, or if it overflowed."""
    for _ in range(MOST_PACKETS):
        try:
            yield source.recvfrom(256)
        except BlockingIOError:
            return
        except OSError:
            continue


def packed(address: str) -> bytes:
    return socket.inet_pton(socket.AF_INET6 if family_of(address) == 6 else socket.AF_INET, address)


def solicited_group(address: str) -> bytes:
    return packed("ff02::1:ff00:0")[:13] + packed(address)[13:]


def open_socket(link: Link, family: int, icmp_types: Iterable[int] = (ADVERTISEMENT,)) -> socket.socket:
    if family == 4:
        opened = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        opened.bind((link.name, ETH_P_ARP))
        return opened
    opened = socket.socket(socket.AF_INET6, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.IPPROTO_ICMPV6)
    opened.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, link.name.encode())
    opened.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
    opened.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_LOOP, 0)
    blocked = [0xFFFFFFFF] * 8
    for one in icmp_types:
        blocked[one // 32] ^= 1 << one % 32
    opened.setsockopt(socket.IPPROTO_ICMPV6, ICMP6_FILTER, struct.pack("8I", *blocked))
    return opened


class Port:
    """Sends requests on one interface, and collects the answers."""

    def __init__(self, link: Link, icmp_types: Iterable[int] = (ADVERTISEMENT,)) -> None:
        self.link = link
        self.icmp_types = icmp_types
        self.sockets: Dict[int, socket.socket] = {}
        # A host that has answered the last request gets the next one without a broadcast.
        self.macs: Dict[str, bytes] = {}

    def socket_for(self, family: int) -> socket.socket:
        if family not in self.sockets:
            self.sockets[family] = open_socket(self.link, family, self.icmp_types)
        return self.sockets[family]

    def hear_requests_for(self, address: str) -> None:
        """The requests for an IPv6 address go to a multicast group."""
        membership = solicited_group(address) + struct.pack("I", self.link.number)
        self.socket_for(6).setsockopt(socket.IPPROTO_IPV6, socket.IPV6_JOIN_GROUP, membership)

    def ask(self, hosts: Iterable[str], floating: List[str]) -> None:
        """The sender is never a floating address, because the host would note that this node has it."""
        macs, self.macs = self.macs, {}
        for host in hosts:
            own = {one: bits for one, bits in self.link.addresses.items() if one not in floating}
            senders = [one for one in own if family_of(one) == family_of(host)]
            if len(senders) > 1:
                senders.sort(key=lambda one: not covers(f"{one}/{own[one]}", host))
            if family_of(host) == 4:
                self.send_arp([*senders, "0.0.0.0"][0], host, macs.get(host, BROADCAST))
            elif senders:
                group = socket.inet_ntop(socket.AF_INET6, solicited_group(host))
                self.send_icmp(senders[0], group, struct.pack("B7x16sBB", SOLICITATION, packed(host), 1, 1))

    def announce(self, address: str) -> None:
        if family_of(address) == 4:
            self.send_arp(address, address, BROADCAST)
        else:
            message = struct.pack("B3xB3x16sBB", ADVERTISEMENT, OVERRIDE_FLAG, packed(address), 2, 1)
            self.send_icmp(address, "ff02::1", message)

    def send_arp(self, sender: str, target: str, receiver: bytes) -> None:
        channel, request = self.socket_for(4), ARP_REQUEST + self.link.mac + packed(sender) + bytes(6) + packed(target)
        with contextlib.suppress(OSError):
            channel.sendto(request, (self.link.name, ETH_P_ARP, 0, 0, receiver))

    def send_icmp(self, sender: str, group: str, message: bytes) -> None:
        """The message ends with the head of the option for the Ethernet address."""
        channel, origin = self.socket_for(6), struct.pack("16sI", packed(sender), self.link.number)
        with contextlib.suppress(OSError):
            options = [(socket.IPPROTO_IPV6, socket.IPV6_PKTINFO, origin)]
            channel.sendmsg([message + self.link.mac], options, 0, (group, 0, 0, self.link.number))

    def answers(self) -> Set[str]:
        """The hosts that have answered this node since the last call."""
        hosts = set()
        for family, channel in self.sockets.items():
            for packet, origin in packets_of(channel):
                if len(packet) < 24:
                    continue
                if family == 4 and packet.startswith(ARP_REPLY) and packet[18:24] == self.link.mac:
                    host = socket.inet_ntoa(packet[14:18])
                    self.macs[host] = origin[4]
                    hosts.add(host)
                elif family == 6 and packet[0] == ADVERTISEMENT and packet[4] & SOLICITED_FLAG:
                    hosts.add(socket.inet_ntop(socket.AF_INET6, packet[8:24]))
        return hosts
