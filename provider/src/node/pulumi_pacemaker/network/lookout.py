"""Listens at a floating address for other machines, and tests whether this node hears any host at all.

Silence is counted in requests and not in seconds, so a process that gets no processor time finds no fault.
"""

import math
import socket
from typing import Iterator, List, NamedTuple, Optional, Set

from pulumi_pacemaker.network.frames import (
    ADVERTISEMENT,
    ARP_REPLY,
    BROADCAST,
    SOLICITATION,
    SOLICITED_FLAG,
    Port,
    packed,
    packets_of,
)
from pulumi_pacemaker.network.kernel import Link, family_of

# A holder announces its address once a second.
ANNOUNCEMENT_SECONDS = 1.5
# This many of its requests without an announcement show that its Postfix has failed.
WITHHELD_ANNOUNCEMENTS = 2
# Each start of the address is announced. For this long after an announcement, a machine that answers for the address
# and has never announced it is therefore a proxy. Without a recent one, a proxy may be all that is heard of a holder.
WITNESS_SECONDS = 30
# After this many requests without any frame, an announcement may have been missed.
DEAF_ROUNDS = 4


class Frame(NamedTuple):
    mac: bytes
    # At most one of these is set. All three are about the floating address.
    is_request: bool = False
    is_answer: bool = False
    is_announcement: bool = False


def frame_of(packet: bytes, address: bytes) -> Frame:
    if len(address) == 4:
        is_sender, is_target = packet[14:18] == address, packet[24:28] == address
        mac, is_reply = packet[8:14], packet.startswith(ARP_REPLY)
        # A proxy replies to an announcement with the same two addresses, but to the machine that has sent it.
        is_answer = is_sender and is_reply and not (is_target and packet[18:24] in (mac, BROADCAST, bytes(6)))
        is_request = is_target and not is_sender and not is_reply
        return Frame(mac, is_request, is_answer, is_sender and is_target and not is_answer)
    # The first option has the Ethernet address of the sender.
    mac, is_target = packet[26:32], packet[8:24] == address
    is_claim = is_target and packet[0] == ADVERTISEMENT
    is_answer = is_claim and bool(packet[4] & SOLICITED_FLAG)
    return Frame(mac, is_target and packet[0] == SOLICITATION, is_answer, is_claim and not is_answer)


class Lookout:
    def __init__(self, link: Link, address: str) -> None:
        self.port = Port(link, (SOLICITATION, ADVERTISEMENT))
        self.address = address
        self.channel: socket.socket = self.port.socket_for(family_of(address))
        if family_of(address) == 6:
            self.port.hear_requests_for(address)
        # The machines whose announcements have ever arrived. A switch may drop them, and pass requests.
        self.announcers: Set[bytes] = set()
        self.knows_holders_until = -math.inf
        self.forget()

    def forget(self) -> None:
        # The requests since another machine has last claimed the address, and since any frame has arrived.
        self.unanswered = self.silence = 0
        self.has_heard = False
        self.claimant: Optional[bytes] = None
        self.announcer = b""
        self.announced_at: Optional[float] = None
        self.withheld = 0

    def ask(self, hosts: List[str], floating: List[str]) -> None:
        """The hosts are asked too, to show that this node reaches its network."""
        self.unanswered, self.silence = self.unanswered + 1, self.silence + 1
        if self.silence > DEAF_ROUNDS:
            self.knows_holders_until = -math.inf
        self.port.ask([self.address, *hosts], floating)

    def frames(self) -> Iterator[Frame]:
        return (frame_of(packet, packed(self.address)) for packet, _ in packets_of(self.channel) if len(packet) >= 24)

    def listen(self, own_macs: Set[bytes], now: float) -> None:
        for frame in (one for one in self.frames() if one.mac not in own_macs):
            self.silence, self.has_heard = 0, True
            is_proxy = now < self.knows_holders_until and frame.mac not in self.announcers
            if (frame.is_answer and not is_proxy) or frame.is_announcement:
                self.unanswered, self.claimant = 0, frame.mac
            if frame.is_announcement:
                self.announcers.add(frame.mac)
                self.announcer, self.announced_at, self.withheld = frame.mac, now, 0
                self.knows_holders_until = now + WITNESS_SECONDS
            elif frame.is_request and frame.mac == self.claimant and frame.mac in self.announcers:
                self.withheld += 1

    def is_announced(self, now: float) -> bool:
        return self.announced_at is not None and now < self.announced_at + ANNOUNCEMENT_SECONDS

    def is_withheld(self) -> bool:
        return self.withheld >= WITHHELD_ANNOUNCEMENTS
