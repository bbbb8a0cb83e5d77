"""Tries to reach servers from the node as Postfix's daemons do: as the mail owner, and from within their chroot."""

import enum
import ipaddress
import os
import pwd
import signal
import socket
import subprocess
from typing import Dict, List, NamedTuple, Tuple

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.postfix.servers import Server, sockets_of

CONNECT_SECONDS = scaled(3)
# This includes the lookup of a name, and each of its addresses.
ATTEMPT_SECONDS = scaled(10)
LOOKUP_KEY = "postmaster@example.invalid"


class Outcome(enum.IntEnum):
    """The exit code of an attempt."""

    ANSWERS = 0
    # The server is on this node, or only its client library knows where it is.
    DOWN_HERE = 1
    DOWN_ELSEWHERE = 2
    DENIED = 3
    OUTSIDE_CHROOT = 4
    UNKNOWN = 5


class Origin(NamedTuple):
    """From where Postfix connects."""

    owner: str
    # A path that leads to the node's own queue directory.
    queue: str
    # The configuration with which postmap looks up a key.
    folder: str
    # The addresses that the cluster may bring to this node.
    addresses: List[str]


def reach_all(servers: List[Server], origin: Origin) -> Dict[Server, Outcome]:
    """Tries the servers at the same time. Each attempt is a process, because it gives up its rights."""
    targets = {server: server._replace(client="", is_optional=False) for server in servers}
    children = {target: start_attempt(target, origin) for target in set(targets.values())}
    outcomes = {}
    for target, child in children.items():
        status = os.waitpid(child, 0)[1]
        outcomes[target] = Outcome(os.WEXITSTATUS(status)) if os.WIFEXITED(status) else Outcome.DOWN_ELSEWHERE
    return {server: outcomes[target] for server, target in targets.items()}


def start_attempt(server: Server, origin: Origin) -> int:
    child = os.fork()
    if child == 0:
        outcome = Outcome.UNKNOWN
        try:
            signal.alarm(ATTEMPT_SECONDS)
            outcome = reach(server, origin)
        finally:
            os._exit(outcome)
    return child


def reach(server: Server, origin: Origin) -> Outcome:
    sockets = sockets_of(server)
    if not sockets:
        return look_up(server.endpoint, origin.folder)
    outcomes = [reach_port(one, origin) for one in sockets if not isinstance(one, str)]
    paths = [one for one in sockets if isinstance(one, str)]
    return min(outcomes + ([reach_paths(paths, server, origin)] if paths else []))


def reach_port(address: Tuple[str, int], origin: Origin) -> Outcome:
    try:
        socket.create_connection(address, CONNECT_SECONDS).close()
        return Outcome.ANSWERS
    except (OSError, UnicodeError):
        return Outcome.DOWN_HERE if is_this_node(address[0], origin) else Outcome.DOWN_ELSEWHERE


def is_this_node(host: str, origin: Origin) -> bool:
    try:
        family, kind, _, _, address = socket.getaddrinfo(host, 25, type=socket.SOCK_DGRAM)[0]
        found = ipaddress.ip_address(address[0])
        if found.is_loopback or found in map(ipaddress.ip_address, origin.addresses):
            return True
        with socket.socket(family, kind) as route:
            # This sends nothing. The kernel chooses a local address as its own source.
            route.connect(address)
            return bool(route.getsockname()[0] == route.getpeername()[0])
    except (OSError, ValueError):
        return False


def join_groups_of(user: str) -> int:
    """Gives this process the groups of the user, and returns the user's id."""
    entry = pwd.getpwnam(user)
    os.setgid(entry.pw_gid)
    os.initgroups(user, entry.pw_gid)
    return entry.pw_uid


def reach_paths(paths: List[str], server: Server, origin: Origin) -> Outcome:
    os.chdir(origin.queue)
    owner = join_groups_of(origin.owner)
    listens_outside = any(map(listens, paths))
    # Any daemon may read a table, so its socket may be in either place.
    if server.is_chrooted or (server.kind == "database" and not listens_outside):
        os.chroot(".")
        if not any(map(listens, paths)):
            return Outcome.OUTSIDE_CHROOT if listens_outside else Outcome.DOWN_HERE
    elif not listens_outside:
        return Outcome.DOWN_HERE
    os.setuid(owner)
    return Outcome.ANSWERS if any(os.access(path, os.W_OK) for path in paths) else Outcome.DENIED


def listens(path: str) -> bool:
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(CONNECT_SECONDS)
            connection.connect(path)
    except OSError as error:
        # A busy server has a full backlog.
        return isinstance(error, BlockingIOError)
    return True


def look_up(table: str, folder: str) -> Outcome:
    return Outcome.DOWN_HERE if lookup_error(table, folder) else Outcome.ANSWERS


def lookup_error(table: str, folder: str) -> bytes:
    """What postmap prints if it cannot look up a key, and otherwise nothing."""
    messages = lookup_messages(table, folder)
    # The exit code is 1 both for a key that is not found and for an error.
    return messages if b"fatal: " in messages else b""


def lookup_messages(table: str, folder: str) -> bytes:
    lookup = subprocess.run(
        ["/usr/sbin/postmap", "-c", folder, "-q", LOOKUP_KEY, table], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE
    )
    return lookup.stderr
