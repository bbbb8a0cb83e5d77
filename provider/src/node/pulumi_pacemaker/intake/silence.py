"""Tells why a local Postfix has not greeted yet: a busy one from a hung one."""

import contextlib
import os
import re
import select
import socket
import time
from typing import List, NamedTuple

from pulumi_pacemaker.base.backlog import backlogs_on
from pulumi_pacemaker.base.owners import Process, TcpSocket, all_processes, listeners_at, read_text, sockets_on, unit_of
from pulumi_pacemaker.postfix.master import activity_of, has_spun

POLL_SECONDS = 0.1


class Waiting(NamedTuple):
    """A connection that waits for the greeting."""

    host: str
    port: int
    # It is empty if the connection was not established.
    own_port: str
    # How many processes the service may have; 0 for no limit.
    limit: int
    # The names that the systemd service of this Postfix may have.
    units: List[str]


def looks_stuck(port: int) -> bool:
    """Whether the kernel shows that a new client of the port may not be served. This does not connect."""
    with contextlib.suppress(OSError):
        if set(backlogs_on(port)) == {0} and not any(one.is_stopped for one in all_processes()):
            return False
    listening = [one for one in sockets_on(port) if one.is_listening]
    return not listening or any(one.has_backlog or any(owner.is_stopped for owner in one.owners) for one in listening)


def is_suspended(port: int) -> bool:
    """Whether a signal has stopped each process that could accept a connection."""
    owners = [owner for one in sockets_on(port) if one.is_listening for owner in one.owners]
    return bool(owners) and all(one.is_stopped for one in owners)


def cleanup_looks_stuck() -> bool:
    """Whether a connection waits for a cleanup process, or a signal has stopped one."""
    is_awaited = re.search(r"(?m) 02 +0 \S*cleanup\S*$", read_text("/proc/net/unix")) is not None
    return is_awaited or any(one.is_stopped and one.name == "cleanup" for one in all_processes())


def explain_silence(waiting: Waiting, seconds: float) -> str:
    """Returns "accepted" if a running smtpd has the connection, "screened" if postscreen has it, or an outcome.

    "screened and busy" means that postscreen has it while the smtpd processes serve other clients.
    """
    sockets = sockets_on(waiting.port)
    masters = [one for one in listeners_at(sockets, [waiting.host]) if one.name == "master"]
    own = [one for one in sockets if one.peer_port == waiting.own_port]
    holders = [owner for one in own for owner in one.owners if not owner.is_stopped]
    if any(holder.name != "postscreen" for holder in holders):
        return "accepted"
    if any(master.is_stopped for master in masters or masters_of(waiting.units)):
        return "suspended"
    # A firewall may have dropped the connection.
    if not own and not any(one.is_backlog_full for one in sockets):
        return "silent"
    if masters:
        if any(has_clients(master, sockets) and starts_services(master, seconds) for master in set(masters)):
            return "screened and busy" if holders else "busy"
        return "screened" if holders else "silent"
    # A user other than root sees the sockets, but not their processes.
    if any(one.is_accepted for one in own):
        return "accepted"
    return "busy" if 0 < waiting.limit <= sum(one.is_accepted for one in sockets) else "silent"


def masters_of(units: List[str]) -> List[Process]:
    return [one for one in all_processes() if one.name == "master" and unit_of(one) in units]


def has_clients(master: Process, sockets: List[TcpSocket]) -> bool:
    workers = [owner for one in sockets if not one.is_listening for owner in one.owners]
    return any(one.parent == master.pid and one.name != "postscreen" and not one.is_stopped for one in workers)


def starts_services(master: Process, seconds: float) -> bool:
    """Has the master start showq, which only reads the queue and has a process limit of its own."""
    with socket.socket(socket.AF_UNIX) as showq:
        showq.settimeout(seconds)
        try:
            # The master's working directory is the queue directory.
            showq.connect(os.path.join("/proc", str(master.pid), "cwd/public/showq"))
            deadline, activity = time.monotonic() + seconds, activity_of(master)
            while not select.select([showq], [], [], POLL_SECONDS)[0]:
                if time.monotonic() >= deadline or has_spun(activity, activity_of(master)):
                    return False
        except socket.timeout:
            return False
        except OSError:
            # master.cf has no showq service, which says nothing against the master.
            pass
    return True
