"""Reads the end of Postfix's log, from maillog_file, the journal, or the file of a syslog daemon.

Any local user can add lines to the two files, so the log may be reported, but nothing may be moved or restarted for it.
"""

import datetime
import itertools
import os
import pwd
import re
import subprocess
import syslog
import time
from typing import Dict, List, NamedTuple, Optional

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.base.opening import open_regular

MOST_LINES = 20000
BYTES_PER_LINE = 200
SYSLOG_FILES = ("/var/log/mail.log", "/var/log/maillog")
MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")


class Line(NamedTuple):
    time: float
    text: str


def read_log(settings: Dict[str, str], since: float, most: int = MOST_LINES) -> List[Line]:
    """The lines in the order in which they were written. The list is empty if no log can be read."""
    if os.path.isfile(settings["maillog_file"]):
        return from_file(settings["maillog_file"], since, most)
    journal = from_journal(facility_of(settings), settings["mail_owner"], since, most)
    return journal or next(filter(None, (from_file(one, since, most) for one in SYSLOG_FILES)), [])


def facility_of(settings: Dict[str, str]) -> int:
    return int(getattr(syslog, "LOG_" + settings.get("syslog_facility", "mail").upper(), syslog.LOG_MAIL)) >> 3


def journal_matches(facility: int, owner: str) -> List[str]:
    """The arguments with which journalctl leaves out what other users have logged in the name of Postfix."""
    return [f"SYSLOG_FACILITY={facility}", "_UID=0", f"_UID={pwd.getpwnam(owner).pw_uid}"]


def from_journal(facility: int, owner: str, since: float, most: int) -> List[Line]:
    # With --reverse, the option --lines of systemd 239 skips the newest entries, so the lines are counted here.
    argv = ["timeout", str(scaled(10)), "journalctl", "--quiet", "--output=short-unix", "--reverse"]
    try:
        argv += [f"--since=@{since:.0f}", *journal_matches(facility, owner)]
        with subprocess.Popen(argv, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as journal:
            output = b"".join(itertools.islice(journal.stdout or [], most))
    except (OSError, KeyError):
        return []
    found = re.findall(r"(?m)^(\d+\.\d+) (.*)$", output.decode("utf-8", "replace"))
    return [Line(float(stamp), text) for stamp, text in reversed(found) if is_past(float(stamp))]


def from_file(path: str, since: float, most: int) -> List[Line]:
    try:
        with open_regular(path) as opened:
            start = opened.file.seek(max(0, opened.status.st_size - BYTES_PER_LINE * most))
            content = opened.read(BYTES_PER_LINE * most)
    except OSError:
        return []
    # Postfix keeps a client from ending a line with this character, but not with those of Unicode.
    texts = content.decode("utf-8", "replace").split("\n")
    if start > 0:
        # The rest of this line may be a client's text.
        del texts[0]
    lines = []
    for text in reversed(texts):
        moment = time_of(text)
        if moment is not None and is_past(moment):
            if moment < since:
                break
            lines.append(Line(moment, text))
    return lines[::-1]


def is_past(moment: float) -> bool:
    """A line from the future was written before a change of the clock or of the time zone, so its age is unknown."""
    return moment <= time.time() + 1


def time_of(line: str, changed: Optional[float] = None) -> Optional[float]:
    """A line begins with a time stamp of RFC 3339, or with the traditional one, which has neither year nor zone.

    `changed` is the time of the last change of a file whose lines may be up to a year older than that.
    """
    try:
        modern = re.match(r"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.\d+)?(?:Z|([+-]\d\d):?(\d\d))", line)
        if modern:
            stamp = modern.group(1) + (modern.group(2) or "+00") + (modern.group(3) or "00")
            return datetime.datetime.strptime(stamp, "%Y-%m-%dT%H:%M:%S%z").timestamp()
        today = datetime.datetime.now()
        year = today.year - (line.startswith("Dec") and today.month == 1)
        if changed is not None:
            # The line may have been written in another time zone.
            latest = time.localtime(changed + 86400)
            year = latest.tm_year - ((MONTHS.index(line[:3]) + 1, int(line[4:6])) > (latest.tm_mon, latest.tm_mday))
        return time.mktime(time.strptime(f"{year} {line[:15]}", "%Y %b %d %H:%M:%S"))
    except ValueError:
        return None
