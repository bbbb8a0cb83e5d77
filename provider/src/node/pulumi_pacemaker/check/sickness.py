"""Takes a node out of the cluster that has the address, takes no mail, and whose disk or log hangs.

Pacemaker's daemons wait for both, so they can neither move the address nor be asked to, and corosync keeps the node a
member. A corosync that is stopped makes the other nodes fence this one, or test the address at their gates.
"""

import contextlib
import os
import select
import signal
import socket
import syslog
from pathlib import Path
from typing import Callable, List

from pulumi_pacemaker.base import log as system_log
from pulumi_pacemaker.base.children import Children, Errand
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.base.owners import all_processes
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.attachment import holder_of
from pulumi_pacemaker.pacemaker.daemons import is_daemon

# The pause between two runs of each test.
PAUSE_SECONDS = 1
# A freeze for a backup that ends within this time moves nothing.
SICK_SECONDS = 8
# The test of the machine waits for the end of a fault, so that only one process is ever blocked.
LONGEST_TEST_SECONDS = 86400
FOLDERS = ("/var/lib/pacemaker", "/var/log/pacemaker")


def await_machine() -> bool:
    """Returns when the log and the disks take data. One that refuses it keeps nobody waiting."""
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as channel:
        channel.connect(system_log.SOCKET)
        select.select([], [channel], [])
    for folder in FOLDERS:
        with contextlib.suppress(OSError):
            os.utime(folder)
            os.fsync(os.open(folder, os.O_RDONLY))
    return True


def signal_corosync(number: int) -> None:
    for process in all_processes():
        if process.name == "corosync" and is_daemon(process):
            os.kill(process.pid, number)


def remove_addresses(addresses: List[str]) -> None:
    for address in addresses:
        tables = kernel.read_tables()
        if holder_of(tables, address):
            kernel.delete_address(tables.links[holder_of(tables, address)], address)


class Sickness:
    def __init__(self, marker: Path) -> None:
        """`marker` exists while corosync is stopped, so that systemd lets it go on if the daemon ends."""
        self.marker = marker
        self.is_aside = False
        self.machine = Errand(Children(), LONGEST_TEST_SECONDS)
        self.intake = Errand(Children(), SICK_SECONDS / 2)
        self.removal = Errand(Children(), 30)
        self.has_failed = False

    def watch(self, takes_mail: Callable[[], bool], now: float) -> None:
        """Is called while the check is in doubt about a holder that another node could replace."""
        self.machine.repeat(await_machine, PAUSE_SECONDS)
        outcome = self.intake.result()
        if not self.machine.is_running or self.machine.began > now - SICK_SECONDS / 4:
            self.intake.discard()
            self.has_failed = False
            return
        self.has_failed = self.has_failed if outcome is None else outcome is not True
        self.intake.repeat(takes_mail, PAUSE_SECONDS)
        if self.has_failed and now >= self.machine.began + SICK_SECONDS:
            log(syslog.LOG_ERR, "stopping corosync: this node takes no mail, and its disk or its log hangs")
            self.marker.touch()
            self.is_aside = True
            signal_corosync(signal.SIGSTOP)

    def stay_aside(self, taken_addresses: List[str]) -> None:
        """Takes the addresses that this node still has although another one announces them."""
        if not self.machine.is_running:
            self.is_aside = self.has_failed = False
            signal_corosync(signal.SIGCONT)
            with contextlib.suppress(FileNotFoundError):
                self.marker.unlink()
            log(syslog.LOG_WARNING, "corosync goes on: it was stopped while the disk or the log of this node hung")
        elif taken_addresses:
            self.removal.repeat(lambda: remove_addresses(taken_addresses), PAUSE_SECONDS)
