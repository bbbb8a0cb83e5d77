"""Tells what an SMTP session is doing. It asks only the kernel, so this also works inside TLS."""

import contextlib
import os
import re
import select
import struct
from pathlib import Path
from typing import Dict, List, NamedTuple, Set

from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.postfix import configuration
from pulumi_pacemaker.tasks import sockets

# The structure "pollfd" has the descriptor, the events that are asked for, and those that have happened.
POLLFD = struct.Struct("ihh")


class Session(NamedTuple):
    connection: sockets.Connection
    # Whether smtpd has answered all that it has received, and waits for its client.
    is_waiting: bool
    # Differs for each transaction. It is empty outside of one, and until smtpd has accepted a recipient.
    transaction: str


def proxy_filters(folder: str) -> Set[str]:
    """The values of smtpd_proxy_filter in main.cf and master.cf."""
    name = "smtpd_proxy_filter"
    lines = configuration.postconf(folder, "-omynetworks=", "-x", name)
    lines += configuration.postconf(folder, "-omynetworks=", "-Px")
    values = configuration.assignments(lines)
    return {value for key, value in values.items() if value and key.rpartition("/")[2] == name}


def sessions(connections: List[sockets.Connection], filters: Set[str]) -> Dict[sockets.Client, Session]:
    """Leaves out a connection that no smtpd has, such as one that waits for a free process or is in postscreen."""
    served = [one for one in connections if one.program == "smtpd"]
    # An smtpd that waits does not change its descriptors, so this comes first.
    waiting = [is_waiting(one) for one in served]
    links = transaction_links(filters) if served else set()
    return {one.client: Session(one, waits, transaction_of(one.pid, links)) for one, waits in zip(served, waiting)}


def is_waiting(connection: sockets.Connection) -> bool:
    """Whether the process is blocked in poll, for input from its client alone.

    Where root may not look into a process, the times of the last segments decide. They cannot order a reply and a
    command that have come within the same few milliseconds.
    """
    if connection.unread:
        return False
    try:
        call = Path(f"/proc/{connection.pid}/syscall").read_text().split()
        # The number of the call depends on the processor, so poll is recognized by its arguments.
        if call[2:3] != ["0x1"]:
            return False
        with open(f"/proc/{connection.pid}/mem", "rb", buffering=0) as memory:
            descriptor, events, _ = POLLFD.unpack(os.pread(memory.fileno(), POLLFD.size, int(call[1], 16)))
        return bool(descriptor == connection.descriptor and events == select.POLLIN)
    except PermissionError:
        return connection.segments_sent > 0 and connection.seconds_since_sent <= connection.seconds_since_received
    except (OSError, OverflowError, struct.error):
        return False


def transaction_links(filters: Set[str]) -> Set[str]:
    """The sockets that lead to a cleanup service or to a proxy filter, as /proc names them.

    Of the services in Postfix's folder "public", smtpd keeps a stream open only to cleanup, whatever that is called.
    """
    names = {os.path.basename(one[len("unix:") :]) for one in filters if one.startswith("unix:")}
    ports = {configuration.port_number(one.rpartition(":")[2]) for one in filters if not one.startswith("unix:")}
    listing = cluster.run(["ss", "-Hxn"]).decode("utf-8", "replace")
    inodes = [
        peer
        for path, peer in re.findall(r"(?m)^u_str +\S+ +\d+ +\d+ +(.+?) +\d+ +\* +(\d+)", listing)
        if Path(path).parent.name == "public" or Path(path).name in names
    ]
    for port in filter(None, ports):
        listing = cluster.run(["ss", "-Htne", f"dport = :{port}"]).decode("utf-8", "replace")
        inodes += re.findall(r" ino:(\d+)", listing)
    return {f"socket:[{one}]" for one in inodes}


def transaction_of(pid: int, links: Set[str]) -> str:
    """With speed_adjust, smtpd keeps a file open for its messages. That counts as one endless transaction."""
    targets = []
    with contextlib.suppress(FileNotFoundError):
        for descriptor in Path(f"/proc/{pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                targets.append(os.readlink(str(descriptor)))
    return min((one for one in targets if one in links or "/incoming/" in one), default="")
