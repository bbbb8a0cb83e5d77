"""Starts and ends the watcher of the network. It is a child of a monitor, and lives for as long as monitors follow."""

import contextlib
import json
import sys
import time
from typing import Tuple

from pulumi_pacemaker.base.cache import stamp_of
from pulumi_pacemaker.base.log import log_exception
from pulumi_pacemaker.check.brief import attribute_of
from pulumi_pacemaker.check.notes import remove
from pulumi_pacemaker.decision.facts import Settings
from pulumi_pacemaker.pacemaker import background, cluster
from pulumi_pacemaker.pacemaker.ocf import option, seconds, state_folder


class Watching:
    # The endings of the files, which launcher.sh knows too.
    name = "watcher"
    brief_name = "brief"

    def __init__(self, check: str, settings: Settings) -> None:
        self.check = check
        self.settings = settings
        self.process = state_folder() / f"{check}.{self.name}"
        self.brief = state_folder() / f"{check}.{self.brief_name}"
        self.pulse = state_folder() / f"{check}.{self.name}-pulse"
        self.error = state_folder() / f"{check}.{self.name}-error"
        self.next_pulse = 0.0

    def is_wanted(self) -> bool:
        return self.settings.tests_network

    def attribute(self) -> str:
        """The node attribute that ends with the process."""
        return attribute_of(self.check)

    def text_of(self, brief: object) -> str:
        return repr(brief)

    def work(self) -> None:
        from pulumi_pacemaker.check.watcher import Watcher

        Watcher(self.check).watch(self.exchange)

    def is_fresh(self) -> bool:
        """Whether the watcher is at work, so that its last report counts. It may be waiting for a command."""
        with contextlib.suppress(OSError, ValueError):
            age = time.monotonic() - float(self.pulse.read_text())
            return self.is_wanted() and age < cluster.COMMAND_TIMEOUT_SECONDS + self.settings.fresh_seconds()
        return False

    def keep_up(self, brief: object) -> str:
        """Returns the error with which the last watcher has ended, if any."""
        try:
            if not self.is_wanted():
                self.end()
                return ""
            error = self.error.read_text() if self.error.exists() else ""
            remove(self.error)
            note = f"{self.settings} {stamp_of(sys.argv[0], sys.executable)}"
            is_replaced = background.note_of(self.process) != note or not self.is_fresh()
            if is_replaced:
                background.kill(self.process)
            lease = time.monotonic() + self.settings.interval + seconds("timeout")
            background.replace(self.brief, json.dumps([lease, self.text_of(brief)]))
            if is_replaced:
                self.beat()
                background.spawn(lambda: background.register(self.process, note), self.run)
            return error
        except OSError as failure:
            return repr(failure)

    def run(self) -> None:
        try:
            self.work()
        except Exception as error:
            log_exception(f"the {self.name} has ended")
            self.error.write_text(repr(error))
        finally:
            remove(self.pulse)
            cluster.publish(self.attribute(), option("CRM_meta_on_node"), None)

    def beat(self) -> None:
        if time.monotonic() >= self.next_pulse:
            background.replace(self.pulse, str(time.monotonic()))
            self.next_pulse = time.monotonic() + self.settings.fresh_seconds() / 2

    def read_brief(self) -> Tuple[str, bool]:
        """Gives a sign of life. Returns the text of the last brief, and whether monitors still follow."""
        lease, brief = json.loads(self.brief.read_text())
        self.beat()
        return str(brief), time.monotonic() <= lease

    def exchange(self) -> str:
        brief, is_monitored = self.read_brief()
        if not is_monitored:
            raise SystemExit
        return brief

    def end(self) -> None:
        if self.brief.exists():
            background.kill(self.process)
            cluster.publish(self.attribute(), option("CRM_meta_on_node"), None)
            remove(self.process, self.pulse, self.error, self.brief)
