"""Ends the sessions of the smtpd processes that keep the old configuration.

No process is killed: the master would take that for a failed start, and close the service for a minute. smtpd instead
reads the end of its input, after it has sent the reply that it owes.
"""

import contextlib
import ctypes
import os
import select
import socket
import struct
import subprocess
import time
from typing import Iterator, List, NamedTuple, Set, Tuple

from pulumi_pacemaker.base.owners import Process, output_of, sockets_on
from pulumi_pacemaker.pacemaker import background
from pulumi_pacemaker.rollout.daemons import await_rest, children_of
from pulumi_pacemaker.rollout.leases import POLL_SECONDS
from pulumi_pacemaker.tasks import rules, sockets

PIDFD_OPEN, PIDFD_GETFD = 434, 438
# How long the open sessions may take to end by themselves.
PAUSE_SECONDS = 2
REST_SECONDS = 0.2
# How long a client may go on with the message that it is sending.
MESSAGE_SECONDS = 3600


class Session(NamedTuple):
    smtpd: Process
    connection: socket.socket


def sockets_of(process: Process) -> List[socket.socket]:
    """Duplicates of its sockets. There are none if the kernel is older than 5.6, or forbids this."""
    syscall = ctypes.CDLL(None).syscall
    handle = syscall(PIDFD_OPEN, process.pid, 0)
    if handle < 0:
        return []
    found = []
    with contextlib.suppress(OSError):
        for name in os.listdir(f"/proc/{process.pid}/fd"):
            descriptor = syscall(PIDFD_GETFD, handle, int(name), 0)
            if descriptor >= 0 and os.readlink(f"/proc/self/fd/{descriptor}").startswith("socket:"):
                found.append(socket.socket(fileno=descriptor))
            elif descriptor >= 0:
                os.close(descriptor)
    os.close(handle)
    return found


def sessions_of(daemons: List[Process], ports: List[int]) -> List[Session]:
    sessions = []
    for smtpd in (one for one in daemons if one.name == "smtpd"):
        for one in sockets_of(smtpd):
            with contextlib.suppress(OSError):
                address = one.getsockname()
                if isinstance(address, tuple) and address[1] in ports and one.getpeername():
                    sessions.append(Session(smtpd, one))
                    continue
            one.close()
    return sessions


def has_sessions(master: Process, ports: List[int]) -> bool:
    sessions = sessions_of(children_of(master), ports)
    for one in sessions:
        one.connection.close()
    return bool(sessions)


def addresses_of(master: Process, ports: List[int]) -> Set[str]:
    listeners = [one for port in ports for one in sockets_on(port) if one.is_listening]
    hosts = {one.local_host for one in listeners if any(owner.pid == master.pid for owner in one.owners)}
    return sockets.local_addresses() if hosts & {"*", "0.0.0.0", "::"} else hosts


@contextlib.contextmanager
def paused(master: Process, ports: List[int]) -> Iterator[None]:
    """Makes new clients wait if the node has nft, and gives the open sessions time to end. The pause has a lease."""
    table = f"pulumi-pacemaker-rollout-{min(ports)}"
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        rules.replace(table, rules.pause_table(addresses_of(master, ports), ports))
    try:
        deadline = time.monotonic() + PAUSE_SECONDS
        while has_sessions(master, ports) and time.monotonic() < deadline:
            time.sleep(0.02)
        yield
    finally:
        with contextlib.suppress(OSError, subprocess.SubprocessError):
            rules.replace(table)


class Traffic(NamedTuple):
    """The milliseconds since data has last passed, and the number of segments with data that smtpd has sent."""

    since_sent: int
    since_received: int
    segments_sent: int


def traffic_of(connection: socket.socket) -> Traffic:
    info = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 160)
    return Traffic(*struct.unpack("44xI4xI100xI", info))


def shut(connection: socket.socket, how: int) -> None:
    with contextlib.suppress(OSError):
        connection.shutdown(how)


def is_closed(connection: socket.socket) -> bool:
    poll = select.poll()
    poll.register(connection, select.POLLHUP)
    return bool(poll.poll(0))


def waits_for_daemon(smtpd: Process, unaccepted: Set[int]) -> bool:
    with contextlib.ExitStack() as stack:
        own = [stack.enter_context(one) for one in sockets_of(smtpd)]
        return any(os.fstat(one.fileno()).st_ino in unaccepted and not is_closed(one) for one in own)


def end_sessions(daemons: List[Process], ports: List[int]) -> None:
    """No daemon of the new configuration may be at work yet. A message that is on its way in may be completed."""
    sessions, sending = sessions_of(daemons, ports), []
    for session in sessions:
        traffic = traffic_of(session.connection)
        if traffic.since_received < traffic.since_sent:
            sending.append((session, traffic.segments_sent))
        else:
            shut(session.connection, socket.SHUT_RD)
    await_rest([one.smtpd for one in sessions], REST_SECONDS)
    rows = [line.split() for line in output_of("ss", "-Hxn")]
    unaccepted = {int(row[-3]) for row in rows if row[0] == "u_str" and row[-1] == "0"}
    for session in sessions:
        # Its next reply would depend on the answer of a new daemon.
        if waits_for_daemon(session.smtpd, unaccepted):
            shut(session.connection, socket.SHUT_RDWR)
        if not any(session is one for one, _ in sending):
            session.connection.close()
    if sending:
        end_after_reply(sending)


def end_after_reply(sending: List[Tuple[Session, int]]) -> None:
    """Leaves a process that ends each session as soon as smtpd has sent more than that number of segments."""

    def watch() -> None:
        deadline = time.monotonic() + MESSAGE_SECONDS
        while sending:
            for session, segments in list(sending):
                has_replied = traffic_of(session.connection).segments_sent != segments
                if has_replied or not os.path.exists(f"/proc/{session.smtpd.pid}") or time.monotonic() >= deadline:
                    shut(session.connection, socket.SHUT_RD)
                    session.connection.close()
                    sending.remove((session, segments))
            time.sleep(POLL_SECONDS)

    background.spawn(lambda: None, watch)
    for session, _ in sending:
        session.connection.close()
