"""Prints the jobs of cron and of systemd's timers that name the given files, as Job (adopt/postfix/server.ts).

The argument is a JSON list of paths. No text of a job is printed, because it may have a password.
"""

import contextlib
import glob
import json
import os
import re
import sys
from typing import Dict, Iterator, List

from pulumi_pacemaker.postfix.planned import read_text

CRON = ["/etc/crontab", "/etc/anacrontab", "/etc/cron.*/*", "/var/spool/cron/*", "/var/spool/cron/crontabs/*"]
UNITS = "/etc/systemd/system"
MAX_BYTES = 256 << 10
# A job runs a script, which may run another one.
SCRIPT_DEPTH = 2


def read_commands(path: str) -> str:
    """The text without its comments. It is empty for anything but a small file."""
    with contextlib.suppress(OSError, ValueError):
        if os.path.isfile(path) and os.path.getsize(path) <= MAX_BYTES:
            return re.sub(r"(?m)^\s*#(?!!).*", "", read_text(path).replace("\\\n", " "))
    return ""


def job_files() -> Iterator[str]:
    for pattern in CRON:
        yield from sorted(glob.glob(pattern))
    for timer in sorted(glob.glob(f"{UNITS}/*.timer")):
        unit = re.search(r"(?m)^Unit=(\S+)", read_commands(timer))
        yield f"{UNITS}/{unit.group(1)}" if unit else re.sub(r"timer$", "service", timer)


def with_scripts(text: str, depth: int = SCRIPT_DEPTH) -> str:
    """Appends the scripts that the text runs. Those of packages maintain no table of the user's."""
    if depth == 0:
        return text
    words = set(re.findall(r"[\w./+-]+", text))
    paths = {os.path.join(folder, word) for word in words for folder in ("/usr/local/bin", "/usr/local/sbin")}
    own = [path for path in sorted(paths) if not re.match(r"/(usr/(?!local/)|s?bin/|proc/|sys/)", path)]
    scripts = [script for script in map(read_commands, own) if script.startswith("#!")]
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
