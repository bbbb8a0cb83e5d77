"""Kills the daemons of this node's Pacemaker that hang. The resources run on, and the daemons are started anew.

A node whose Pacemaker hangs stays a member of the cluster. Without fencing, no other node can then act in its place.
"""

import contextlib
import os
import pwd
import re
import select
import signal
import socket
import syslog
import time
from typing import Dict, Set

from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.base.owners import Process, output_of, owners_in, read_text

ANSWER_SECONDS = 5


def is_daemon(process: Process) -> bool:
    """Any user can give a process such a name, and can listen on an abstract socket."""
    if process.name != "corosync" and not process.name.startswith("pacemaker"):
        return False
    users = {0}
    with contextlib.suppress(KeyError):
        users.add(pwd.getpwnam("hacluster").pw_uid)
    found = re.search(r"(?m)^Uid:\s*(\d+)", read_text(f"/proc/{process.pid}/status"))
    return found is not None and int(found.group(1)) in users


def listening_daemons() -> Dict[Process, str]:
    """One abstract socket of each daemon of Pacemaker and of corosync. ss prints an @ for each zero byte of a name."""
    return {
        owner: name.replace("@", "\0")
        for line in output_of("ss", "-Hxlp")
        for name in re.findall(r"^u_str .*?\s(@\S+)", line)
        for owner in owners_in(line)
        if is_daemon(owner)
    }


def hung_among(daemons: Dict[Process, str]) -> Set[Process]:
    """A daemon whose main loop runs closes a connection on which nothing will come."""
    waiting: Dict[socket.socket, Process] = {}
    with contextlib.ExitStack() as sockets:
        hung = set()
        for daemon, name in daemons.items():
            channel = sockets.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK))
            try:
                channel.connect(name)
                channel.shutdown(socket.SHUT_WR)
                waiting[channel] = daemon
            except BlockingIOError:
                # Its backlog is full.
                hung.add(daemon)
            except OSError:
                continue
        end = time.monotonic() + ANSWER_SECONDS
        while waiting and time.monotonic() < end:
            for channel in select.select(list(waiting), [], [], max(0.0, end - time.monotonic()))[0]:
                del waiting[channel]
    return hung | set(waiting.values())


def kill_hung_daemons() -> None:
    """If corosync hangs, the daemons only wait for it, and the other nodes go on without this one."""
    hung = hung_among(listening_daemons())
    if any(one.name == "corosync" for one in hung):
        return
    for daemon in hung:
        log(syslog.LOG_ERR, f"killing {daemon.name}: it does not answer, and no node serves at the address")
        with contextlib.suppress(ProcessLookupError):
            os.kill(daemon.pid, signal.SIGKILL)
