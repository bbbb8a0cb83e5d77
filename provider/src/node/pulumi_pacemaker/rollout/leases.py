"""Makes the processes that open a file wait. The kernel ends a lease with its holder, and 45 s after the first open."""

import contextlib
import errno
import fcntl
import os
import re
import signal
import time
from typing import Callable, Optional

from pulumi_pacemaker.base.owners import read_text

POLL_SECONDS = 0.002
# A lease is refused while another process has the file open.
ACQUIRE_SECONDS = 0.3


def wait_until(condition: Callable[[], bool], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() >= deadline:
            return False
        time.sleep(POLL_SECONDS)
    return True


class Lease:
    def __init__(self, path: str) -> None:
        # The kernel asks for the file with this signal, whose default action ends the process.
        signal.signal(signal.SIGIO, signal.SIG_IGN)
        self.descriptor: Optional[int] = os.open(path, os.O_RDONLY)
        self.is_supported = True
        self.is_held = wait_until(self.acquire, ACQUIRE_SECONDS)

    def acquire(self) -> bool:
        try:
            return self.descriptor is not None and fcntl.fcntl(self.descriptor, fcntl.F_SETLEASE, fcntl.F_WRLCK) == 0
        except OSError as error:
            self.is_supported = error.errno == errno.EAGAIN
            return False

    def release(self) -> None:
        if self.descriptor is not None:
            # A process that we have forked may have the descriptor too.
            with contextlib.suppress(OSError):
                fcntl.fcntl(self.descriptor, fcntl.F_SETLEASE, fcntl.F_UNLCK)
            os.close(self.descriptor)
        self.descriptor, self.is_held = None, False


def waits_for_lease(pid: int) -> bool:
    return re.search(rf"LEASE +BREAKER +\w+ +{pid} ", read_text("/proc/locks")) is not None
