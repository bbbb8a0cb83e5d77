"""Starts and ends the watcher of the network. It is a child of a monitor, and lives for as long as monitors follow."""

import json
import sys
import time
from typing import Optional

from pulumi_pacemaker.base.cache import stamp_of
from pulumi_pacemaker.base.log import log_exception
from pulumi_pacemaker.check import bans
from pulumi_pacemaker.check.brief import Brief, attribute_of, brief_from
from pulumi_pacemaker.check.memory import remove
from pulumi_pacemaker.pacemaker import background, cluster
from pulumi_pacemaker.pacemaker.ocf import option, seconds, state_folder


class Watching:
    def __init__(self, check: str) -> None:
        self.check = check
        self.process = state_folder() / f"{check}.watcher"
        self.brief = state_folder() / f"{check}.brief"
        self.error = state_folder() / f"{check}.watcher-error"
        self.last_news = ""

    def keep_up(self, brief: Brief, interval: float) -> str:
        """Returns the error with which the last watcher has ended, if any."""
        background.replace(self.brief, json.dumps([time.monotonic() + interval + seconds("timeout"), brief]))
        error = self.error.read_text() if self.error.exists() else ""
        remove(self.error)
        settings = f"{interval} {stamp_of(sys.argv[0], sys.executable)}"
        if background.note_of(self.process) != settings:
            background.kill(self.process)
            background.spawn(lambda: background.register(self.process, settings), lambda: self.run(brief, interval))
        return error

    def run(self, brief: Brief, interval: float) -> None:
        try:
            from pulumi_pacemaker.check.watcher import Watcher

            Watcher(self.check, interval, brief).watch(self.news)
        except Exception as error:
            log_exception("the test of the network has ended")
            self.error.write_text(repr(error))
            bans.lift(self.check)
        finally:
            cluster.publish(attribute_of(self.check), option("CRM_meta_on_node"), None)

    def news(self) -> Optional[Brief]:
        earlier, self.last_news = self.last_news, self.brief.read_text()
        lease, fields = json.loads(self.last_news)
        if time.monotonic() > lease:
            raise SystemExit
        return None if self.last_news == earlier else brief_from(fields)

    def end(self) -> None:
        if self.brief.exists():
            background.kill(self.process)
            bans.lift(self.check)
            cluster.publish(attribute_of(self.check), option("CRM_meta_on_node"), None)
            remove(self.process, self.error, self.brief)
