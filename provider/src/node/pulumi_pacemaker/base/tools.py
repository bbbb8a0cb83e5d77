"""Runs a tool of the node, and returns what it has printed."""

import os
import pkgutil
import subprocess
from typing import Dict, List, NamedTuple, Optional

from pulumi_pacemaker.base.limits import scaled


class Result(NamedTuple):
    code: int
    output: str
    # The standard error.
    log: str


def run(*argv: str, seconds: Optional[int] = None, env: Optional[Dict[str, str]] = None) -> Result:
    """Raises no exception for an exit code. `seconds` is the time limit, before timeoutFactor."""
    pipe, limit = subprocess.PIPE, scaled(seconds) if seconds else None
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, timeout=limit, env=env)
    return Result(done.returncode, *(text.decode("utf-8", "surrogateescape") for text in (done.stdout, done.stderr)))


def checked_output(*argv: str, seconds: int = 10) -> bytes:
    """Raises CalledProcessError, which has the standard error, unless the exit code is 0."""
    return subprocess.check_output(argv, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=scaled(seconds))


def output_of(*argv: str) -> List[str]:
    return checked_output(*argv).decode("utf-8", "replace").splitlines()


def last_line(*argv: str) -> str:
    """For a tool that prints a path or a value."""
    return os.fsdecode(checked_output(*argv)).splitlines()[-1]


def shell_library(*names: str) -> str:
    """The shell functions that the package shares with the provider."""
    return "\n".join((pkgutil.get_data("pulumi_pacemaker", f"shell/{one}") or b"").decode() for one in names)
