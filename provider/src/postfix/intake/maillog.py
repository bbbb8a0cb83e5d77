"""Reads the end of Postfix's log, from maillog_file, the journal, or the file of a syslog daemon."""

import datetime
import os
import re
import subprocess
import syslog
import time
from typing import Dict, List, NamedTuple, Optional

from limits import scaled

MOST_LINES = 20000
BYTES_PER_LINE = 200
SYSLOG_FILES = ("/var/log/mail.log", "/var/log/maillog")


class Line(NamedTuple):
    time: float
    text: str


def read_log(settings: Dict[str, str], since: float, most: int = MOST_LINES) -> List[Line]:
    """The lines in the order in which they were written. The list is empty if no log can be read."""
    if os.path.isfile(settings["maillog_file"]):
        return from_file(settings["maillog_file"], since, most)
    facility = getattr(syslog, "LOG_" + settings.get("syslog_facility", "mail").upper(), syslog.LOG_MAIL) >> 3
    journal = from_journal(facility, since, most)
    return journal or next(filter(None, (from_file(one, since, most) for one in SYSLOG_FILES)), [])


def from_journal(facility: int, since: float, most: int) -> List[Line]:
    argv = ["journalctl", "--quiet", "--output=short-unix", f"--since=@{since:.0f}", "--reverse", f"-n{most}"]
    argv.append(f"SYSLOG_FACILITY={facility}")
    try:
        output = subprocess.check_output(argv, stderr=subprocess.DEVNULL, timeout=scaled(10))
    except (OSError, subprocess.SubprocessError):
        return []
    found = re.findall(r"(?m)^(\d+\.\d+) (.*)$", output.decode("utf-8", "replace"))
    return [Line(float(stamp), text) for stamp, text in reversed(found)]


def from_file(path: str, since: float, most: int) -> List[Line]:
    try:
        with open(path, "rb") as file:
            file.seek(max(0, os.fstat(file.fileno()).st_size - BYTES_PER_LINE * most))
            texts = file.read().decode("utf-8", "replace").splitlines()
    except OSError:
        return []
    lines = []
    for text in reversed(texts):
        moment = time_of(text)
        if moment is not None:
            if moment < since:
                break
            lines.append(Line(moment, text))
    return lines[::-1]


def time_of(line: str) -> Optional[float]:
    """A line begins with a time stamp of RFC 3339, or with the traditional one, which has neither year nor zone."""
    try:
        modern = re.match(r"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.\d+)?(?:Z|([+-]\d\d):?(\d\d))", line)
        if modern:
            stamp = modern.group(1) + (modern.group(2) or "+00") + (modern.group(3) or "00")
            return datetime.datetime.strptime(stamp, "%Y-%m-%dT%H:%M:%S%z").timestamp()
        today = datetime.datetime.now()
        year = today.year - (line.startswith("Dec") and today.month == 1)
        return time.mktime(time.strptime(f"{year} {line[:15]}", "%Y %b %d %H:%M:%S"))
    except ValueError:
        return None
