"""Observes the master process of a running Postfix."""

import os
import re
from typing import NamedTuple, Optional

from pulumi_pacemaker.base.owners import Process, read_processes, read_text

CAP_KILL = 5
# A master that works needs far less processor time between two waits or forks.
SPIN_SECONDS = 0.05


class Activity(NamedTuple):
    """What a process has done since its start."""

    seconds: float
    waits: str
    page_faults: str


def master_of(queue: str) -> Optional[Process]:
    pids = read_text(os.path.join(queue, "pid/master.pid")).split()
    return next((one for one in read_processes(pids) if one.name == "master"), None)


def status_field(process: Process, name: str) -> str:
    found = re.search(rf"(?m)^{name}:\s*(\S+)", read_text(f"/proc/{process.pid}/status"))
    return found.group(1) if found else ""


def may_signal_children(master: Process) -> bool:
    """The children belong to another user. Debian 13's unit takes from the master the capability to signal them."""
    capabilities = status_field(master, "CapEff")
    return not capabilities or bool(int(capabilities, 16) >> CAP_KILL & 1)


def activity_of(process: Optional[Process]) -> Optional[Activity]:
    """Returns None unless the process runs, or waits for a processor."""
    fields = read_text(f"/proc/{process.pid}/stat").rpartition(")")[2].split() if process else []
    if not process or fields[:1] != ["R"]:
        return None
    seconds = (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
    return Activity(seconds, status_field(process, "voluntary_ctxt_switches"), fields[7])


def has_spun(before: Optional[Activity], after: Optional[Activity]) -> bool:
    """Whether a master has used the processor without waiting for an event, and without the page faults of a fork."""
    if not before or not after:
        return False
    is_unchanged = (before.waits, before.page_faults) == (after.waits, after.page_faults)
    return is_unchanged and after.seconds - before.seconds >= SPIN_SECONDS
