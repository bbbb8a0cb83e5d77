"""Reads the extended attributes with which engine/files/node.py marks a large file, so that nobody has to read it again."""

import contextlib
import os
from typing import Optional

from pulumi_pacemaker.base.opening import Opened

# A larger file is not read at all while it is as a rollout has written it.
MAX_REREAD_BYTES = 1 << 20


def recorded_digest(opened: Opened) -> Optional[str]:
    """The SHA-256 that a rollout has recorded for a large file, unless the file has been written since.

    Whoever may write a file may also set its attributes, so they count only for a file that no other user controls.
    """
    status, handle = opened.status, opened.file.fileno()
    if status.st_size > MAX_REREAD_BYTES and not opened.authors:
        with contextlib.suppress(OSError):
            if os.getxattr(handle, "user.pulumi-pacemaker.stamp") == b"%d %d" % (status.st_size, status.st_mtime_ns):
                return os.getxattr(handle, "user.pulumi-pacemaker.sha256").decode("ascii", "replace")
    return None


def recorded_origin(opened: Opened) -> str:
    """How a rollout has built a large table, as "TOOL TYPE SHA-256" of its source. It is empty if that is not known."""
    with contextlib.suppress(OSError):
        if recorded_digest(opened):
            return os.getxattr(opened.file.fileno(), "user.pulumi-pacemaker.built").decode("ascii", "replace")
    return ""
