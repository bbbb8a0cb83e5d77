"""Finds the processes and the systemd units behind sockets. Only root sees the processes of other users' sockets."""

import contextlib
import os
import re
from typing import List, NamedTuple, Optional

from pulumi_pacemaker.base.files import read_text
from pulumi_pacemaker.base.tools import output_of

# How ss prints the host of a socket that listens at all addresses.
WILDCARDS = ("*", "0.0.0.0", "::")


class Process(NamedTuple):
    pid: int
    name: str
    parent: int
    is_stopped: bool


class TcpSocket(NamedTuple):
    is_listening: bool
    # Whether connections wait for a process to accept them.
    has_backlog: bool
    is_backlog_full: bool
    # Whether a process has accepted the connection.
    is_accepted: bool
    local_host: str
    peer_port: str
    owners: List[Process]


def read_processes(pids: List[str]) -> List[Process]:
    processes = []
    for pid in pids:
        head, _, tail = read_text(f"/proc/{pid}/stat").rpartition(")")
        if head:
            state, parent = tail.split()[:2]
            processes.append(Process(int(pid), head.partition("(")[2], int(parent), state in "Tt"))
    return processes


def stat_fields(pid: Optional[int]) -> List[str]:
    """The fields of /proc/PID/stat from the state on, which follows the name. A process that has ended has none."""
    return read_text(f"/proc/{pid}/stat").rpartition(")")[2].split()


def open_files(pid: int) -> List[str]:
    """Leaves out the descriptors that are closed meanwhile, or that this user may not see."""
    folder, paths = f"/proc/{pid}/fd", []
    with contextlib.suppress(OSError):
        for name in os.listdir(folder):
            with contextlib.suppress(OSError):
                paths.append(os.readlink(f"{folder}/{name}"))
    return paths


def all_processes() -> List[Process]:
    return read_processes([name for name in os.listdir("/proc") if name.isdigit()])


def children_of(parent: Process) -> List[Process]:
    return [one for one in all_processes() if one.parent == parent.pid]


def owners_in(line: str) -> List[Process]:
    return read_processes(re.findall(r",pid=(\d+),", line))


def unit_of(process: Process) -> Optional[str]:
    found = re.search(r"(?m)^\d+:(?:name=systemd)?:.*/([^/\n]+\.service)\b", read_text(f"/proc/{process.pid}/cgroup"))
    return found.group(1) if found else None


def serving_unit_among(listeners: List[Process]) -> Optional[str]:
    """systemd itself holds the socket of a service that it starts on demand, so it does not count."""
    return next(filter(None, (unit_of(one) for one in listeners if one.pid != 1)), None)


def sockets_on(port: int) -> List[TcpSocket]:
    sockets = []
    for line in output_of("ss", "-Htanpe", f"sport = :{port}"):
        state, waiting, backlog, local, peer = line.split()[:5]
        is_listening = state == "LISTEN"
        # Of a listening socket, ss prints the connections that wait and their limit.
        is_full = is_listening and int(waiting) >= int(backlog)
        # A connection that still waits in the backlog has no inode.
        is_accepted = not is_listening and re.search(r"\bino:[1-9]", line) is not None
        host = local.rpartition(":")[0].partition("%")[0].strip("[]")
        has_backlog, peer_port = is_listening and int(waiting) > 0, peer.rpartition(":")[2]
        sockets.append(TcpSocket(is_listening, has_backlog, is_full, is_accepted, host, peer_port, owners_in(line)))
    return sockets


def listeners_at(sockets: List[TcpSocket], hosts: List[str]) -> List[Process]:
    listening = [one for one in sockets if one.is_listening]
    exact = [one for one in listening if one.local_host in hosts]
    wildcard = [one for one in listening if one.local_host in WILDCARDS]
    return [owner for one in exact or wildcard for owner in one.owners]


def listeners_of_path(path: str) -> List[Process]:
    def is_same(listed: str) -> bool:
        return os.path.basename(listed) == os.path.basename(real) and os.path.realpath(listed) == real

    real = os.path.realpath(path)
    return [owner for line in output_of("ss", "-Hxlnp") if any(map(is_same, line.split())) for owner in owners_in(line)]
