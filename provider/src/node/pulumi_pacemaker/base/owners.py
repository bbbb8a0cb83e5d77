"""Finds the processes and the systemd units behind sockets. Only root sees the processes of other users' sockets."""

import os
import re
import subprocess
from typing import List, NamedTuple, Optional

from pulumi_pacemaker.base.limits import scaled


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


def output_of(*argv: str) -> List[str]:
    output = subprocess.check_output(argv, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=scaled(10))
    return output.decode("utf-8", "replace").splitlines()


def read_text(path: str) -> str:
    """Returns nothing for a process that has ended or is hidden."""
    try:
        # Each monitor reads a file of every process, and a buffered text file takes twice as long.
        with open(path, "rb", buffering=0) as file:
            return file.readall().decode("utf-8", "replace")
    except OSError:
        return ""


def read_processes(pids: List[str]) -> List[Process]:
    processes = []
    for pid in pids:
        head, _, tail = read_text(f"/proc/{pid}/stat").rpartition(")")
        if head:
            state, parent = tail.split()[:2]
            processes.append(Process(int(pid), head.partition("(")[2], int(parent), state in "Tt"))
    return processes


def all_processes() -> List[Process]:
    return read_processes([name for name in os.listdir("/proc") if name.isdigit()])


def owners_in(line: str) -> List[Process]:
    return read_processes(re.findall(r",pid=(\d+),", line))


def unit_of(process: Process) -> Optional[str]:
    found = re.search(r"(?m)^\d+:(?:name=systemd)?:.*/([^/\n]+\.service)\b", read_text(f"/proc/{process.pid}/cgroup"))
    return found.group(1) if found else None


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
    wildcard = [one for one in listening if one.local_host in ("*", "0.0.0.0", "::")]
    return [owner for one in exact or wildcard for owner in one.owners]


def listeners_of_path(path: str) -> List[Process]:
    def is_same(listed: str) -> bool:
        return os.path.basename(listed) == os.path.basename(real) and os.path.realpath(listed) == real

    real = os.path.realpath(path)
    return [owner for line in output_of("ss", "-Hxlnp") if any(map(is_same, line.split())) for owner in owners_in(line)]
