"""Adds settings to the end of main.cf for a time, where they override the others, and takes them out again.

Each follows a comment that repeats it, so a line that somebody has changed stays. pacemaker/marks/temporarySettings.ts has the
same pattern.
"""

import contextlib
import glob
import os
import re
import signal
import stat
import syslog
import time
from typing import Dict

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.locks import lock
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.base.owners import read_text
from pulumi_pacemaker.postfix.instance import setting
from pulumi_pacemaker.postfix.master import master_of

LOCK_FILE = "/run/pulumi-pacemaker-settings.lock"
LOCK_SECONDS = 5
# Files of a rollout that are older than this have been left by a run that was killed.
ROLLOUT_SECONDS = 300


def without_temporary(text: str, condition: str = r"[^:\n]+") -> str:
    return re.sub(rf"(?m)^# pulumi-pacemaker, while {condition}: (.*)\n(?:\1\n)?", "", text)


def with_temporary(text: str, condition: str, settings: Dict[str, str]) -> str:
    lines = [f"{name} = {value}" for name, value in settings.items()]
    added = "".join(f"# pulumi-pacemaker, while {condition}: {line}\n{line}\n" for line in lines)
    rest = without_temporary(text, re.escape(condition))
    if not added:
        return rest
    return text if added in text else rest + ("" if rest.endswith("\n") else "\n") + added


def read_main(folder: str) -> str:
    with open(f"{folder}/main.cf", "rb") as file:
        return file.read().decode("utf-8", "surrogateescape")


def has_temporary(folder: str) -> bool:
    text = read_text(f"{folder}/main.cf")
    return without_temporary(text) != text


def is_in_rollout(folder: str) -> bool:
    """A rollout fails if Postfix answers worse after it than before, and a rollback would undo the change."""
    paths = [path for end in ("new", "old", "none") for path in glob.glob(f"{glob.escape(folder)}/.*.{end}")]
    with open("/proc/uptime") as uptime:
        seconds = min(ROLLOUT_SECONDS, float(uptime.read().split()[0]))
    return any(time.time() - os.lstat(path).st_ctime < seconds for path in paths)


def replace_main(folder: str, text: str) -> None:
    path = os.path.realpath(f"{folder}/main.cf")
    status, copy = os.stat(path), f"{path}.pulumi-pacemaker"
    with open(os.open(copy, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, 0o600), "wb") as file:
        file.write(text.encode("utf-8", "surrogateescape"))
        file.flush()
        os.fchown(file.fileno(), status.st_uid, status.st_gid)
        os.fchmod(file.fileno(), stat.S_IMODE(status.st_mode))
        # Postfix waits until a file that was just written is a second old.
        os.utime(file.fileno(), ns=(status.st_atime_ns, status.st_mtime_ns))
        # These are the SELinux label, and the mark of a rollout.
        with contextlib.suppress(OSError):
            for name in os.listxattr(path):
                os.setxattr(file.fileno(), name, os.getxattr(path, name))
        os.fsync(file.fileno())
    os.replace(copy, path)


def set_temporary(folder: str, condition: str, settings: Dict[str, str]) -> None:
    """Makes these the only settings for the condition, and reloads Postfix if that is a change.

    `condition` completes "while", as in "this node is outdated". Nothing changes during a rollout.
    """
    text = read_main(folder)
    if with_temporary(text, condition, settings) == text or is_in_rollout(folder):
        return
    with open(os.open(LOCK_FILE, os.O_RDWR | os.O_CREAT, 0o600), "r+b") as file:
        lock(file, LOCK_SECONDS)
        replace_main(folder, with_temporary(read_main(folder), condition, settings))
    change = f"sets {', '.join(settings)} while" if settings else "no longer has the settings that apply while"
    log(syslog.LOG_WARNING, f"{folder}/main.cf {change} {condition}")
    master = master_of(setting(folder, "queue_directory", Cache()))
    if master:
        os.kill(master.pid, signal.SIGHUP)
