"""A test of Postfix that costs next to nothing. It asks only the kernel, and never connects."""

import math
import os
import re
from typing import Optional

from pulumi_pacemaker.base.backlog import has_had_clients, ungreeted_at
from pulumi_pacemaker.base.owners import read_text

# A master that works has a connection accepted within this time, unless all its smtpd processes are busy.
ACCEPT_SECONDS = 0.1
# Pacemaker learns from systemd that the master has ended. A verdict would interrupt the move that follows.
ENDED_SECONDS = 1
# How long after its last client a node still counts as having clients.
CLIENT_SECONDS = 60


class Suspicion:
    def __init__(self, port: int, greeting_seconds: float) -> None:
        self.port = port
        self.greeting_seconds = greeting_seconds
        self.counters = os.open("/proc/net/snmp", os.O_RDONLY)
        self.connections = self.count_connections()
        self.has_waiting_clients = False
        self.client_at = self.connected_at = self.running_at = -math.inf

    def count_connections(self) -> bytes:
        """PassiveOpens, the number of connections that the kernel has established for any server."""
        return bytes(re.findall(rb"Tcp:(?: -?\d+){5} (\d+)", os.pread(self.counters, 8192, 0))[0])

    def overlook_connections(self) -> None:
        """The connections since the last look were the check's own, or are found by `has_waiting_clients`."""
        self.connections, self.has_waiting_clients = self.count_connections(), True

    def has_clients(self, now: float) -> bool:
        return now < self.client_at + CLIENT_SECONDS

    def since(self, master: int, now: float) -> Optional[float]:
        """Since when Postfix has looked hung, if it does. `master` is the pid of its master, or 0."""
        earlier, self.connections = self.connections, self.count_connections()
        if self.connections != earlier:
            self.connected_at = now
            if now >= self.client_at + CLIENT_SECONDS / 2 and has_had_clients(self.port):
                self.client_at = now
        waiting = list(ungreeted_at(self.port)) if self.connections != earlier or self.has_waiting_clients else []
        self.has_waiting_clients = bool(waiting)
        moments = [
            now - one.seconds
            for one in waiting
            if one.seconds >= (self.greeting_seconds if one.is_accepted else ACCEPT_SECONDS)
        ]
        state = read_text(f"/proc/{master}/stat").rpartition(")")[2][1:2] if master else "S"
        if state not in ("T", "t", "Z", ""):
            self.running_at = now
        elif state in ("T", "t") or now >= self.running_at + ENDED_SECONDS:
            moments.append(self.running_at)
        return min(moments, default=None)
