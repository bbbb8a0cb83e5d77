"""Asks the kernel whether a process can go on at all. Only root sees what another user's threads wait for."""

import contextlib
import os
import re

from pulumi_pacemaker.base.owners import Process, read_text

# The kernel's functions in which a frozen control group holds a thread.
FREEZER = re.compile(r"freezer_trap|refrigerator|get_signal")


def is_stuck(process: Process) -> bool:
    """Whether a signal has stopped the process, or each thread is frozen or waits for a lock without a time limit."""
    folder, threads = f"/proc/{process.pid}/task", []
    with contextlib.suppress(OSError):
        threads = os.listdir(folder)
    return process.is_stopped or all(is_thread_stuck(f"{folder}/{one}") for one in threads)


def is_thread_stuck(folder: str) -> bool:
    place = read_text(f"{folder}/wchan")
    if "futex" in place:
        # The file has the number of the system call and its arguments. The fourth one of futex(2) is the time limit.
        return read_text(f"{folder}/syscall").split()[4:5] == ["0x0"]
    return FREEZER.search(place) is not None
