"""Tests whether Postfix can create a queue file."""

import errno
import fcntl
import os
import tempfile
from typing import Dict, Optional

from pulumi_pacemaker.postfix.reach import join_groups_of

PROBLEMS = {errno.ENOSPC: "full", errno.EDQUOT: "full", errno.EROFS: "read-only"}


def needed_bytes(settings: Dict[str, str]) -> float:
    """smtpd refuses MAIL unless more than this is free."""
    return max(int(settings["queue_minfree"]), 1.5 * int(settings["message_size_limit"]))


def test_queue(settings: Dict[str, str]) -> Optional[str]:
    """Returns the problem, if there is one. This gives up root's rights, and blocks on a frozen file system."""
    incoming = os.path.join(settings["queue_directory"], "incoming")
    try:
        # Postfix creates the folder when it starts for the first time.
        is_set_up = os.path.exists(incoming)
        space = os.statvfs(incoming if is_set_up else settings["queue_directory"])
        if space.f_flag & os.ST_RDONLY:
            return "read-only"
        if space.f_bavail * space.f_frsize <= needed_bytes(settings) or (space.f_files > 0 and space.f_favail == 0):
            return "full"
        if is_set_up and os.geteuid() == 0:
            os.setuid(join_groups_of(settings["mail_owner"]))
            write_file(incoming)
    except OSError as error:
        return PROBLEMS.get(error.errno or 0, "unwritable")
    return None


def write_file(folder: str) -> None:
    # A writer to a frozen file system cannot be killed. Later tests wait for this lock instead, where they can be.
    fcntl.flock(os.open(folder, os.O_RDONLY), fcntl.LOCK_EX)
    # The file has no name, so Postfix does not see it. It is not synced, because a busy disk is no fault.
    with tempfile.TemporaryFile(dir=folder, buffering=0) as file:
        file.write(b"\n")
