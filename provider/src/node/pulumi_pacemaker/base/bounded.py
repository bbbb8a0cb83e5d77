"""Runs a step in a child process, which may give up its rights, or block in the kernel where no signal ends it."""

import contextlib
import json
import math
import os
import select
import signal
import time
from typing import Any, Callable

# The results of a step that has not ended in time, and of one that has raised an exception.
HUNG = "hung"
UNTESTED = "untested"


class Step:
    def __init__(self, work: Callable[[], object], seconds: float) -> None:
        self.deadline = time.monotonic() + seconds
        self.reader, writer = os.pipe()
        self.child = os.fork()
        if self.child == 0:
            try:
                detach(seconds)
                os.write(writer, json.dumps(work()).encode())
            finally:
                os._exit(0)
        os.close(writer)

    def ends_by(self, moment: float) -> bool:
        """Waits for the end of the work, at most until the moment."""
        return bool(select.select([self.reader], [], [], max(0.0, moment - time.monotonic()))[0])

    def result(self) -> Any:
        try:
            if self.ends_by(self.deadline):
                text = os.read(self.reader, 65536)
                was_killed = os.WIFSIGNALED(os.waitpid(self.child, 0)[1])
                return json.loads(text.decode()) if text else HUNG if was_killed else UNTESTED
            # The child is not waited for: on a frozen file system it ends only after the thaw.
            with contextlib.suppress(OSError):
                os.killpg(self.child, signal.SIGKILL)
            return HUNG
        finally:
            os.close(self.reader)


def detach(seconds: float) -> None:
    """Ends this process and its children after the time, and keeps sshd and Pacemaker from waiting for their output."""
    os.setpgid(0, 0)
    signal.signal(signal.SIGALRM, lambda *_: os.killpg(0, signal.SIGKILL))
    signal.alarm(math.ceil(seconds) + 1)
    nothing = os.open(os.devnull, os.O_RDWR)
    for descriptor in (0, 1, 2):
        os.dup2(nothing, descriptor)
