"""Tells the other hosts of the link that this node has a floating address."""

import time
from typing import Dict, Iterable

from pulumi_pacemaker.network.allowance import Allowance
from pulumi_pacemaker.network.attachment import holder_of
from pulumi_pacemaker.network.frames import Port
from pulumi_pacemaker.network.kernel import Tables


class Announcer:
    def __init__(self, allowance: Allowance) -> None:
        self.allowance = allowance
        self.ports: Dict[str, Port] = {}
        self.announced_at: Dict[str, float] = {}

    def announce(self, tables: Tables, addresses: Iterable[str]) -> None:
        """If the allowance has no room for all of them, the others come first the next time."""
        for address in sorted(addresses, key=lambda one: self.announced_at.get(one, 0)):
            link = tables.links.get(holder_of(tables, address))
            if link and link.mac and self.allowance.room():
                if link.name not in self.ports or self.ports[link.name].link.number != link.number:
                    self.ports[link.name] = Port(link)
                self.ports[link.name].link = link
                self.ports[link.name].announce(address)
                self.allowance.spend(1)
                self.announced_at[address] = time.monotonic()
