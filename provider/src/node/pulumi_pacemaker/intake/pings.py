"""Asks a server the first question of its protocol. The kernel accepts connections for a hung server too."""

import contextlib
import os
import re
import socket
import struct
import time
from typing import NamedTuple, Optional

from pulumi_pacemaker.base.bounded import UNTESTED
from pulumi_pacemaker.postfix.reach import LOOKUP_KEY, Origin, join_groups_of
from pulumi_pacemaker.postfix.servers import Server, sockets_of

MOST_REPLY_BYTES = 65536

# A proxy filter has not greeted. It may only be slow, so this needs a dialogue that times out as proof.
UNGREETED = "ungreeted"

# The client is the loopback address, for which a policy server needs no DNS lookup.
POLICY_REQUEST = """request=smtpd_access_policy
protocol_state=RCPT
protocol_name=ESMTP
client_address=127.0.0.1
client_name=localhost
reverse_client_name=localhost
helo_name=localhost
sender=postmaster@localhost
recipient=postmaster@localhost
recipient_count=0
queue_id=
instance=0
size=0
sasl_method=
sasl_username=
sasl_sender=

"""


class Exchange(NamedTuple):
    question: bytes
    # A pattern for a complete reply. What the server decides does not matter.
    reply: bytes
    farewell: bytes = b""


def exchange_with(server: Server) -> Exchange:
    if server.kind == "milter":
        # This negotiates version 6 with all actions and protocol steps, and then quits.
        return Exchange(struct.pack("!IcIII", 13, b"O", 6, 0x1FF, 0x1FFFFF), rb"(?s)^.{4}O.{12}", b"\0\0\0\1Q")
    if server.kind == "policy":
        return Exchange(POLICY_REQUEST.encode(), rb"action=.*\n")
    if server.kind == "sasl":
        return Exchange(f"VERSION\t1\t0\nCPID\t{os.getpid()}\n".encode(), rb"\nDONE\n")
    if server.endpoint.startswith("tcp:"):
        return Exchange(f"get {LOOKUP_KEY}\n".encode(), rb"\n")
    request = f"{server.endpoint.rpartition(':')[2]} {LOOKUP_KEY}".encode()
    return Exchange(b"%d:%s," % (len(request), request), rb",$")


def path_on_node(path: str, server: Server, origin: Origin) -> str:
    """Where a socket is, seen from outside the chroot. Any daemon may read a table, so both places count for one."""
    outside = os.path.join(origin.queue, path)
    is_inside = server.is_chrooted or (server.kind == "database" and not os.path.exists(outside))
    return os.path.join(origin.queue, path.lstrip("/")) if is_inside else outside


def connect(server: Server, origin: Origin) -> socket.socket:
    address = sockets_of(server)[0]
    if not isinstance(address, str):
        return socket.create_connection(address)
    path = path_on_node(address, server, origin)
    if os.geteuid() == 0:
        owner = join_groups_of(origin.owner)
        if server.is_chrooted:
            os.chdir(origin.queue)
            os.chroot(".")
            path = address
        os.setuid(owner)
    connection = socket.socket(socket.AF_UNIX)
    connection.connect(path)
    return connection


def ping(server: Server, origin: Origin, greeting_seconds: float = 0) -> Optional[str]:
    """Returns the problem, if there is one. This gives up root's rights, and blocks while the server hangs."""
    is_root, began = os.geteuid() == 0, time.monotonic()
    try:
        connection = connect(server, origin)
    except PermissionError:
        return "denied" if is_root else UNTESTED
    except OSError:
        return "down"
    with connection:
        if server.kind == "filter":
            return await_greeting(connection, began + greeting_seconds)
        return None if replies(connection, exchange_with(server)) else "closed"


def await_greeting(connection: socket.socket, deadline: float) -> Optional[str]:
    connection.settimeout(max(deadline - time.monotonic(), 0.001))
    with contextlib.suppress(OSError):
        try:
            connection.recv(4096)
        except socket.timeout:
            return UNGREETED
        connection.sendall(b"QUIT\r\n")
    return None


def replies(connection: socket.socket, exchange: Exchange) -> bool:
    received = b""
    try:
        connection.sendall(exchange.question)
        while not re.search(exchange.reply, received):
            data = connection.recv(4096)
            received += data
            if not data or len(received) > MOST_REPLY_BYTES:
                return False
    except OSError:
        return False
    with contextlib.suppress(OSError):
        connection.sendall(exchange.farewell)
    return True
