"""Asks the kernel whether a port is open at an address. The files may say otherwise than the running Postfix."""

import contextlib
import socket

from pulumi_pacemaker.base.backlog import listeners_on
from pulumi_pacemaker.intake.parts import Defect
from pulumi_pacemaker.intake.visit import is_local
from pulumi_pacemaker.postfix.needs import packed

# Only a socket that listens at all addresses takes a connection to this one.
UNUSED_LOOPBACK = "127.0.0.2"


def is_open(address: str, port: int) -> bool:
    """The node need not have the address yet. A kernel that does not list its sockets is no reason for a failure."""
    try:
        if any(host in (packed(address), bytes(len(packed(address)))) for host, _ in listeners_on(port)):
            return True
    except OSError:
        return True
    # A firewall may redirect the port, and an IPv6 socket may take IPv4 too.
    host = address if is_local(address) else "" if ":" in address else UNUSED_LOOPBACK
    with contextlib.suppress(OSError):
        if host:
            socket.create_connection((host, port), 0.5).close()
            return True
    return False


def closed_port(port: int) -> Defect:
    return Defect("port", str(port), "configuration", True, f"nothing listens on port {port}")
