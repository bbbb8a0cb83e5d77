"""Reads the listening sockets and the connections of a TCP port by sock_diag(7)."""

import socket
import struct
from typing import Iterator, NamedTuple, Tuple

from pulumi_pacemaker.base.netlink import attributes_of, dump

NETLINK_SOCK_DIAG = 4
SOCK_DIAG_BY_FAMILY = 20
INET_DIAG_INFO = 2
# Sets of TCP states: LISTEN; ESTABLISHED and CLOSE_WAIT; and all states of a connection that has been established.
LISTENING = 1 << 10
OPEN = 1 << 1 | 1 << 8
USED = OPEN | 1 << 4 | 1 << 5 | 1 << 6 | 1 << 9 | 1 << 11
# struct inet_diag_req_v2, and struct inet_diag_msg: the two addresses, the receive queue and the inode.
REQUEST = struct.Struct("=BBBxI2s46x")
REPLY = struct.Struct("=8x16s16s16xI8xI")
# Of struct tcp_info: tcpi_last_data_sent in milliseconds, and tcpi_data_segs_out.
SENT = struct.Struct("=44xI108xI")


class Ungreeted(NamedTuple):
    """A connection on which the server has sent nothing."""

    seconds: float
    is_accepted: bool


def sockets_at(port: int, states: int, extensions: int = 0) -> Iterator[Tuple[int, bytes]]:
    """The length of the addresses of each socket, and its entry."""
    for family, length in ((socket.AF_INET, 4), (socket.AF_INET6, 16)):
        request = REQUEST.pack(family, socket.IPPROTO_TCP, extensions, states, port.to_bytes(2, "big"))
        for entry in dump(NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, request):
            yield length, entry


def backlogs_on(port: int) -> Iterator[int]:
    """For each socket that listens on the port, the number of connections that wait."""
    return (waiting for _, waiting in listeners_on(port))


def listeners_on(port: int) -> Iterator[Tuple[bytes, int]]:
    """The packed address of each, and that number."""
    for length, entry in sockets_at(port, LISTENING):
        host, _, waiting, _ = REPLY.unpack_from(entry)
        yield host[:length], waiting


def clients_at(port: int, states: int, extensions: int = 0) -> Iterator[bytes]:
    """Leaves out the connections from the loopback address, which the health check uses."""
    loopback = (socket.inet_aton("127.0.0.1"), socket.inet_pton(socket.AF_INET6, "::1"))
    for length, entry in sockets_at(port, states, extensions):
        if REPLY.unpack_from(entry)[1][:length] not in loopback:
            yield entry


def has_had_clients(port: int) -> bool:
    """The kernel lists a connection for a minute after the server has closed it."""
    return any(clients_at(port, USED))


def ungreeted_at(port: int) -> Iterator[Ungreeted]:
    for entry in clients_at(port, OPEN, 1 << INET_DIAG_INFO - 1):
        milliseconds, segments = SENT.unpack_from(attributes_of(entry, REPLY.size)[INET_DIAG_INFO])
        if not segments:
            yield Ungreeted(milliseconds / 1000, REPLY.unpack_from(entry)[3] != 0)
