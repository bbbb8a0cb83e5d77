"""Lets the monitors of the tasks "noreset" and "grace" work only after a change of the CIB or of nftables."""

import contextlib
import math
import socket

from pulumi_pacemaker.network.frames import packets_of
from pulumi_pacemaker.pacemaker import changes

NETLINK_NETFILTER = 12
NFTABLES_GROUP = 1 << 6
# Pacemaker writes the CIB's file a moment after a change, so the next monitor looks too.
LOOKS = 2
LONGEST_PAUSE_SECONDS = 120


class Triggers:
    def __init__(self) -> None:
        self.looks, self.looked_at = LOOKS, -math.inf
        self.firewall = None
        # On a kernel that refuses this, each monitor looks.
        with contextlib.suppress(OSError):
            firewall = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK, NETLINK_NETFILTER)
            firewall.bind((0, NFTABLES_GROUP))
            self.firewall = firewall

    def is_due(self, mark: changes.Mark, now: float) -> bool:
        """`mark` is the state of the CIB at the last look."""
        if self.firewall is None or list(packets_of(self.firewall)) or not mark or changes.sample(mark) != mark:
            self.looks = LOOKS
        if self.looks == 0 and now < self.looked_at + LONGEST_PAUSE_SECONDS:
            return False
        self.looks, self.looked_at = max(0, self.looks - 1), now
        return True
