"""Prints the jobs of cron and of systemd's timers that name the given files, as Job (cli/adopt/postfix/server.ts).

The argument is a JSON list of paths. No text of a job is printed, because it may have a password.
"""

import contextlib
import glob
import itertools
import json
import os
import re
import sys
from typing import Dict, Iterator, List, NamedTuple

from pulumi_pacemaker.base.opening import NO_USERS, Users, open_regular

CRON = ["/etc/crontab", "/etc/anacrontab", "/etc/cron.*/*", "/var/spool/cron/*", "/var/spool/cron/crontabs/*"]
UNITS = "/etc/systemd/system"
MAX_BYTES = 256 << 10
# A job runs a script, which may run another one.
SCRIPT_DEPTH = 2
# The most scripts that are followed from a file that another user controls.
MAX_SCRIPTS = 30


class Commands(NamedTuple):
    text: str
    authors: Users


def read_commands(path: str, named_by: Users = NO_USERS) -> Commands:
    """The text without its comments. It is empty for anything but a small file."""
    with contextlib.suppress(OSError, ValueError), open_regular(path, named_by) as opened:
        if opened.status.st_size <= MAX_BYTES:
            text = opened.read(MAX_BYTES).decode("utf-8", "surrogateescape")
            return Commands(re.sub(r"(?m)^\s*#(?!!).*", "", text.replace("\\\n", " ")), opened.authors)
    return Commands("", NO_USERS)


def job_files() -> Iterator[str]:
    for pattern in CRON:
        yield from sorted(glob.glob(pattern))
    for timer in sorted(glob.glob(f"{UNITS}/*.timer")):
        unit = re.search(r"(?m)^Unit=(\S+)", read_commands(timer).text)
        yield f"{UNITS}/{unit.group(1)}" if unit else re.sub(r"timer$", "service", timer)


def with_scripts(commands: Commands, depth: int = SCRIPT_DEPTH) -> str:
    """Appends the scripts that the text runs. Those of packages maintain no table of the user's."""
    text, authors = commands
    if depth == 0:
        return text
    words = set(re.findall(r"[\w./+-]+", text))
    paths = {os.path.join(folder, word) for word in words for folder in ("/usr/local/bin", "/usr/local/sbin")}
    own = [path for path in sorted(paths) if not re.match(r"/(usr/(?!local/)|s?bin/|proc/|sys/)", path)]
    files = (read_commands(path, authors) for path in own)
    scripts = itertools.islice((one for one in files if one.text.startswith("#!")), MAX_SCRIPTS if authors else None)
    return "\n".join([text, *(with_scripts(script, depth - 1) for script in scripts)])


def spellings(path: str, text: str) -> str:
    """A pattern for the file. A job that names its folder may name the file without that."""
    folder, name = os.path.split(path)
    is_in_folder = re.search(r"(?:\bcd\s+|=)[\"']?" + re.escape(folder) + r"/?(?![\w./-])", text)
    relative = r"|(?:\./|\$\{?\w+\}?/)?" + re.escape(name) if is_in_folder else ""
    return rf"(?<![\w./-])(?:{re.escape(path)}{relative})(?![\w./-])"


def writes(file: str, text: str) -> bool:
    """Whether the text builds the file as a table, redirects output into it, or copies something onto it."""
    command = r"[^;|&\n]*"
    patterns = [
        rf"\bpost(?:map|alias)\b(?!{command}\s-\w*[qs]){command}{file}",
        rf"(?:>|\s-[oO]|\btee(?:\s+-a)?)\s*[\"']?{file}",
        rf"\b(?:cp|install|mv|rsync|scp)\s{command}{file}[\"']?[ \t]*(?:[;|&\n]|$)",
    ]
    return any(re.search(pattern, text) for pattern in patterns)


def find_jobs(paths: List[str]) -> Iterator[Dict[str, object]]:
    for job in job_files():
        text = with_scripts(read_commands(job))
        for path in paths:
            file = spellings(path, text)
            if re.search(file, text):
                yield {"path": path, "job": job, "isWriter": writes(file, text)}


def main() -> None:
    print(json.dumps(list(find_jobs(json.loads(sys.argv[1])))))
