"""Suspends IPv6's duplicate address detection for one start of an address.

IPaddr2 fails if another machine answers for the address, also one that takes no mail, and that failure would ban the
node. It also waits a second or two for the detection. Its option nodad would avoid both, but a change of an
option restarts the address.
"""

import signal
import sys
import syslog
import time
from pathlib import Path
from typing import Dict

from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.attachment import holder_of
from pulumi_pacemaker.pacemaker import background

LONGEST_SECONDS = 30
POLL_SECONDS = 0.5


def suspend_detection(interfaces: Dict[str, str]) -> None:
    """Takes the interface of each address. Another process restores the settings, also if systemd ends the daemon."""
    files = [Path("/proc/sys/net/ipv6/conf", one, "accept_dad") for one in {"all", *interfaces.values()}]
    original = {file: file.read_text() for file in files if file.exists() and int(file.read_text()) > 0}

    def suspend() -> None:
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        for one in (signal.SIGTERM, signal.SIGABRT):
            signal.signal(one, lambda *_: sys.exit())
        for file in original:
            file.write_text("0")

    def restore_later() -> None:
        end = time.monotonic() + LONGEST_SECONDS
        try:
            while time.monotonic() < end and not are_held(interfaces):
                time.sleep(POLL_SECONDS)
            # The kernel reads the setting a moment after it has got the address.
            time.sleep(POLL_SECONDS)
        finally:
            for file, value in original.items():
                file.write_text(value)

    if interfaces and original:
        try:
            background.spawn(suspend, restore_later)
        except OSError:
            log(syslog.LOG_WARNING, "accept_dad cannot be set, so the start of an IPv6 address may fail")


def are_held(interfaces: Dict[str, str]) -> bool:
    tables = kernel.read_tables()
    return all(holder_of(tables, one) for one in interfaces)
