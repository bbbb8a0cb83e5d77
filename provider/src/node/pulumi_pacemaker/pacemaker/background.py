"""Runs work in a process that outlives the operation of its agent."""

import os
from pathlib import Path
from typing import Callable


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
