"""Observes the daemons of a master during a reload."""

import os
import re
import signal
from typing import List

from pulumi_pacemaker.base.owners import Process, all_processes, read_text
from pulumi_pacemaker.postfix.master import status_field
from pulumi_pacemaker.rollout.leases import wait_until

# A daemon marks its pipe to the master as close-on-exec when it has read its settings and opened its tables.
STATUS_DESCRIPTOR = 5


def children_of(master: Process) -> List[Process]:
    return [one for one in all_processes() if one.parent == master.pid]


def is_starting(daemon: Process) -> bool:
    flags = re.search(r"flags:\s*(\d+)", read_text(f"/proc/{daemon.pid}/fdinfo/{STATUS_DESCRIPTOR}"))
    return flags is not None and (daemon.name == "master" or not int(flags.group(1), 8) & os.O_CLOEXEC)


def have_started(master: Process) -> bool:
    return not any(map(is_starting, children_of(master)))


def has_pending(process: Process, number: signal.Signals) -> bool:
    return bool(int(status_field(process, "ShdPnd") or "0", 16) >> number - 1 & 1)


def progress_of(pid: int) -> List[str]:
    """The state of a process, and how often it has begun to sleep."""
    return re.findall(r"(?m)^(?:State|voluntary_ctxt_switches):\s*(\w+)", read_text(f"/proc/{pid}/status"))


def await_rest(processes: List[Process], seconds: float) -> bool:
    """Waits for a moment at which none of them runs. After a reload, each has then ended, or waits for a client."""
    earlier: List[str] = []

    def are_at_rest() -> bool:
        now = [word for one in processes for word in progress_of(one.pid)]
        is_unchanged, earlier[:] = now == earlier, now
        return is_unchanged and not {"R", "D"} & set(now)

    return wait_until(are_at_rest, seconds)


def survives_reload(master: Process, old: List[Process], seconds: float) -> bool:
    """A reload ends with the start of a new qmgr. A master that fails in it exits a second later."""

    def is_alive() -> bool:
        return status_field(master, "State") not in ("", "Z")

    known = {one.pid for one in old}
    wait_until(lambda: not is_alive() or any(one.pid not in known for one in children_of(master)), seconds)
    return is_alive()
