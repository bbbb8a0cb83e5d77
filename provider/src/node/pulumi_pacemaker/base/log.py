"""Writes to the system log. syslog(3) would wait for a journald that hangs, so a line is dropped in that case."""

import contextlib
import os
import socket
import sys
from syslog import LOG_DAEMON, LOG_ERR

SOCKET = "/dev/log"


def log(priority: int, text: str) -> None:
    """The tag is the id of the agent's resource, which launcher.sh exports."""
    line = f"<{LOG_DAEMON | priority}>{os.environ.get('AGENT', 'pulumi-pacemaker')}: {text}".replace("\0", "?")
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as channel:
        channel.sendto(line.encode("utf-8", "replace"), socket.MSG_DONTWAIT, SOCKET)


def describe_exception() -> str:
    """The exception that is being handled, and from the second line on its traceback."""
    # A move waits for the start of an agent, so this module is loaded only after an error.
    import traceback

    return f"{sys.exc_info()[1]!r}\n{traceback.format_exc()}"


def log_lines(priority: int, text: str) -> None:
    for line in text.splitlines():
        log(priority, line)


def log_exception(message: str, priority: int = LOG_ERR) -> None:
    log_lines(priority, f"{message}: {describe_exception()}")
