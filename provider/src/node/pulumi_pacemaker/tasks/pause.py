"""The pause of new connections on the node that Postfix is about to leave."""

import contextlib
import os
import subprocess
import syslog
import time
from typing import Set, Tuple

from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.delivery import pauses
from pulumi_pacemaker.pacemaker import background
from pulumi_pacemaker.tasks import rules, sockets
from pulumi_pacemaker.tasks.stack import Stack, ports

POLL_SECONDS = 0.2
RENEWAL_SECONDS = 1
# How long a pause may outlast the grace period.
MAX_STOP_SECONDS = 120


def reuse_table_name(service: str) -> str:
    return f"pulumi-pacemaker-{service}-reuse"


class Sessions:
    """The open sessions during a pause. From the time `resets_from` on, one ends when its client reuses it."""

    def __init__(self, service: str, addresses: Set[str], resets_from: float) -> None:
        self.table = reuse_table_name(service)
        self.addresses = addresses
        self.resets_from = resets_from
        self.next_renewal = resets_from
        self.marks = rules.NO_MARKS
        self.has_table = False
        self.is_resetting = False
        self.has_warned = False
        # Only the client gets the reset, so the kernel still lists these sessions.
        self.ended: Set[Tuple[str, int]] = set()

    def count(self) -> int:
        clients = sockets.clients(ports(), self.addresses)
        if clients:
            self.end_reused()
        return len(set(clients) - self.gone())

    def gone(self) -> Set[Tuple[str, int]]:
        return self.ended | self.marks.cut

    def mark(self, marks: rules.Marks) -> None:
        if marks != self.marks:
            self.marks, self.next_renewal = marks, 0
            self.end_reused()

    def end_reused(self) -> None:
        """If nft or the kernel refuses the table, the sessions stay open, and the pause is not affected."""
        try:
            now = time.monotonic()
            if now >= self.next_renewal:
                ends_rset = now >= self.resets_from
                self.next_renewal = now + RENEWAL_SECONDS if ends_rset else self.resets_from
                rules.renew(self.table, rules.reuse_table(self.addresses, ports(), self.marks, ends_rset))
                self.has_table, self.is_resetting = True, ends_rset
            if self.has_table:
                self.ended |= rules.ended_clients(self.table)
        except subprocess.SubprocessError as error:
            if not self.has_warned:
                log(syslog.LOG_WARNING, f"connections that clients reuse may stay open: {error}")
            self.has_table, self.is_resetting, self.has_warned = False, False, True


def end(service: str) -> None:
    """Ends the pause, whoever has begun it."""
    with contextlib.suppress(FileNotFoundError):
        pauses.owner_file(service).unlink()
    rules.replace(pauses.table_name(service))
    rules.replace(reuse_table_name(service))


def end_if_abandoned(service: str, tables: Set[str]) -> None:
    if pauses.table_name(service) in tables and pauses.is_abandoned(service):
        end(service)


def take_ownership(service: str) -> None:
    """The file is replaced in one step, because a monitor that found it empty would end the pause."""
    background.replace(pauses.owner_file(service), str(os.getpid()))


def begin(service: str, addresses: Set[str], end_of_grace: float) -> None:
    """Pauses new connections, and starts the process that keeps up the pause and ends it."""
    table = rules.pause_table(addresses, ports())
    take_ownership(service)
    rules.replace(pauses.table_name(service), table)

    def work() -> None:
        try:
            keep_up(service, addresses, table, end_of_grace + MAX_STOP_SECONDS)
        finally:
            # A later stop may have begun another pause.
            if pauses.owner_of(service) in (None, os.getpid()):
                end(service)

    background.spawn(lambda: take_ownership(service), work)


def keep_up(service: str, addresses: Set[str], table: str, deadline: float) -> None:
    """Returns when the address has left, when Postfix listens here again, or when the planned stop is off."""
    renewed, has_stopped = time.monotonic(), False
    while pauses.owner_of(service) == os.getpid() and time.monotonic() < deadline:
        is_listening = sockets.is_listening(ports(), addresses)
        if (is_listening and has_stopped) or not addresses & sockets.local_addresses():
            return
        has_stopped = not is_listening
        if time.monotonic() >= renewed + RENEWAL_SECONDS:
            if is_listening and not Stack().is_leaving_as_planned():
                return
            # The whole table is written, so a reload of the firewall interrupts the pause only until now.
            rules.replace(pauses.table_name(service), table)
            renewed = time.monotonic()
        time.sleep(POLL_SECONDS)
