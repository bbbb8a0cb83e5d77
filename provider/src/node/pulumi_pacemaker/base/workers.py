"""Tells a server whose workers are all taken from a hung one. Neither answers a new connection.

A server is busy while it has an open session that it has taken up. A hung server takes up no further session, and
Postfix ends the earlier ones at its own time limits, so new clients do not keep it busy. Everything here comes from the
kernel, and nothing from what a client has sent.
"""

import os
import re
import subprocess
from typing import List, NamedTuple, Tuple, Union

from pulumi_pacemaker.base.owners import Process, output_of, owners_in
from pulumi_pacemaker.base.threads import is_stuck

# The path of a socket, or the addresses of a host and a port.
Place = Union[str, Tuple[List[str], int]]

WILDCARDS = ("*", "0.0.0.0", "::")


class Connection(NamedTuple):
    """An open connection that the server has accepted. Each list is empty if its processes cannot be seen."""

    servers: List[Process]
    clients: List[Process]
    # Whether the server has sent anything. The kernel tells that only for TCP.
    is_answered: bool
    has_unread_data: bool


class Sight(NamedTuple):
    connections: List[Connection]
    # Whether further connections wait to be accepted.
    has_backlog: bool


class Line(NamedTuple):
    """A socket as ss prints it."""

    state: str
    # The bytes that have not been read. Of a listening socket, the connections that wait.
    waiting: int
    # A host or a path, and a port or an inode.
    local: Tuple[str, str]
    peer: Tuple[str, str]
    text: str

    def has(self, field: str) -> bool:
        return re.search(rf"\s{field}:[1-9]", self.text) is not None


def sessions_at(place: Place, greets: bool) -> List[Connection]:
    """The sessions for which the server may be at work. `greets` says that it speaks first in its protocol."""
    try:
        connections, has_backlog = look_at_path(place) if isinstance(place, str) else look_at_port(*place)
    except (OSError, subprocess.SubprocessError):
        return []
    # A server may accept each connection at once, and read it only when it has a worker for it.
    has_queue = has_backlog or (not greets and any(one.has_unread_data for one in connections))
    return [
        one
        for one in connections
        # The first request of a session may be the slow one, but a server that takes up every request lacks no worker.
        if one.is_answered or has_backlog or (has_queue and not one.has_unread_data)
        if not (one.servers and all(map(is_stuck, one.servers)))
    ]


def look_at_port(hosts: List[str], port: int) -> Sight:
    lines = tcp_sockets(port)
    clients = {one.local: one for one in lines if one.peer[0] in hosts and one.peer[1] == str(port)}
    served = [one for one in lines if one.local[1] == str(port)]
    accepted = [one for one in served if one.state == "ESTAB" and one.local[0] in hosts and one.has("ino")]
    connections = [
        Connection(
            owners_in(one.text),
            owners_in(clients[one.peer].text) if one.peer in clients else [],
            one.has("data_segs_out"),
            one.waiting > 0,
        )
        for one in accepted
    ]
    # Of a server on another machine or in a container, only our ends of the connections can be seen.
    peers = {one.peer for one in served}
    outward = [one for one in clients.values() if one.state == "ESTAB" and one.local not in peers]
    # A host that acknowledges nothing is out of reach, whatever it has answered before.
    if not any(one.has("backoff") and one.has("unacked") for one in outward):
        connections += [Connection([], owners_in(one.text), one.has("data_segs_in"), False) for one in outward]
    is_here = any(one.local[0] in hosts for one in served if one.state != "LISTEN")
    listening = [one for one in served if one.state == "LISTEN" and one.local[0] in (*hosts, *WILDCARDS)]
    return Sight(connections, is_here and any(one.waiting for one in listening))


def tcp_sockets(port: int) -> List[Line]:
    def split(address: str) -> Tuple[str, str]:
        host, _, number = address.rpartition(":")
        return re.sub(r"^::ffff:(?=\d+\.)", "", host.partition("%")[0].strip("[]")), number

    # ss prints the counters of a socket on a second line, which is indented.
    output = "\n".join(output_of("ss", "-Htanpei", f"( sport = :{port} or dport = :{port} )"))
    found = re.finditer(r"(?m)^(\S+) +(\d+) +\d+ +(\S+) +(\S+).*(?:\n[ \t].*)?", output)
    return [Line(one[1], int(one[2]), split(one[3]), split(one[4]), one[0]) for one in found]


def look_at_path(path: str) -> Sight:
    """ss prints the path as the server has given it, which may be relative or in a chroot. So the inode decides."""
    name, inode = os.path.basename(os.path.realpath(path)), os.stat(path).st_ino % 2**32
    pattern = r"(?m)^u_str +(\S+) +(\d+) +\d+ +(.*?) (\d+) +(\S+) (\d+).*"
    found = re.finditer(pattern, "\n".join(output_of("ss", "-Hxanpe")))
    lines = [Line(one[1], int(one[2]), (one[3], one[4]), (one[5], one[6]), one[0]) for one in found]
    served = [one for one in lines if os.path.basename(one.local[0]) == name and f" ino:{inode} " in one.text]
    # A connection that has not been accepted has the inode 0, and so has a client that has left.
    by_inode = {one.local[1]: one for one in lines if one.local[1] != "0"}
    connections = [
        Connection(owners_in(one.text), owners_in(by_inode[one.peer[1]].text), False, one.waiting > 0)
        for one in served
        if one.local[1] in by_inode and one.peer[1] in by_inode
    ]
    return Sight(connections, any(one.state == "LISTEN" and one.waiting for one in served))
