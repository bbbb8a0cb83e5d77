"""The gatekeeper's sensor of the network: who is at the floating address, and whether this node is heard."""

import math
from typing import Dict, List, NamedTuple, Optional

from pulumi_pacemaker.check.brief import normal
from pulumi_pacemaker.decision.gate import Rival
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.announcer import Announcer
from pulumi_pacemaker.network.attachment import NO_LINK, Attachment, Scope, describe, holder_of
from pulumi_pacemaker.network.lookout import Lookout
from pulumi_pacemaker.network.sensor import MOST_WITNESSES

# A switch may take half a minute to forward frames on a link that has come back.
FORWARDING_SECONDS = 35
# A holder must notice that it is not heard before another node can take over.
UNHEARD_ROUNDS = 2
# A holder that nobody answers looks for new neighbours after this many rounds. Its clients may be on the segment.
RENEWAL_ROUNDS = 5


class Pace(NamedTuple):
    # The time between two requests.
    seconds: float
    # After this many without an answer, no other machine has the address. Twice as many show that no host is heard.
    rounds: int
    # How many hosts are asked in one round while it is in doubt that this node is heard.
    hosts: int = 1


class Sights:
    def __init__(self, address: str, patience: float, announcer: Announcer) -> None:
        """`patience` is how long a machine that only answers for the address may take to show that it takes mail."""
        self.address = normal(address)
        self.patience = patience
        self.announcer, self.allowance = announcer, announcer.allowance
        self.attachments: Dict[str, Attachment] = {}
        self.lookout: Optional[Lookout] = None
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
            self.lookout = None
        elif self.lookout and self.lookout.port.link.number == link.number:
            self.lookout.port.link = link
        else:
            self.lookout = Lookout(link, self.address)

    def is_held(self) -> bool:
        return bool(holder_of(self.tables, self.address))

    def forget(self, now: float) -> None:
        """A new test begins."""
        self.listen(now)
        self.served_at, self.witnesses, self.turn = now, None, 0
        if self.lookout:
            self.lookout.forget()

    def ask(self, pace: Pace) -> None:
        """As a rule, the answers to the watcher show that this node is heard. A holder leaves room to announce."""
        if self.lookout:
            if self.lookout.silence > 0:
                self.turn += len(self.asked)
            is_in_doubt = self.lookout.silence > 0 or not self.lookout.has_heard
            hosts = self.hosts() if is_in_doubt else []
            turn = self.turn % max(1, len(hosts))
            room = max(0, self.allowance.room() - 1 - self.is_held())
            self.asked = list(dict.fromkeys(hosts[turn:] + hosts[:turn]))[: min(pace.hosts, room)]
            self.lookout.ask(self.asked, self.scope.floating)
            self.allowance.spend(1 + len(self.asked))

    def hosts(self) -> List[str]:
        """The hosts take turns until one answers. The gateways come before each neighbour, in case a frame was lost."""
        is_stale = self.lookout and self.lookout.silence % RENEWAL_ROUNDS == RENEWAL_ROUNDS - 1 and self.is_held()
        if self.witnesses is None or is_stale:
            family = kernel.family_of(self.address)
            link = self.tables.links[self.own.interface]
            self.witnesses = kernel.known_neighbours(link, family, self.scope.floating)
        neighbours = [one for one in self.witnesses if one not in self.own.gateways][: 2 * MOST_WITNESSES]
        return [host for one in neighbours for host in (*self.own.gateways, one)] or self.own.gateways

    def listen(self, now: float) -> None:
        if self.own.fault in NO_LINK:
            self.link_lost_at = now
        if self.lookout:
            self.lookout.listen({one.mac for one in self.tables.links.values() if one.mac}, now)
            if self.lookout.is_announced(now) or self.lookout.claimant is None:
                self.served_at = now

    def rival(self, pace: Pace, now: float) -> Rival:
        lookout = self.lookout
        if lookout is None or lookout.unanswered > pace.rounds:
            self.served_at = now
            return Rival.NONE
        if lookout.is_announced(now):
            return Rival.ANNOUNCES
        if lookout.claimant is None:
            return Rival.UNKNOWN
        return Rival.FAILS if lookout.is_withheld() or now > self.served_at + self.patience else Rival.ANSWERS

    def is_outranked(self) -> bool:
        return self.lookout is not None and self.lookout.announcer > self.lookout.port.link.mac

    def hears_holder(self, now: float) -> bool:
        return self.lookout is not None and self.lookout.is_announced(now)

    def has_ever_heard_holder(self) -> bool:
        return self.lookout is not None and bool(self.lookout.announcers)

    def is_heard(self) -> bool:
        return self.own.fault not in NO_LINK and (self.lookout is None or self.lookout.silence < UNHEARD_ROUNDS)

    def has_network(self, pace: Pace, missing_nodes: int, now: float) -> Optional[bool]:
        """Without a host that must answer, silence proves nothing. Some of the neighbours are the missing nodes."""
        if self.own.fault in NO_LINK:
            return False
        must_hear = (
            self.own.gateways
            or len(self.witnesses or []) > missing_nodes
            or now < self.link_lost_at + FORWARDING_SECONDS
        )
        if self.lookout is None or not must_hear:
            return True
        # Each neighbour must have had its turn.
        if self.lookout.silence > max(2 * pace.rounds, 2 * MOST_WITNESSES // pace.hosts):
            return False
        return True if self.lookout.has_heard and self.lookout.silence < pace.rounds else None

    def announce(self) -> None:
        """The other nodes listen for the first address, so that is never left out."""
        self.announcer.announce(self.tables, [self.address])
        self.announcer.announce(self.tables, set(self.scope.nics) - {self.address})

    def ipv6_interfaces(self) -> Dict[str, str]:
        return {ip: one.interface for ip, one in self.attachments.items() if kernel.family_of(ip) == 6}
