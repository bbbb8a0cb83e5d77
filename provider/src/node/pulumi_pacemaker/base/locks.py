"""Waits for the lock on a file, with a time limit."""

import fcntl
import time
from typing import IO

POLL_SECONDS = 0.005


def lock(file: IO[bytes], seconds: float) -> None:
    """Whoever can open a file can hold its lock, so no other user may be able to read this one."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return
        except BlockingIOError:
            if time.monotonic() >= deadline:
                raise TimeoutError(f"another process has held the lock on {file.name} for {seconds} s") from None
        time.sleep(POLL_SECONDS)
