"""Starts and ends the watcher of the network. It is a child of a monitor, and lives for as long as monitors follow."""

import contextlib
import fcntl
import json
import os
import signal
import syslog
import time
from typing import IO, Optional

import bans
import cluster
from brief import Brief, attribute_of, brief_from
from memory import remove
from ocf import detach, option, state_folder


class Watching:
    def __init__(self, check: str) -> None:
        self.check = check
        # The watcher holds a lock on this file, which has its process id and the settings with which it runs.
        self.lock = state_folder() / f"{check}.watcher"
        # launcher.sh removes this file to end the watcher.
        self.brief = state_folder() / f"{check}.brief"
        self.error = state_folder() / f"{check}.watcher-error"
        self.last_news = ""

    def keep_up(self, brief: Brief, interval: float) -> str:
        """Returns the error with which the last watcher has ended, if any."""
        lease = time.monotonic() + interval + int(option("CRM_meta_timeout")) / 1000
        draft = self.brief.with_suffix(".draft")
        draft.write_text(json.dumps([lease, brief]))
        draft.rename(self.brief)
        error = self.error.read_text() if self.error.exists() else ""
        remove(self.error)
        settings = f"{interval} {option('timeout')} {os.stat(os.path.dirname(__file__)).st_mtime}"
        with self.lock.open("a+") as lock:
            if self.take(lock, unless=settings) and os.fork() == 0:
                try:
                    detach()
                    lock.write(f"{os.getpid()} {settings}")
                    lock.flush()
                    self.run(brief, interval)
                finally:
                    os._exit(0)
        return error

    def take(self, lock: IO[str], unless: Optional[str] = None) -> bool:
        """Takes the lock, and for that kills the watcher, unless it has these settings."""
        while True:
            with contextlib.suppress(BlockingIOError):
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                lock.truncate(0)
                return True
            pid, _, settings = self.lock.read_text().partition(" ")
            if settings == unless:
                return False
            with contextlib.suppress(ProcessLookupError, ValueError):
                os.killpg(int(pid), signal.SIGKILL)
            time.sleep(0.01)

    def run(self, brief: Brief, interval: float) -> None:
        try:
            from watcher import Watcher

            Watcher(self.check, interval, brief).watch(self.news)
        except Exception as error:
            syslog.syslog(syslog.LOG_ERR, f"the test of the network has ended: {error!r}")
            self.error.write_text(repr(error))
            bans.lift(self.check)
        finally:
            cluster.publish(attribute_of(self.check), option("CRM_meta_on_node"), None)

    def news(self) -> Optional[Brief]:
        try:
            text = self.brief.read_text()
        except FileNotFoundError:
            remove(self.lock, bans.ban_file(self.check))
            raise SystemExit from None
        lease, fields = json.loads(text)
        if time.monotonic() > lease:
            raise SystemExit
        earlier, self.last_news = self.last_news, text
        return None if text == earlier else brief_from(fields)

    def end(self) -> None:
        if not self.brief.exists():
            return
        with self.lock.open("a+") as lock:
            self.take(lock)
        bans.lift(self.check)
        cluster.publish(attribute_of(self.check), option("CRM_meta_on_node"), None)
        remove(self.lock, self.error, self.brief.with_suffix(".draft"), self.brief)
