"""The gatekeeper's sensor of the network: who is at the floating address, and whether this node is heard."""

import math
from typing import Dict, List, NamedTuple, Optional

from pulumi_pacemaker.check.addresses import normal
from pulumi_pacemaker.decision.gate import Rival
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.announcer import Announcer
from pulumi_pacemaker.network.attachment import NO_LINK, Attachment, Scope, describe, holder_of
from pulumi_pacemaker.network.listener import AddressListener
from pulumi_pacemaker.network.sensor import MOST_WITNESSES

# A switch may take half a minute to forward frames on a link that has come back.
FORWARDING_SECONDS = 35
# A holder must notice that it is not heard before another node can take over.
UNHEARD_ROUNDS = 2
# A holder that nobody answers looks for new neighbours after this many rounds. Its clients may be on the segment.
RENEWAL_ROUNDS = 5


class ProbeRate(NamedTuple):
    # The time between two requests.
    seconds: float
    # After this many without an answer, no other machine has the address. Twice as many show that no host is heard.
    rounds: int
    # How many hosts are asked in one round while it is in doubt that this node is heard.
    hosts: int = 1


class GateSensor:
    def __init__(self, address: str, patience: float, announcer: Announcer) -> None:
        """`patience` is how long a machine that only answers for the address may take to show that it takes mail."""
        self.address = normal(address)
        self.patience = patience
        self.announcer, self.rate_limit = announcer, announcer.rate_limit
        self.attachments: Dict[str, Attachment] = {}
        self.listener: Optional[AddressListener] = None
        self.witnesses: Optional[List[str]] = None
        self.served_at = 0.0
        self.link_lost_at = -math.inf
        # The hosts of the last round, and the place of the first of them among all hosts.
        self.asked: List[str] = []
        self.turn = 0

    def update(self, scope: Scope, tables: kernel.Tables) -> None:
        self.scope, self.tables = scope, tables
        earlier = {ip: [one.interface] for ip, one in self.attachments.items()}
        self.attachments = {ip: describe(tables, self.scope, ip, earlier.get(ip, [])) for ip in self.scope.nics}
        self.own = self.attachments.get(self.address, Attachment())
        link = tables.links.get(self.own.interface)
        if not link or not link.mac:
            self.listener = None
        elif self.listener and self.listener.port.link.number == link.number:
            self.listener.port.link = link
        else:
            self.listener = AddressListener(link, self.address)

    def is_held(self) -> bool:
        return bool(holder_of(self.tables, self.address))

    def forget(self, now: float) -> None:
        """A new test begins."""
        self.listen(now)
        self.served_at, self.witnesses, self.turn = now, None, 0
        if self.listener:
            self.listener.forget()

    def ask(self, rate: ProbeRate) -> None:
        """Asks who has the address. Other hosts are asked too if no frame has arrived since the last request.

        Usually the answers to the watcher's requests are such frames. A holder keeps one frame of the rate limit for
        its announcement.
        """
        if self.listener:
            if self.listener.silence > 0:
                self.turn += len(self.asked)
            is_in_doubt = self.listener.silence > 0 or not self.listener.has_heard
            hosts = self.hosts() if is_in_doubt else []
            turn = self.turn % max(1, len(hosts))
            room = max(0, self.rate_limit.room() - 1 - self.is_held())
            self.asked = list(dict.fromkeys(hosts[turn:] + hosts[:turn]))[: min(rate.hosts, room)]
            self.listener.ask(self.asked, self.scope.floating)
            self.rate_limit.spend(1 + len(self.asked))

    def hosts(self) -> List[str]:
        """The hosts take turns until one answers. The gateways come before each neighbour, in case a frame was lost."""
        is_stale = self.listener and self.listener.silence % RENEWAL_ROUNDS == RENEWAL_ROUNDS - 1 and self.is_held()
        if self.witnesses is None or is_stale:
            family = kernel.family_of(self.address)
            link = self.tables.links[self.own.interface]
            self.witnesses = kernel.known_neighbours(link, family, self.scope.floating)
        neighbours = [one for one in self.witnesses if one not in self.own.gateways][: 2 * MOST_WITNESSES]
        return [host for one in neighbours for host in (*self.own.gateways, one)] or self.own.gateways

    def listen(self, now: float) -> None:
        if self.own.fault in NO_LINK:
            self.link_lost_at = now
        if self.listener:
            self.listener.listen({one.mac for one in self.tables.links.values() if one.mac}, now)
            if self.listener.is_announced(now) or self.listener.claimant is None:
                self.served_at = now

    def rival(self, rate: ProbeRate, now: float) -> Rival:
        listener = self.listener
        if listener is None or listener.unanswered > rate.rounds:
            self.served_at = now
            return Rival.NONE
        if listener.is_announced(now):
            return Rival.ANNOUNCES
        if listener.claimant is None:
            return Rival.UNKNOWN
        return Rival.FAILS if listener.is_withheld() or now > self.served_at + self.patience else Rival.ANSWERS

    def is_outranked(self) -> bool:
        return self.listener is not None and self.listener.announcer > self.listener.port.link.mac

    def hears_holder(self, now: float) -> bool:
        return self.listener is not None and self.listener.is_announced(now)

    def has_ever_heard_holder(self) -> bool:
        return self.listener is not None and bool(self.listener.announcers)

    def is_heard(self) -> bool:
        return self.own.fault not in NO_LINK and (self.listener is None or self.listener.silence < UNHEARD_ROUNDS)

    def has_network(self, rate: ProbeRate, missing_nodes: int, now: float) -> Optional[bool]:
        """Without a host that must answer, silence proves nothing. Some of the neighbours are the missing nodes."""
        if self.own.fault in NO_LINK:
            return False
        must_hear = (
            self.own.gateways
            or len(self.witnesses or []) > missing_nodes
            or now < self.link_lost_at + FORWARDING_SECONDS
        )
        if self.listener is None or not must_hear:
            return True
        # Each neighbour must have had its turn.
        if self.listener.silence > max(2 * rate.rounds, 2 * MOST_WITNESSES // rate.hosts):
            return False
        return True if self.listener.has_heard and self.listener.silence < rate.rounds else None

    def announce(self) -> None:
        """The other nodes listen for the first address, so that is never left out."""
        self.announcer.announce(self.tables, [self.address])
        self.announcer.announce(self.tables, set(self.scope.nics) - {self.address})

    def ipv6_interfaces(self) -> Dict[str, str]:
        return {ip: one.interface for ip, one in self.attachments.items() if kernel.family_of(ip) == 6}
