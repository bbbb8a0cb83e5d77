"""Tests the network of this node in rounds, for the health check and for monitoring.

Silence is counted in rounds and not in seconds, so a process that gets no processor time finds no fault.
"""

from collections import defaultdict
from typing import DefaultDict, Dict, List, Set

from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.allowance import Allowance
from pulumi_pacemaker.network.attachment import (
    NO_LINK,
    Attachment,
    History,
    Report,
    Scope,
    compare,
    describe,
    holder_of,
)
from pulumi_pacemaker.network.frames import Port

MOST_WITNESSES = 4


class Hearing:
    """Remembers who answers on one interface."""

    def __init__(self, link: kernel.Link) -> None:
        self.port = Port(link)
        self.asked: Set[str] = set()
        self.answering: Set[str] = set()
        # The rounds in a row without any answer, and those without an answer of each host.
        self.silence = 0
        self.misses: Dict[str, int] = {}
        self.has_heard = self.is_waiting = False
        self.heard_gateways: Set[str] = set()
        self.witnesses: List[str] = []
        # The number of this interface's last round among all rounds, and the same for the last request to each host.
        self.turn = 0
        self.turns: Dict[str, int] = {}

    def end_round(self, gateways: Set[str]) -> None:
        self.is_waiting = False
        self.answering = self.port.answers()
        self.silence = 0 if self.answering or not self.asked else self.silence + 1
        self.misses.update({one: self.misses.get(one, 0) + 1 for one in self.asked})
        self.misses.update(dict.fromkeys(self.answering, 0))
        self.has_heard |= bool(self.answering)
        self.heard_gateways = (self.heard_gateways | self.answering) & gateways

    def begin_round(self, gateways: Set[str], peers: List[Attachment], floating: List[str], room: int) -> None:
        """Asks at most `room` hosts. One that answers comes first, and the others take turns."""
        link, self.is_waiting = self.port.link, True
        nodes = {one.own for one in peers if one.own and one.fault not in NO_LINK}
        known = gateways | nodes | {one for peer in peers for one in peer.gateways}
        if self.answering & known or not known:
            self.witnesses = []
        elif self.silence % 10 == 1:
            unsuited = {*known, *floating}
            self.witnesses = sorted([one for one in kernel.neighbours(link) if one not in unsuited][:MOST_WITNESSES])
        witnesses = {*self.witnesses, *(one for peer in peers for one in peer.witnesses)}
        if self.answering & gateways or not known:
            # Without a host that must answer, silence proves nothing.
            wanted = gateways
        elif self.answering & known:
            wanted = gateways | {min(self.answering & known)}
        else:
            wanted = (known | witnesses).difference(link.addresses)
        hosts = sorted(wanted, key=lambda one: (one not in known, self.turns.get(one, 0), one))
        hosts = sorted(hosts, key=lambda one: self.turns.get(one, 0)) if self.silence > 1 else hosts
        first = [one for one in hosts if one in self.answering][:1]
        self.asked = set(list(dict.fromkeys(first + hosts))[:room])
        self.turns = {one: self.turn if one in self.asked else self.turns.get(one, 0) for one in wanted}
        self.misses = {one: count for one, count in self.misses.items() if one in wanted}
        self.port.ask(self.asked, floating)


class Sensor:
    def __init__(self, tables: kernel.Tables, allowance: Allowance, silent_rounds: int, gateway_rounds: int) -> None:
        self.tables = tables
        self.allowance = allowance
        self.silent_rounds = silent_rounds
        self.gateway_rounds = gateway_rounds
        self.turn = 0
        self.scope = Scope({}, [], [])
        self.peers: List[Report] = []
        self.attachments: Report = {}
        self.histories: DefaultDict[str, History] = defaultdict(History)
        self.hearings: Dict[str, Hearing] = {}

    def peers_at(self, address: str) -> List[Attachment]:
        return [one[address] for one in self.peers if address in one]

    def update(self, scope: Scope, peers: List[Report]) -> None:
        """Derives all that needs no frames. It is called when the tables or the arguments have changed."""
        earlier, self.attachments = self.attachments, {}
        self.scope, self.peers = scope, peers
        for address, nic in scope.nics.items():
            others = self.peers_at(address)
            guesses = [one.interface for one in (earlier.get(address, Attachment()), *others)]
            own = describe(self.tables, scope, address, guesses)
            if not own.fault:
                is_active = bool(holder_of(self.tables, address))
                own = compare(self.tables, own, others, self.histories[address], bool(nic), is_active)
            self.attachments[address] = own
        hearings, self.hearings = self.hearings, {}
        for link in filter(None, (self.tables.links.get(one.interface) for one in self.attachments.values())):
            if link.mac:
                kept = hearings.get(link.name)
                self.hearings[link.name] = kept if kept and kept.port.link.number == link.number else Hearing(link)
                self.hearings[link.name].port.link = link

    def next_round(self) -> None:
        """An interface for which the allowance has no room misses the round, and comes first in the next one."""
        for name, hearing in sorted(self.hearings.items(), key=lambda one: one[1].turn):
            here = {address: one for address, one in self.attachments.items() if one.interface == name}
            gateways = {gateway for one in here.values() for gateway in one.gateways}
            if hearing.is_waiting:
                hearing.end_round(gateways)
            room = self.allowance.room() - self.allowance.reserved
            if room > 0:
                self.turn = hearing.turn = self.turn + 1
                peers = [one for address in here for one in self.peers_at(address)]
                hearing.begin_round(gateways, peers, self.scope.floating, room)
                self.allowance.spend(len(hearing.asked))
            if any(one.fault in NO_LINK for one in here.values()):
                # A switch may take half a minute to forward frames on a link that has come back.
                hearing.has_heard = False

    def heard(self) -> object:
        """All that a round can change in the report."""
        return [
            (one.silence, dict(one.misses), one.has_heard, one.heard_gateways, one.witnesses, bool(one.asked))
            for one in self.hearings.values()
        ]

    def report(self) -> Report:
        return {address: self.with_frames(one) for address, one in self.attachments.items()}

    def with_frames(self, own: Attachment) -> Attachment:
        hearing = self.hearings.get(own.interface)
        if hearing is None or own.fault in NO_LINK:
            return own._replace(is_untested=own.fault not in NO_LINK)
        mute = [one for one in own.gateways if hearing.misses.get(one, 0) >= self.gateway_rounds]
        fault = "no-gateway" if mute and own.fault != "no-default-route" else own.fault
        return own._replace(
            fault="silent" if hearing.silence >= self.silent_rounds else fault,
            # A single lost frame is not worth a new report.
            witnesses=hearing.witnesses if hearing.silence != 1 else [],
            mute=mute,
            unheard=[one for one in own.gateways if one not in hearing.heard_gateways],
            is_untested=not (hearing.asked and hearing.has_heard),
        )

    def is_conclusive(self) -> bool:
        """Whether the report has a fault, or else the hosts that should answer have done so."""
        return any(one.fault for one in self.report().values()) or all(map(self.is_proven, self.attachments.values()))

    def is_proven(self, own: Attachment) -> bool:
        hearing = self.hearings.get(own.interface)
        if hearing is None or not (hearing.asked or own.gateways):
            return True
        return hearing.has_heard and (not own.gateways or not hearing.heard_gateways.isdisjoint(own.gateways))
