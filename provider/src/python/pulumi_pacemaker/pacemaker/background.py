"""Runs work in a process that outlives the operation of its agent."""

import contextlib
import os
import signal
from pathlib import Path
from typing import Callable, Optional


def spawn(announce: Callable[[], object], work: Callable[[], object]) -> None:
    """Returns when the new process has called `announce`. Pacemaker neither waits for that process nor kills it."""
    reader, writer = os.pipe()
    if os.fork() == 0:
        try:
            os.setsid()
            nothing = os.open(os.devnull, os.O_RDWR)
            for descriptor in (0, 1, 2):
                os.dup2(nothing, descriptor)
            announce()
            os.write(writer, b".")
            work()
        finally:
            os._exit(0)
    os.close(writer)
    with os.fdopen(reader, "rb") as pipe:
        if not pipe.read(1):
            raise ChildProcessError("the background process has not started")


def replace(file: Path, text: str) -> None:
    draft = file.with_name(f"{file.name}.draft")
    draft.write_text(text)
    draft.rename(file)


def birth_of(pid: str) -> str:
    """The start time, which tells a process from a later one with its id. It is empty for one that has ended."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return "" if fields[0] == "Z" else fields[19]


def register(file: Path, note: str) -> None:
    """launcher.sh reads this file too, and kills the process when the agent stops."""
    replace(file, f"{os.getpid()} {birth_of('self')} {note}\n")


def note_of(file: Path) -> Optional[str]:
    """Returns None unless the registered process runs."""
    with contextlib.suppress(OSError, ValueError):
        pid, birth, note = file.read_text().strip().split(" ", 2)
        return note if birth_of(pid) == birth else None
    return None


def kill(file: Path) -> None:
    if note_of(file) is not None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(int(file.read_text().split()[0]), signal.SIGKILL)
