"""Finds the deliveries that are under way, by the queue files and the connections of Postfix's delivery agents."""

import contextlib
import os
import re
from typing import Dict, List, NamedTuple, Optional

from pulumi_pacemaker.base.owners import Process, output_of, read_processes, read_text
from pulumi_pacemaker.delivery.hops import Hop, Routes

# The programs that hand a message to a server. The others deliver it on this node.
CLIENTS = ("smtp", "lmtp")
AGENTS = (*CLIENTS, "local", "virtual", "pipe")


class Attempt(NamedTuple):
    program: str
    # The name of its service in master.cf.
    transport: str
    # It is None if the program has no connection to a server.
    hop: Optional[Hop]


def daemons_of(queue: str) -> List[Process]:
    """The children of the master that uses the queue directory."""
    master = read_text(os.path.join(queue, "pid/master.pid")).strip()
    with contextlib.suppress(OSError):
        if read_text(f"/proc/{master}/comm") == "master\n" and os.path.samefile(f"/proc/{master}/cwd", queue):
            processes = read_processes([name for name in os.listdir("/proc") if name.isdigit()])
            return [one for one in processes if str(one.parent) == master]
    return []


def open_files(process: Process) -> List[str]:
    folder, paths = f"/proc/{process.pid}/fd", []
    with contextlib.suppress(OSError):
        for name in os.listdir(folder):
            paths.append(os.readlink(os.path.join(folder, name)))
    return paths


def attempts_under_way(daemons: List[Process], routes: Routes) -> Dict[str, Attempt]:
    """By the id of the message."""
    peers = {
        int(pid): Hop("", host.strip("[]"), int(port))
        for line in output_of("ss", "-Htnp")
        for host, _, port in [line.split()[4].rpartition(":")]
        for pid in re.findall(r",pid=(\d+),", line)
    }
    found = {}
    for agent in (one for one in daemons if one.name in AGENTS):
        # The master passes the name of the service only if it differs from that of the program.
        named = re.search("\0-n\0([^\0]+)", read_text(f"/proc/{agent.pid}/cmdline"))
        transport = named.group(1) if named else agent.name
        hop = (peers.get(agent.pid) or routes.socket_file_of(transport)) if agent.name in CLIENTS else None
        for path in open_files(agent):
            if "/active/" in path:
                found[os.path.basename(path)] = Attempt(agent.name, transport, hop)
    return found
