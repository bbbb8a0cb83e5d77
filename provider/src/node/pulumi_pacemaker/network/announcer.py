"""Tells the other hosts of the link that this node has a floating address."""

import time
from typing import Dict, Iterable

from pulumi_pacemaker.network.attachment import holder_of
from pulumi_pacemaker.network.frames import Port
from pulumi_pacemaker.network.kernel import Tables
from pulumi_pacemaker.network.rate_limit import RateLimit


class Announcer:
    def __init__(self, rate_limit: RateLimit) -> None:
        self.rate_limit = rate_limit
        self.ports: Dict[str, Port] = {}
        self.announced_at: Dict[str, float] = {}

    def announce(self, tables: Tables, addresses: Iterable[str]) -> None:
        """If the rate limit does not allow all of them, those that were left out come first the next time."""
        for address in sorted(addresses, key=lambda one: self.announced_at.get(one, 0)):
            link = tables.links.get(holder_of(tables, address))
            if link and link.mac and self.rate_limit.room():
                if link.name not in self.ports or self.ports[link.name].link.number != link.number:
                    self.ports[link.name] = Port(link)
                self.ports[link.name].link = link
                self.ports[link.name].announce(address)
                self.rate_limit.spend(1)
                self.announced_at[address] = time.monotonic()
