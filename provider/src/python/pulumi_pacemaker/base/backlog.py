"""Reads the backlog of listening TCP sockets by sock_diag(7), which costs much less than a run of ss."""

import socket
import struct
from typing import Iterator, Tuple

NETLINK_SOCK_DIAG = 4
SOCK_DIAG_BY_FAMILY = 20
REQUEST_DUMP = 0x301
LISTENING = 1 << 10
# struct nlmsghdr, and the struct inet_diag_req_v2 or inet_diag_msg that follows it.
HEADER = struct.Struct("=IH")
REQUEST = struct.Struct("=IHH8x BB2xI48x")
REPLY = struct.Struct("=16x 4xH2x16s32xI")


def backlogs_on(port: int) -> Iterator[int]:
    """For each socket that listens on the port, the number of connections that wait."""
    return (waiting for _, waiting in listeners_on(port))


def listeners_on(port: int) -> Iterator[Tuple[bytes, int]]:
    """The packed address of each, and that number."""
    for family in (socket.AF_INET, socket.AF_INET6):
        request = REQUEST.pack(REQUEST.size, SOCK_DIAG_BY_FAMILY, REQUEST_DUMP, family, socket.IPPROTO_TCP, LISTENING)
        with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, NETLINK_SOCK_DIAG) as kernel:
            kernel.send(request)
            replies = kernel.recv(65536)
            while HEADER.unpack_from(replies)[1] == SOCK_DIAG_BY_FAMILY:
                local_port, host, waiting = REPLY.unpack_from(replies)
                if socket.ntohs(local_port) == port:
                    yield host[: 4 if family == socket.AF_INET else 16], waiting
                replies = replies[HEADER.unpack_from(replies)[0] :] or kernel.recv(65536)
