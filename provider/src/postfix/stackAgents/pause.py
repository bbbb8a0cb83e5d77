"""The pause of new connections on the node that Postfix is about to leave."""

import contextlib
import math
import os
import time
from typing import List, Set

import pauses
import rules

RENEWAL_SECONDS = 1


def end(service: str) -> None:
    """Ends the pause, whoever has begun it."""
    with contextlib.suppress(FileNotFoundError):
        pauses.owner_file(service).unlink()
    rules.replace(pauses.table_name(service))


def end_if_abandoned(service: str) -> None:
    if rules.exists(pauses.table_name(service)) and pauses.is_abandoned(service):
        end(service)


class Pause:
    def __init__(self, service: str, addresses: Set[str], ports: List[int]) -> None:
        self.service = service
        self.content = rules.pause_table(addresses, ports)
        self.renewed = -math.inf

    def assign_to(self, pid: int) -> None:
        pauses.owner_file(self.service).write_text(str(pid))

    def is_mine(self) -> bool:
        return pauses.owner_of(self.service) == os.getpid()

    def renew_if_due(self) -> bool:
        """Writes the whole table, so a reload of the firewall interrupts the pause only until then."""
        if time.monotonic() < self.renewed + RENEWAL_SECONDS:
            return False
        rules.replace(pauses.table_name(self.service), self.content)
        self.renewed = time.monotonic()
        return True

    def release(self) -> None:
        """Ends the pause, unless a later stop has taken it over."""
        if pauses.owner_of(self.service) in (None, os.getpid()):
            end(self.service)
