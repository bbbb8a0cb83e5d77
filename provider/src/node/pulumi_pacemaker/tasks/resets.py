"""Makes a client see that its connection has ended."""

import contextlib
import socket
import struct
import subprocess
from typing import List

from pulumi_pacemaker.pacemaker.cluster import COMMAND_TIMEOUT_SECONDS
from pulumi_pacemaker.tasks.sockets import Connection

# The kernel limits the size of a filter.
FILTER_LENGTH = 50
ACK = 0x10


def endpoint(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def destroy(connections: List[Connection]) -> None:
    """The kernel closes each socket and sends a reset. Without CONFIG_INET_DIAG_DESTROY, nothing happens."""
    for first in range(0, len(connections), FILTER_LENGTH):
        chosen = " or ".join(
            f"( src {endpoint(*one.local)} and dst {endpoint(*one.client)} )"
            for one in connections[first : first + FILTER_LENGTH]
        )
        argv = ["ss", "-Htn", "--kill", "state", "connected", chosen]
        subprocess.call(argv, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=COMMAND_TIMEOUT_SECONDS)


def checksum(data: bytes) -> int:
    total: int = sum(struct.unpack(f"!{len(data) // 2}H", data))
    return -total % 0xFFFF


def provoke(connection: Connection) -> None:
    """Sends a segment that is outside of the window, as a keep-alive does. A rule can reject the client's answer.

    A reset needs the connection's sequence number, which only such an answer reveals.
    """
    (local, local_port), (client, client_port) = connection.local, connection.client
    family = socket.AF_INET6 if ":" in client else socket.AF_INET
    header = struct.pack("!HHIIBBH", local_port, client_port, 0, 0, 5 << 4, ACK, 0)
    hosts = socket.inet_pton(family, local) + socket.inet_pton(family, client)
    summed = hosts + struct.pack("!HH", socket.IPPROTO_TCP, len(header) + 4) + header
    # One client without a route must not keep the others from their reset.
    with socket.socket(family, socket.SOCK_RAW, socket.IPPROTO_TCP) as raw, contextlib.suppress(OSError):
        raw.bind((local, 0))
        raw.sendto(header + struct.pack("!HH", checksum(summed), 0), (client, 0))
