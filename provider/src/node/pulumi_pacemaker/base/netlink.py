"""Reads a table of the kernel by netlink(7), which costs much less than a run of ss or ip, and needs no disk."""

import socket
import struct
from typing import Dict, Iterator

REQUEST_DUMP = 0x301
# The types of the messages that end a dump: NLMSG_ERROR and NLMSG_DONE.
ENDS = (2, 3)
# struct nlmsghdr and struct nlattr.
HEADER = struct.Struct("=IHH8x")
ATTRIBUTE = struct.Struct("=HH")


def dump(protocol: int, kind: int, request: bytes) -> Iterator[bytes]:
    """Yields each entry without its header."""
    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, protocol) as kernel:
        kernel.send(HEADER.pack(HEADER.size + len(request), kind, REQUEST_DUMP) + request)
        while True:
            replies, start = kernel.recv(65536), 0
            while start < len(replies):
                length, reply_kind, _ = HEADER.unpack_from(replies, start)
                if reply_kind in ENDS:
                    return
                yield replies[start + HEADER.size : start + length]
                start += length


def attributes_of(entry: bytes, start: int) -> Dict[int, bytes]:
    found = {}
    while start < len(entry):
        length, kind = ATTRIBUTE.unpack_from(entry, start)
        found[kind] = entry[start + ATTRIBUTE.size : start + length]
        start += length + -length % 4
    return found
