"""The agents of a stack as the daemon knows them. launcher.sh has the other side of these files."""

import contextlib
import fcntl
import os
import syslog
import time
from pathlib import Path
from typing import Dict, Optional

from pulumi_pacemaker.base.children import Children, Errand, Failure, Overdue
from pulumi_pacemaker.base.log import log_lines
from pulumi_pacemaker.daemon.triggers import Triggers
from pulumi_pacemaker.pacemaker import changes
from pulumi_pacemaker.tasks import drain, grace, noreset

TASKS = {"drain": drain.monitor, "grace": grace.monitor, "noreset": noreset.monitor}
# The endings of the empty files that tell launcher.sh how an agent's last work has ended.
OUTCOMES = ("works", "error", "timeout")
# The daemon ends if all monitors are this late, as in maintenance mode.
IDLE_SECONDS = 60

Variables = Dict[str, str]


def remove(*files: Path) -> None:
    for file in files:
        with contextlib.suppress(FileNotFoundError):
            file.unlink()


def read_variables(file: Path) -> Optional[Variables]:
    """Returns None if the agent has stopped, or the file is not complete. It ends at its first empty line."""
    with contextlib.suppress(FileNotFoundError):
        text, end, _ = file.read_text().partition("\n\n")
        if end:
            return {name: value for name, _, value in (one.partition("=") for one in text.split("\n"))}
    return None


class Agent:
    def __init__(self, file: Path, variables: Variables) -> None:
        self.file = file
        self.variables = variables
        self.resource, self.task = variables["AGENT"], variables["task"]
        self.pulsed_at = time.monotonic()
        self.errand = Errand(Children(), int(variables["AGENT_SECONDS"]), lambda: self.report(self.errand.result()))
        self.last_error = ""
        # The task "drain" waits for mail to become due, which is no event.
        self.triggers = Triggers() if self.task in ("noreset", "grace") else None

    def is_monitored(self, now: float) -> bool:
        return now < self.pulsed_at + int(self.variables["OCF_RESKEY_CRM_meta_interval"]) / 1000 + IDLE_SECONDS

    def monitor(self, now: float) -> None:
        """An agent that has just started, or whose last work has failed, always works."""
        is_sound = self.file.with_suffix(".works").exists()
        mark = self.errand.children.notes.get("mark", {}) if is_sound else {}
        if not self.errand.is_running and (self.triggers is None or self.triggers.is_due(mark, now)):
            self.errand.repeat(self.run_task)

    def run_task(self) -> None:
        """This runs in a child. The stop of the agent takes the same lock before it removes the file."""
        os.environ.update(self.variables)
        self.errand.children.notes["mark"] = changes.take_mark() if self.triggers else {}
        try:
            file = self.file.open()
        except FileNotFoundError:
            return
        with file:
            fcntl.flock(file, fcntl.LOCK_EX)
            if os.fstat(file.fileno()).st_nlink:
                TASKS[self.task](self.resource, self.errand.children.cache)

    def report(self, failure: Optional[Failure]) -> None:
        """An error that repeats itself is logged once. An empty file needs no free space."""
        outcome = "timeout" if isinstance(failure, Overdue) else "error" if failure else "works"
        if self.file.exists() and not self.file.with_suffix(f".{outcome}").exists():
            self.file.with_suffix(f".{outcome}").touch()
            remove(*(self.file.with_suffix(f".{one}") for one in OUTCOMES if one != outcome))
        earlier, self.last_error = self.last_error, str(failure or "")
        if failure and self.last_error != earlier:
            log_lines(syslog.LOG_ERR, f"the monitor operation of {self.resource} could not finish: {failure}")
