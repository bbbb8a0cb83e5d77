"""What the daemon tells systemd and the kernel about itself."""

import contextlib
import ctypes
import os
import socket

MCL_CURRENT = 1


def notify(state: str) -> None:
    """See sd_notify(3)."""
    address = os.environ.get("NOTIFY_SOCKET", "")
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as channel:
        channel.sendto(state.encode(), socket.MSG_DONTWAIT, "\0" + address[1:] if address[:1] == "@" else address)


def lock_memory() -> None:
    """Keeps the interpreter in memory, so that the loop goes on while the disk hangs. A container may refuse that."""
    ctypes.CDLL(None).mlockall(MCL_CURRENT)
