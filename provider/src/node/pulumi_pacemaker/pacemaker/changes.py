"""Notices that the CIB has changed, without a command.

The CIB manager tells the controller of each change, through a ring buffer of libqb in shared memory. The first word of
that buffer's header is the place of the next write. A remote node has no such buffer.
"""

import contextlib
import glob
import os
import pwd
import re
from typing import Dict, Iterable

# By the path of each header, its first word.
Mark = Dict[str, bytes]
HEADERS = "/dev/shm/qb-*/qb-event-cib_*-header"


def pointer_in(header: str) -> bytes:
    """Returns nothing once the server or the client has ended. The name of the folder has their pids."""
    with contextlib.suppress(OSError):
        for pid in re.findall(r"(?<=-)\d+(?=-)", header)[:2]:
            os.kill(int(pid), 0)
        descriptor = os.open(header, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
        try:
            return os.read(descriptor, 4)
        finally:
            os.close(descriptor)
    return b""


def sample(headers: Iterable[str]) -> Mark:
    return {one: pointer_in(one) for one in headers}


def take_mark() -> Mark:
    """Any user can create a folder in /dev/shm, so only those of Pacemaker's daemons count."""
    headers = []
    for header in glob.iglob(HEADERS):
        with contextlib.suppress(OSError, KeyError):
            if os.lstat(os.path.dirname(header)).st_uid == pwd.getpwnam("hacluster").pw_uid:
                headers.append(header)
    mark = {header: pointer for header, pointer in sample(headers).items() if pointer}
    # Each buffer gets every change. Only the controller uses "cib_shm", so that one is enough where it exists.
    return {header: pointer for header, pointer in mark.items() if "cib_shm" in header} or mark
