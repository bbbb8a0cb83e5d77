"""Keeps the master.cf that the running master has loaded. The daemons read main.cf whenever they start."""

import contextlib
import os
import time
from pathlib import Path
from typing import Optional

from pulumi_pacemaker.base.owners import all_processes, read_text
from pulumi_pacemaker.postfix.master import master_of

CLOCK_BOOTTIME = 7


def seconds_since_load(queue: str) -> float:
    """A reload replaces qmgr. It is also replaced for other reasons, so the real time may be longer."""
    master = master_of(queue)
    managers = [one for one in all_processes() if master and one.parent == master.pid and one.name.endswith("qmgr")]
    starts = [read_text(f"/proc/{one.pid}/stat").rpartition(")")[2].split()[19:20] for one in managers]
    now = time.clock_gettime(CLOCK_BOOTTIME)
    return min((now - int(ticks) / os.sysconf("SC_CLK_TCK") for one in starts for ticks in one), default=0)


def seconds_since_edit(folder: str) -> float:
    return time.time() - os.stat(f"{folder}/master.cf").st_ctime


def earlier_master(folder: str, queue: str, copy: Path) -> Optional[bytes]:
    """Returns the loaded content if the file has been edited since, and otherwise renews the copy."""
    content, copied = Path(folder, "master.cf").read_bytes(), copy.read_bytes() if copy.exists() else b""
    if content == copied:
        return None
    if copied and seconds_since_load(queue) > seconds_since_edit(folder):
        return copied
    # On a full file system the copy stays empty, and the file counts as loaded.
    with contextlib.suppress(OSError):
        copy.touch(0o600)
        copy.write_bytes(content)
    return None
